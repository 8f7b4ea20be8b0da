#include "muster/placement/ownership.hpp"

#include <algorithm>

#include "muster/gossip/stable_hash.hpp"

namespace muster::placement {

// --- input ---

void ownership::handle_members(const cluster::member_snapshot& snapshot, const std::set<actor_node>& silenced,
                               const std::set<actor_node>& possible_owners) {
  if (self_ != snapshot.self) {
    self_ = snapshot.self;
    peers_.clear();
    share_ = share_of(kind_, self_, other_hosts_);
  }
  auto former_peers = std::exchange(peers_, {});
  members_hash_ = 0;
  for (const cluster::member& member : snapshot.members) {
    if (silenced.contains(member.node)) continue;
    members_hash_ ^= gossip::hash_text(member.node.name, member.node.incarnation.value());
    if (member.node == self_) continue;
    peers_.emplace(member.node, former_peers[member.node]).first->second.is_reachable = member.is_reachable;
  }
  // The possible owners are peers too. They add nothing to `members_hash_`, because members that cannot read the
  // arbiter must compute the same hash.
  for (const actor_node& node : possible_owners) {
    if (!peers_.contains(node)) peers_.emplace(node, former_peers[node]).first->second.is_reachable = false;
  }
}

void ownership::handle_lease(bool has_new_lease) {
  has_lease_ = has_new_lease;
  is_admitted_ = false;
  stopping_ |= std::exchange(open_, {}) | std::exchange(closing_, {});
  claiming_.reset();
  if (!has_new_lease) return;
  // While this node had no lease (the right to run actors), other nodes may have taken over its actors. So its old
  // status no longer counts as confirmed: all peers must confirm a new version.
  ++version_;
  for (auto& [node, other] : peers_) {
    other.is_absent = false;
    other.needs_status = true;
  }
}

void ownership::handle_status(const status& received) {
  // Ignore stale statuses, and senders that are not peers. This node records only the claims of peers, so it must
  // not confirm the status of any other node. Ignoring is harmless, because the sender repeats its status.
  const auto found = peers_.find(received.from);
  if (found == peers_.end() || received.version < found->second.version) return;
  peer& sender = found->second;
  sender.is_absent = false;
  sender.early_slots = received.announced.yielded & (sender.version == 0 ? ~slot_set{} : sender.early_slots);
  sender.version = received.version;
  sender.confirmed = received.confirmed;
  sender.announced = received.announced;
  sender.pinned_slots = slots_of(received.announced.pinned);
  // Also send this node's status if the sender does not know it (`confirmed` is 0). Either the sender has just started,
  // or it dropped this node from its peers for a while and forgot the status.
  sender.needs_status = sender.needs_status || received.wants_answer || received.confirmed == 0;
}

bool ownership::is_repetition(const status& received) const {
  const auto found = peers_.find(received.from);
  return found != peers_.end() && found->second.version == received.version && !received.wants_answer &&
         found->second.confirmed == version_ && received.confirmed == version_;
}

void ownership::handle_absent(const actor_node& node) {
  const auto found = peers_.find(node);
  if (found != peers_.end() && found->second.version == 0) found->second.is_absent = true;
}

void ownership::handle_pinned(pinned_keys keys) {
  const slot_set slots = slots_of(keys);
  if (keys != pinned_ || (stopping_ & slots).any()) pinned_version_ = version_ + 1;
  pinned_ = std::move(keys);
  pinned_slots_ = slots;
  stopping_ &= ~slots;
}

void ownership::handle_retry() {
  for (auto& [node, other] : peers_) other.needs_status = other.needs_status || !other.has_confirmed(version_);
}

void ownership::handle_heartbeat() {
  for (auto& [node, other] : peers_)
    other.needs_status |= other.announced.ballot && other.announced.ballot->is_candidate;
}

std::uint64_t ownership::renew_status() {
  ++version_;
  handle_retry();
  return version_;
}

// --- decisions ---

bool ownership::is_confirmed_by_reachable(std::uint64_t version) const {
  return std::ranges::all_of(
      peers_, [&](const auto& entry) { return !entry.second.is_reachable || entry.second.has_confirmed(version); });
}

bool ownership::is_confirmed_by_all(std::uint64_t version) const {
  return std::ranges::all_of(peers_, [&](const auto& entry) { return entry.second.has_confirmed(version); });
}

bool ownership::are_all_reachable() const {
  return std::ranges::all_of(peers_, [](const auto& entry) { return entry.second.is_reachable; });
}

bool ownership::has_enough_members() const noexcept {
  const std::size_t count = peers_.size() + 1;
  return (was_admitted_ || count >= members_min_) &&
         (waives_first_host_min_ || count >= first_host_members_min_ || has_other_hosts());
}

bool ownership::is_host() const {
  if (offer_ == offer::none || permit_ == permit::none || !is_admitted_) return false;
  return offer_ == offer::always || announced_.is_host || (!has_other_hosts() && !has_claiming_peers());
}

void ownership::try_admit() {
  if (is_admitted_ || !has_lease_ || !has_enough_members() || !is_confirmed_by_all(version_)) return;
  // Allow this node to host only if all peers see the same members as it does. Otherwise a member that it does not know
  // yet may own a slot.
  is_admitted_ = std::ranges::all_of(peers_, [&](const auto& entry) {
    return entry.second.is_absent || entry.second.announced.members_hash == members_hash_;
  });
  if (is_admitted_) was_admitted_ = waives_first_host_min_ = true;
}

void ownership::update_share() {
  std::vector<actor_node> hosts;
  for (const auto& [node, other] : peers_) {
    if (other.announced.is_host) hosts.push_back(node);
  }
  if (hosts == other_hosts_) return;
  other_hosts_ = std::move(hosts);
  share_ = share_of(kind_, self_, other_hosts_);
}

slot_set ownership::abandoned_slots() const {
  if (!stands_in_ || !is_admitted_ || has_other_hosts()) return {};
  slot_set slots = ~slot_set{} >> (slots_max - slot_count(kind_));
  // If two nodes claim a slot at the same time, the node that sorts first keeps its claim.
  for (const auto& [node, other] : peers_) slots &= ~other.contested() | (self_ < node ? claiming_ : slot_set{});
  return slots;
}

void ownership::claim_slots(const slot_set& desired, const slot_set& contested) {
  const slot_set to_claim = desired & ~(open_ | closing_ | stopping_ | (pinned_slots_ & ~yielded_));
  if ((to_claim & ~claiming_).any()) claim_version_ = version_ + 1;
  claiming_ = to_claim;
  if (permit_ == permit::open && is_confirmed_by_all(claim_version_)) {
    open_ |= claiming_ & ~contested;
    claiming_ &= contested;
  }
}

slot_set ownership::next_batch(slot_set slots) const {
  if (actor_count_ <= batch_actors) return slots;
  const slot_set moving = closing_ | stopping_ | pinned_slots_;
  if ((batch_ & moving).any()) return {};
  // Keys are hashed, so all slots have about the same number of actors.
  const std::size_t count_max = 1 + (open_ | moving).count() * batch_actors / actor_count_;
  for (std::size_t slot = 0; slots.count() > count_max; ++slot) slots.reset(slot);
  return slots;
}

void ownership::close_slots(const slot_set& desired, const slot_set& contested) {
  // An open slot may now belong on another node. While this node is still a host, it keeps that slot open until another
  // node has claimed it. All peers must also be reachable, because the claiming node needs their confirmation before it
  // can open the slot.
  slot_set to_close = open_ & ~desired;
  // A leaving node likewise keeps a slot open until a peer claims it, because other leaving nodes may still need the
  // slot's actors.
  if (is_host() || (awaits_successor_ && (contested.any() || is_needed_by_peers()))) {
    to_close &= are_all_reachable() ? contested : slot_set{};
  }
  if (awaits_successor_ && is_needed_by_peers()) {
    open_ |= closing_ & ~contested;
    closing_ &= contested;
  }
  // Do not close a slot while one of its actors is still finishing its work on an earlier host. The messages that wait
  // for that actor must be delivered before the slot moves again.
  to_close &= ~pinned_slots_;
  for (const auto& [node, other] : peers_) to_close &= ~other.pinned_slots;
  to_close = next_batch(to_close);
  if (to_close.any()) {
    close_version_ = version_ + 1;
    batch_ = to_close;
  }
  open_ &= ~to_close;
  closing_ |= to_close;
  // A peer confirms that these slots are closing only after it has sent its last message to their actors. So when all
  // reachable peers have confirmed, the actors can stop without losing a message.
  if (!is_confirmed_by_reachable(close_version_)) return;
  const slot_set to_stop = awaits_successor_ ? closing_ & contested : closing_;
  closing_ &= ~to_stop;
  stopping_ |= to_stop;
}

void ownership::advance_slots() {
  // Release a slot only after the peers have confirmed which of its actors remain here. Otherwise a peer could send one
  // actor's messages first to the next owner and then to this node, which could reorder them.
  yielded_ = pinned_slots_ & ~stopping_ & (may_change_pinned() ? pinned_slots_ : yielded_);
  const slot_set desired = is_host() ? share_ : slot_set{};
  slot_set contested;
  for (const auto& [node, other] : peers_) contested |= other.contested();
  claim_slots(desired | abandoned_slots(), contested);
  close_slots(desired, contested);
}

void ownership::announce() {
  const slot_set wholly_claimed = claiming_ | open_ | closing_ | stopping_;
  announcement current{is_host(), members_hash_, wholly_claimed | pinned_slots_,   open_,  yielded_ & ~wholly_claimed,
                       pinned_,   needs_actors_, /*takes_backlogs=*/was_admitted_, ballot_};
  if (current == announced_ && std::max({claim_version_, close_version_, pinned_version_}) <= version_) return;
  announced_ = std::move(current);
  (void)renew_status();
}

// --- output ---

std::set<actor_node> ownership::hosts() const {
  std::set<actor_node> nodes{other_hosts_.begin(), other_hosts_.end()};
  if (is_host()) nodes.insert(self_);
  return nodes;
}

bool ownership::has_claiming_peers() const {
  return std::ranges::any_of(peers_, [](const auto& entry) { return entry.second.announced.claimed.any(); });
}

bool ownership::is_needed_by_peers() const {
  return std::ranges::any_of(
      peers_, [](const auto& entry) { return entry.second.is_reachable && entry.second.announced.needs_actors; });
}

std::vector<std::string> ownership::awaited_peers() const {
  std::vector<std::string> names;
  if (offer_ == offer::none || !has_lease_ || (is_admitted_ && claiming_.none())) return names;
  for (const auto& [node, other] : peers_) {
    const bool is_blocking =
        is_admitted_ ? (other.contested() & claiming_).any() : other.announced.members_hash != members_hash_;
    if (!other.is_absent && (is_blocking || !other.has_confirmed(version_))) names.push_back(node.name);
  }
  return names;
}

pinned_keys ownership::pinned_for_routing(const peer& holder) const {
  // For the keys in `early_slots`, keep routing through the slot's new owner, although their actors are still finishing
  // on the old host. This node may already have used that route, and changing it could reorder messages. The new owner
  // forwards the messages that those actors need.
  const slot_set through_owner = holder.early_slots & ~(open_ | closing_);
  pinned_keys keys = holder.announced.pinned;
  std::erase_if(keys, [&](const pinned_key& key) { return through_owner[slot_of(key.hash)]; });
  return keys;
}

ownership::effects ownership::poll_effects() {
  update_share();
  try_admit();
  advance_slots();
  announce();

  effects out{.current = {.local = open_ | closing_}, .stopping = stopping_, .statuses = {}};
  out.current.has_successor = has_other_hosts() && std::ranges::all_of(other_hosts_, [&](const actor_node& host) {
                                return peers_.at(host).announced.takes_backlogs;
                              });
  for (auto& [node, other] : peers_) {
    if (!other.announced.pinned.empty()) out.current.pinned.emplace_back(node, pinned_for_routing(other));
    if (!other.is_reachable) continue;
    if (other.announced.open.any()) out.current.remote.emplace_back(node, other.announced.open);
    if (std::exchange(other.needs_status, false)) {
      out.statuses.emplace_back(node, status{self_, version_, /*confirmed=*/other.version,
                                             /*wants_answer=*/!other.has_confirmed(version_), announced_});
    }
  }
  return out;
}

}  // namespace muster::placement
