#include "muster/cluster/messaging/link_driver.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/rejection.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/cluster/messaging/buffer_cache.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/link_notices.hpp"
#include "muster/cluster/wire/request_header.hpp"

namespace muster::cluster {
namespace {

/// The longest time that an acknowledgement waits for an outgoing packet to carry it.
constexpr duration link_tick_interval = std::chrono::milliseconds{10};

static_assert(links::unreadable == static_cast<std::uint8_t>(delivery_failure::undecodable));
static_assert(links::path_bytes_max == path_bytes_max && links::name_bytes_max == message_name_bytes_max);

actor_address address_at(const actor_node& node, const links::message_header& to) {
  return {node, std::string{to.path}, actor_incarnation{to.incarnation}};
}

lost_message to_lost_message(const peer_link& lossy, const links::message& item, dead_letter_reason reason) {
  const peer_link::setup& link = lossy.settings();
  // If the lost message is itself a failure report, the peer may never learn of that failure. So report the original
  // message as a dead letter here.
  if (auto failure =
          item.to.name == link_notice::undelivered ? link_notice::decode_late_failure(item.content) : std::nullopt) {
    return {address_at(link.self, item.to), reason_of(failure->reason), std::move(failure->name)};
  }
  return {address_at(link.peer, item.to), reason, std::string{item.to.name},
          /*asks=*/{}, decode_record(item.record, /*sender=*/nullptr, link.self, /*now=*/{}).request};
}

/// Sets `lost.cause` for a message that the receiving node has rejected without decoding it (`links::unreadable`).
void explain_unreadable(lost_message& lost, const links::refusal& refused, std::size_t size_bytes) {
  // Infer the cause from the number of rejected messages. A receiver rejects a whole batch if it is too large, and a
  // single message if the two nodes define its type differently.
  if (refused.count == links::batch_messages_max && size_bytes > frame_bytes_least) {
    lost.reason = dead_letter_reason::unsendable;
    lost.cause =
        fmt::format("its {} bytes exceed cluster.frame-bytes-max of the node '{}'", size_bytes, lost.to.node.name);
  } else {
    lost.cause =
        fmt::format("the type has different fields on the node '{}'; give one version of the type a new message_name",
                    lost.to.node.name);
  }
}

}  // namespace

// --- members ---

std::shared_ptr<peer_link> make_link(const options& settings, const node_state& state,
                                     actor_ref<node_message> link_actor, const actor_node& self,
                                     const member_link& peer, std::unique_ptr<guests::quota> quota) {
  const auto link = std::make_shared<peer_link>(peer_link::setup{
      .self = self,
      .peer = peer.node,
      .address = peer.address,
      .cluster_key = cluster_key(settings.cluster),
      .held_bytes_max = settings.waiting_bytes_max,
      .message_bytes_max = settings.frame_bytes_max,
      .batch_bytes_max = incoming_frame_bytes_max(settings) + record_bytes_max,
      .timeout = settings.link_timeout,
      .clock = state.kernel.lock()->executor(),
      .codecs = state.codecs,
      .wake = [link_actor = std::move(link_actor)](
                  std::shared_ptr<peer_link> woken) { link_actor.tell(node_input::flush_link{std::move(woken)}); },
      .quota = std::move(quota),
      .waits = &state.kernel.lock()->waits});
  if (is_guest_name(self.name) || link->leads_to_guest()) link->open();
  return link;
}

void link_driver::handle_members(const member_snapshot& snapshot) {
  node_state::link_map previous = state_.links.with([](const auto& links) { return links; });
  node_state::link_map current;
  current.reserve(snapshot.members.size());
  std::vector<std::shared_ptr<peer_link>> unreachable;
  for (const member& peer : snapshot.members) {
    if (peer.node == snapshot.self) continue;
    const auto found = previous.find(peer.node.name);
    const bool is_kept = found != previous.end() && found->second->settings().peer == peer.node &&
                         found->second->settings().self == snapshot.self;
    const auto link = is_kept ? std::move(previous.extract(found).mapped())
                              : make_link(owner_.settings, state_, node_, owner_.self, {peer.node, peer.address});
    const bool is_reachable = peer.is_reachable && !peer.has_broken_link;
    link->set_reachable(is_reachable);
    if (!is_reachable) unreachable.push_back(link);
    current.emplace(peer.node.name, link);
  }
  state_.links.with([&](auto& links) { links.swap(current); });
  for (const auto& link : unreachable) report_losses(*link);
  for (const auto& [name, link] : previous) close(link);
}

void link_driver::close(const std::shared_ptr<peer_link>& link) {
  const bool is_ticking = std::ranges::contains(ticking_, link);
  if (is_ticking) write(link, link->tick(system_.now()));  // send the final acknowledgement
  link->close();
  report_losses(*link);
  // This node has rejoined. Fail its pending asks, because their answers would go to its old incarnation.
  if (link->settings().self != owner_.self) system_.kernel()->handle_unreachable(link->settings().peer);
}

void link_driver::end() {
  for (const auto& [name, link] : state_.links.with([](auto& links) { return std::exchange(links, {}); })) close(link);
  ticking_.clear();
  on_finished_.clear();
  buffer_cache::clear();
}

void link_driver::handle_effects(const ready& effects) {
  for (const auto& [node, is_refused] : effects.link_decisions) {
    const auto link = state_.link_to(node);
    if (link == nullptr) continue;
    is_refused ? refuse(*link) : link->open();
    (void)flush(link);
  }
  for (const auto& [node, envelope] : effects.link_controls) {
    // Send the envelope as a barrier, because the notice that an actor has ended must not overtake that actor's
    // messages.
    if (const auto link = state_.link_to(node)) {
      link->send_notice({.path = {}, .name = link_notice::control}, envelope, {links::ordering::role::barrier});
    }
  }
}

void link_driver::refuse(peer_link& link) {
  if (!link.refuse()) return report_losses(link);
  for (const links::loss& unsent : link.take_losses()) {
    links::batch_reader reader{unsent.batch};
    while (const auto entry = reader.next()) {
      lost_message message = to_lost_message(link, entry->item, dead_letter_reason::unhandled);
      message.cause = actor_kernel::old_member_refusal(link.settings().peer).message;
      owner_.on_lost(message);
    }
  }
}

void link_driver::handle_connection_lost(std::string_view address) {
  for (const auto& link : ticking_) {
    if (link->settings().address == address) link->handle_connection_lost();
  }
}

// --- packets ---

bool link_driver::flush(const std::shared_ptr<peer_link>& link) {
  const instant now = system_.now();
  const peer_link::effects effects = link->flush(now);
  write(link, effects);
  if (effects.starts_ticks) {
    ticking_.push_back(link);
    next_tick_ = std::min(next_tick_, now + link_tick_interval);
  }
  if (effects.has_losses) node_.tell(node_input::link_losses{link});
  return effects.starts_ticks || effects.needs_decision;
}

void link_driver::write(const std::shared_ptr<peer_link>& link, const peer_link::effects& effects) {
  const peer_link::setup& settings = link->settings();
  if (effects.needs_decision) owner_.actors.offer_link(settings.peer, system_.now());
  owner_.on_traffic(effects.traffic);
  if (effects.packets.empty()) return;
  bool is_refused = false;
  for (const auto& [frame, header] : effects.packets) {
    is_refused = state_.transport->enqueue(settings.address, channel::actors, frame) == send_outcome::refused;
    if (is_refused) {
      link->handle_not_sent(header);
      break;
    }
  }
  state_.transport->flush(settings.address, channel::actors);
  if (effects.has_more && !is_refused) node_.tell(node_input::flush_link{link});
}

void link_driver::tick() {
  const instant now = system_.now();
  bool is_sending = false;
  std::size_t held_bytes = 0;
  std::erase_if(ticking_, [&](const std::shared_ptr<peer_link>& link) {
    const peer_link::effects effects = link->tick(now);
    write(link, effects);
    if (effects.has_timed_out) {
      system_.kernel()->write(event{severity::warning, "link_timed_out"}
                                  .with("node", owner_.self.name)
                                  .with("to", link->settings().peer.name)
                                  .with("after", to_duration_text(link->settings().timeout))
                                  .with("message",
                                        "the peer stopped acknowledging messages, so they may be lost; check the peer "
                                        "and the network to it"));
      state_.transport->disconnect(link->settings().address);
    }
    if (effects.has_losses) report_losses(*link);
    is_sending = is_sending || effects.traffic.is_sending;
    if (!on_finished_.empty()) held_bytes += link->held_bytes();
    return effects.ends_ticks;
  });
  next_tick_ = ticking_.empty() ? instant_never : now + link_tick_interval;
  if (ticking_.empty()) buffer_cache::clear();  // an idle node needs no spare buffers
  // Extend the deadline of `finish_sending` for as long as a slow connection makes progress.
  if (held_bytes < std::exchange(held_bytes_, held_bytes)) {
    finish_deadline_ = std::max(finish_deadline_, std::min(now + owner_.settings.drain_timeout, finish_limit_));
  }
  if (is_sending && now < finish_deadline_) return;
  for (const auto& on_done : std::exchange(on_finished_, {})) on_done();
}

void link_driver::report_losses(peer_link& link) {
  for (const links::loss& lost : link.take_losses()) {
    links::batch_reader reader{lost.batch};
    auto refused = lost.refusals.begin();
    for (std::uint64_t position = 0; const auto entry = reader.next(); ++position) {
      auto reason = dead_letter_reason::may_have_arrived;
      if (!lost.refusals.empty()) {
        while (refused != lost.refusals.end() && refused->first + refused->count <= position) ++refused;
        if (refused == lost.refusals.end() || refused->first > position) continue;
        reason = reason_of(static_cast<delivery_failure>(refused->reason));
      }
      lost_message message = to_lost_message(link, entry->item, reason);
      if (!lost.refusals.empty() && refused->reason == links::unreadable) {
        explain_unreadable(message, *refused, entry->item.content.size());
      }
      owner_.on_lost(message);
    }
  }
}

// --- the node's own messages, and leaving ---

void link_driver::tell(const actor_address& to, std::string_view name, byte_view content) {
  if (const auto link = state_.link_to(to.node)) {
    (void)link->send({{to.path, to.incarnation.value(), name}, content}, {});
  }
}

void link_driver::finish_sending(std::function<void()> on_done) {
  on_finished_.push_back(std::move(on_done));
  finish_deadline_ = system_.now() + owner_.settings.drain_timeout;
  finish_limit_ = system_.kernel()->stop_times().work_drained_by;
  tick();
}

}  // namespace muster::cluster
