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
  // These stay out of the hash, on which members that cannot read the arbiter must agree too.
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
  // Ignore outdated statuses, and senders that are not peers. This node records only the claims of peers, so it must
  // not confirm the status of any other node. Ignoring is harmless, because the sender repeats its status.
  const auto found = peers_.find(received.from);
  if (found == peers_.end() || received.version < found->second.version) return;
  peer& sender = found->second;
  sender.is_absent = false;
  sender.version = received.version;
  sender.confirmed = received.confirmed;
  sender.announced = received.announced;
  // If `confirmed` is 0, the sender does not know this node's status. Either the sender has just started, or it dropped
  // this node from its peers for a while and forgot the status.
  sender.needs_status = sender.needs_status || received.wants_answer || received.confirmed == 0;
}

void ownership::handle_absent(const actor_node& node) {
  const auto found = peers_.find(node);
  if (found != peers_.end() && found->second.version == 0) found->second.is_absent = true;
}

void ownership::handle_retry() {
  for (auto& [node, other] : peers_) other.needs_status = other.needs_status || !other.has_confirmed(version_);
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

void ownership::try_admit() {
  if (is_admitted_ || !has_lease_ || !has_enough_members() || !is_confirmed_by_all(version_)) return;
  // All peers must see the same members. A new node may not know all members yet, and an unknown member may own a slot.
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

void ownership::advance_slots() {
  const slot_set desired_slots = is_host() ? share_ : slot_set{};
  slot_set contested;
  for (const auto& [node, other] : peers_) contested |= other.announced.claimed;

  const slot_set to_claim = desired_slots & ~(open_ | closing_ | stopping_);
  if ((to_claim & ~claiming_).any()) claim_version_ = version_ + 1;
  claiming_ = to_claim;
  if (is_confirmed_by_all(claim_version_)) {
    open_ |= claiming_ & ~contested;
    claiming_ &= contested;
  }

  // An open slot may now belong on another node. While this node is still a host (a node that may claim slots), it
  // keeps that slot open until another node has claimed it. All peers must also be reachable, because the claiming node
  // needs their confirmation before it can open the slot.
  slot_set to_close = open_ & ~desired_slots;
  if (is_host()) to_close &= are_all_reachable() ? contested : slot_set{};
  if (to_close.any()) close_version_ = version_ + 1;
  open_ &= ~to_close;
  closing_ |= to_close;
  // A peer confirms that these slots are closing only after it has sent its last message to their actors. So when all
  // reachable peers have confirmed, the actors can stop without losing a message.
  if (is_confirmed_by_reachable(close_version_)) stopping_ |= std::exchange(closing_, {});
}

void ownership::announce() {
  const announcement current{is_host(), members_hash_, claiming_ | open_ | closing_ | stopping_, open_};
  if (current == announced_ && std::max(claim_version_, close_version_) <= version_) return;
  announced_ = current;
  ++version_;
  handle_retry();  // marks all peers that need the new version
}

// --- output ---

std::vector<std::string> ownership::awaited_peers() const {
  std::vector<std::string> names;
  if (!wants_to_host_ || !has_lease_ || (is_admitted_ && claiming_.none())) return names;
  for (const auto& [node, other] : peers_) {
    const bool is_blocking =
        is_admitted_ ? (other.announced.claimed & claiming_).any() : other.announced.members_hash != members_hash_;
    if (!other.is_absent && (is_blocking || !other.has_confirmed(version_))) names.push_back(node.name);
  }
  return names;
}

ownership::effects ownership::poll_effects() {
  update_share();
  try_admit();
  advance_slots();
  announce();

  effects out{.local = open_ | closing_, .remote = {}, .stopping = stopping_, .statuses = {}};
  for (auto& [node, other] : peers_) {
    if (!other.is_reachable) continue;
    if (other.announced.open.any()) out.remote.emplace_back(node, other.announced.open);
    if (std::exchange(other.needs_status, false)) {
      out.statuses.emplace_back(node, status{self_, version_, /*confirmed=*/other.version,
                                             /*wants_answer=*/!other.has_confirmed(version_), announced_});
    }
  }
  return out;
}

}  // namespace muster::placement
