#include "sim/peers/member_links.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/link_notices.hpp"

namespace muster::sim::peers {
namespace {

constexpr duration link_tick_interval = std::chrono::milliseconds{10};

}  // namespace

/// A link only reads the time from its executor.
class member_links::link_clock final : public actor_executor {
 public:
  explicit link_clock(std::function<instant()> local_now) : local_now_{std::move(local_now)} {}

  [[nodiscard]] instant now() const override { return local_now_(); }
  void execute(runnable&) override {}
  void wake_at(instant, std::shared_ptr<runnable>) override {}
  [[nodiscard]] bool wait(const std::atomic<bool>&, instant) override { return false; }
  void notify() override {}

 private:
  std::function<instant()> local_now_;
};

member_links::member_links(cluster::node_core& core, std::function<instant()> local_now)
    : core_{core}, clock_{std::make_unique<link_clock>(std::move(local_now))} {}

member_links::~member_links() = default;

member_links::link_ptr member_links::link_to(const actor_node& peer) const {
  const auto found = links_.find(peer.name);
  return found != links_.end() && found->second->settings().peer == peer ? found->second : nullptr;
}

void member_links::handle_members(const cluster::member_snapshot& snapshot) {
  const cluster::options& settings = core_.settings();
  decltype(links_) current;
  for (const cluster::member& peer : snapshot.members) {
    if (peer.node == snapshot.self) continue;
    link_ptr link = link_to(peer.node);
    if (link && link->settings().self == snapshot.self) {
      links_.erase(peer.node.name);
    } else {
      link = std::make_shared<cluster::peer_link>(
          cluster::peer_link::setup{.self = snapshot.self,
                                    .peer = peer.node,
                                    .address = peer.address,
                                    .cluster_key = cluster::cluster_key(settings.cluster),
                                    .held_bytes_max = settings.waiting_bytes_max,
                                    .message_bytes_max = settings.frame_bytes_max,
                                    .batch_bytes_max = core_.frame_bytes_max(),
                                    .timeout = settings.link_timeout,
                                    .clock = *clock_,
                                    .codecs = nullptr,
                                    .wake = [this](link_ptr woken) { awake_.push_back(std::move(woken)); }});
    }
    link->set_reachable(peer.is_reachable && !peer.has_broken_link);
    (void)link->take_losses();
    current.emplace(peer.node.name, std::move(link));
  }
  for (const auto& [name, link] : std::exchange(links_, std::move(current))) {
    if (std::ranges::contains(ticking_, link)) write(link, link->tick(clock_->now()));  // the final acknowledgement
    link->close();
  }
}

void member_links::handle_effects(const cluster::ready& effects) {
  if (effects.members_changed) handle_members(*core_.members());
  for (const auto& [peer, is_refused] : effects.link_decisions) {
    MUSTER_INVARIANT(!is_refused, "a node never takes a member of its own release for an old one");
    if (const link_ptr link = link_to(peer)) {
      link->open();
      awake_.push_back(link);
    }
  }
  for (const auto& [peer, envelope] : effects.link_controls) {
    if (const link_ptr link = link_to(peer)) {
      link->send_notice({.path = {}, .name = cluster::link_notice::control}, envelope,
                        {muster::links::ordering::role::barrier});
    }
  }
}

void member_links::tell(const actor_address& to, byte_view content) {
  if (const link_ptr link = link_to(to.node)) {
    (void)link->send({{to.path, to.incarnation.value(), "sim.numbered"}, content}, {});
  }
}

std::vector<member_links::delivery> member_links::handle_frame(byte_view frame) {
  const auto found = links_.find(cluster::decode_frame(frame).value().header.name);
  const auto packet = found != links_.end() ? found->second->packet_in(frame) : std::nullopt;
  if (!packet) {
    core_.handle_frame(frame, /*authenticated_name=*/{}, clock_->now());
    return {};
  }
  const actor_node& peer = found->second->settings().peer;
  std::vector<delivery> out;
  found->second->handle_packet(muster::links::decode_packet(*packet).value(), [&](byte_view batch, const auto&) {
    cluster::peer_link::delivered done;
    for (muster::links::batch_reader reader{batch}; const auto entry = reader.next();) {
      const byte_view content = entry->item.content;
      if (entry->item.to.name == cluster::link_notice::control) {
        core_.handle_link_control(peer, content, clock_->now());
        continue;
      }
      out.push_back({peer, {content.begin(), content.end()}});
      ++done.count;
      done.has_tell = true;
    }
    return done;
  });
  return out;
}

void member_links::handle_connection_lost(const std::string& address) {
  for (const link_ptr& link : ticking_) {
    if (link->settings().address == address) link->handle_connection_lost();
  }
}

void member_links::write(const link_ptr& link, const cluster::peer_link::effects& effects) {
  if (effects.needs_decision) core_.actors().offer_link(link->settings().peer, clock_->now());
  core_.handle_link_traffic(effects.traffic, clock_->now());
  for (const auto& packet : effects.packets) {
    frames_.push_back({link->settings().address, cluster::channel::actors, packet.frame});
  }
  if (effects.has_more) awake_.push_back(link);
  if (effects.has_losses) (void)link->take_losses();
}

void member_links::tick() {
  const instant now = clock_->now();
  is_sending_ = false;
  std::erase_if(ticking_, [&](const link_ptr& link) {
    const auto effects = link->tick(now);
    write(link, effects);
    is_sending_ = is_sending_ || effects.traffic.is_sending;
    return effects.ends_ticks;
  });
  next_tick_ = ticking_.empty() ? instant_never : now + link_tick_interval;
}

std::vector<cluster::outgoing> member_links::poll_frames() {
  const instant now = clock_->now();
  if (next_tick_ <= now) tick();
  while (!awake_.empty()) {
    for (const link_ptr& link : std::exchange(awake_, {})) {
      const auto effects = link->flush(now);
      write(link, effects);
      if (!effects.starts_ticks) continue;
      ticking_.push_back(link);
      next_tick_ = std::min(next_tick_, now + link_tick_interval);
    }
  }
  return std::exchange(frames_, {});
}

}  // namespace muster::sim::peers
