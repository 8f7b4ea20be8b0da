#include "muster/cluster/guests/gateway_actor.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/overloaded.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/identity.hpp"

namespace muster::cluster::guests {
namespace {

constexpr duration sweep_interval = std::chrono::seconds{1};
/// The maximum number of registrations or keys in one message to a guest. With the default gossip limits, this many
/// items of the maximum size fit into 64 KiB. A guest accepts that much whatever its `frame_bytes_max` is; see
/// `incoming_frame_bytes_max`.
constexpr std::size_t items_per_notice = 16;

row to_row(const gossip::origin_id& origin, const gossip::entry& entry) {
  return {to_node(origin), std::string{entry.path.view()}, entry.incarnation, std::string{entry.type.view()}};
}

template <typename Part>
std::vector<notice_content> in_parts(Part whole) {
  std::vector<notice_content> parts;
  for (auto& item : std::exchange(whole.items, {})) {
    whole.items.push_back(std::move(item));
    if (whole.items.size() < items_per_notice) continue;
    parts.emplace_back(whole);
    whole.items.clear();
  }
  whole.kind = part::last;
  parts.emplace_back(std::move(whole));
  return parts;
}

std::vector<notice_content> look_up(const node_core& core, const request& asked) {
  if (asked.wanted == request::verb::follow_members) return {list_members(core)};
  if (asked.wanted == request::verb::list_keys) return in_parts(key_counts{.items = core.keys(asked.key)});
  key_rows rows{.key = asked.key};
  core.registrations().for_each_entry(asked.key, [&](const gossip::origin_id& origin, const gossip::entry& entry) {
    rows.items.push_back(to_row(origin, entry));
  });
  return in_parts(std::move(rows));
}

}  // namespace

member_list list_members(const node_core& core) {
  member_list out;
  const auto snapshot = core.members();
  for (const member& known : snapshot->members) {
    out.push_back({known, core.reported_unreachable().contains(known.node)});
  }
  return out;
}

gateway_actor::gateway_actor(std::reference_wrapper<actor_system> system, options settings, actor_node self,
                             std::shared_ptr<node_state> member, std::shared_ptr<relay> ways,
                             std::shared_ptr<const arrivals> incoming)
    : tunnel_actor{system, std::move(settings), std::move(self), ways->links(), std::move(incoming)},
      member_{std::move(member)},
      relay_{std::move(ways)} {
  if (is_leaving()) exchange_.paths().handle_leaving();
}

void gateway_actor::on_stop(context& self) {
  tunnel_actor::on_stop(self);
  relay_->dismiss_all("it is leaving");
}

void gateway_actor::handle_input(context& /*self*/, node_message& message) {
  if (auto* const finish = std::get_if<node_input::finish_sending>(&message)) {
    return exchange_.links().finish_sending(std::move(finish->on_done));
  }
  std::visit(overloaded{[&](const guest_left& gone) { close_link(gone.guest); },
                        [&](const cluster_changed& update) { handle_changes(update); },
                        [&](const looked_up& found) { handle_answer(found); },
                        [&](const member_leaves&) { exchange_.paths().handle_leaving(); }, [](const auto&) {}},
             std::get<node_input::about_guests>(message).content);
}

void gateway_actor::handle_traffic(const link_traffic& traffic) {
  if (!is_leaving() || (traffic.received == 0 && !traffic.is_receiving)) return;
  member_->inbox.tell(node_input::about_guests{late_traffic{{.is_receiving = traffic.is_receiving,
                                                             .has_received_tell = traffic.has_received_tell,
                                                             .has_received_request = traffic.has_received_request}}});
}

instant gateway_actor::advance(context& self) {
  if (self.now() < next_sweep_) return next_sweep_;
  for (const actor_node& guest : relay_->sweep()) close_link(guest);
  std::erase_if(followers_, [&](const auto& entry) {
    const bool has_gone = !relay_->is_gateway_of(entry.first, entry.second.visit);
    if (has_gone) drop_keys(entry.first, entry.second);
    return has_gone;
  });
  return next_sweep_ = self.now() + sweep_interval;
}

void gateway_actor::close_link(const actor_node& guest) {
  const auto taken = state_->links.with([&](node_state::link_map& links) { return links.extract(guest.name); });
  if (taken) exchange_.links().close(taken.mapped());
  forget(guest);
}

// --- guests' subscriptions ---

void gateway_actor::handle_notice(context& self, const actor_node& peer, notice& received) {
  const auto* const asked = std::get_if<request>(&received.content);
  if (asked == nullptr || !relay_->is_gateway_of(peer.name, received.visit)) return;
  follower& known = followers_[peer.name];
  if (known.visit != received.visit) drop_keys(peer.name, std::exchange(known, {received.visit}));
  if (asked->wanted == request::verb::drop_key) {
    known.keys.erase(asked->key);
    return drop_key(peer.name, asked->key);
  }
  if (asked->wanted == request::verb::follow_key) known.keys.insert(asked->key);
  if (known.keys.size() > followed_keys_max) {
    return relay_->dismiss(peer.name, "this guest follows more receptionist keys than the member allows");
  }
  member_->inbox.tell(node_input::inspect{
      [to = self.self(), found = looked_up{peer.name, known.visit, *asked, {}}](const node_core& core) mutable {
        if (core.view() == view_state::complete) found.answer = look_up(core, found.asked);
        to.tell(node_input::about_guests{std::move(found)});
      }});
}

void gateway_actor::handle_answer(const looked_up& found) {
  const auto known = followers_.find(found.guest);
  if (known == followers_.end() || known->second.visit != found.visit) return;
  if (found.answer.empty()) return relay_->dismiss(found.guest, "the member has lost contact with its cluster");
  if (found.asked.wanted == request::verb::follow_key) {
    if (!known->second.keys.contains(found.asked.key)) return;
    informed_[found.asked.key].insert(found.guest);
  }
  for (const notice_content& content : found.answer) inform(found.guest, content);
}

void gateway_actor::handle_changes(const cluster_changed& update) {
  // Send the member list first, because a guest must know a member before it learns of that member's actors.
  if (update.members) {
    const notice_content members = *update.members;
    for (const auto& [guest, known] : followers_) inform(guest, members);
  }
  for (const gossip::change& change : update.changes) {
    const auto found = informed_.find(change.key.view());
    if (found == informed_.end()) continue;
    const notice_content rows =
        key_rows{found->first, change.vanished ? part::removed : part::added, {to_row(change.origin, change.entry)}};
    for (const std::string& guest : found->second) inform(guest, rows);
  }
}

void gateway_actor::inform(const std::string& guest, const notice_content& content) {
  // Send no further notice after a lost one, or the guest would mistake a partial answer for a complete one.
  const std::uint64_t visit = followers_.at(guest).visit;
  if (!relay_->is_gateway_of(guest, visit) || send_notice(guest, visit, content)) return;
  relay_->dismiss(guest,
                  "the registrations that this guest follows do not fit into the member's send queue; follow fewer "
                  "keys, or raise cluster.frame-bytes-max on all nodes");
}

void gateway_actor::handle_lost_notice(const actor_node& peer) {
  relay_->dismiss(peer.name, "an update for this guest was lost, so the guest reconnects automatically");
}

void gateway_actor::drop_key(const std::string& guest, const std::string& key) {
  const auto found = informed_.find(key);
  if (found != informed_.end() && found->second.erase(guest) != 0 && found->second.empty()) informed_.erase(found);
}

void gateway_actor::drop_keys(const std::string& guest, const follower& known) {
  for (const std::string& key : known.keys) drop_key(guest, key);
}

}  // namespace muster::cluster::guests
