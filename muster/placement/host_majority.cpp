#include "muster/placement/host_majority.hpp"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <tuple>
#include <utility>

#include <fmt/ranges.h>

namespace muster::placement {
namespace {

constexpr int heartbeats_per_lease = 5;

}  // namespace

// --- input ---

void host_majority::handle_lease_update(const cluster::lease_update& update, instant now) {
  const cluster::member_snapshot& members = *update.members;
  // A node that has left may join another cluster next, to which the old hosts mean nothing.
  if (members.phase == cluster::phase::ended && members.why_ended.empty()) *this = host_majority{allows_split_brain_};
  if (self_ != members.self) own_.is_candidate = false;
  // A node that leaves has ended its lease for good, so the other hosts can do without it at once.
  if (!update.lease && std::exchange(own_.is_candidate, false)) {
    peers_[self_] = {.lost_at = now, .gone_at = now};
    own_.first_incarnation = host_ballot{}.first_incarnation;
  }
  self_ = members.self;
  if (!allows_split_brain_) own_.lease_time = std::chrono::ceil<decltype(own_.lease_time)>(update.host_lease_time);
  for (const cluster::member& member : members.members) {
    if (member.node != self_) peers_.try_emplace(member.node);
  }
  for (auto& [node, other] : peers_) {
    const cluster::member* const member = members.find(node);
    const bool is_lost = member == nullptr || member->has_broken_link || update.silenced.contains(node);
    other.lost_at = is_lost ? std::min(other.lost_at, now) : instant_never;
    other.is_member = member != nullptr;
    const bool is_replaced = !other.is_member && std::ranges::any_of(members.members, [&](const auto& successor) {
      return successor.node.name == node.name && successor.node.incarnation > node.incarnation;
    });
    if (is_replaced || update.exited.contains(node) || update.dead.contains(node)) handle_exit(other, now);
  }
}

void host_majority::handle_exit(peer& other, instant now) const {
  // A host that exits after a long silence may have passed its majority to hosts that this node does not know. So
  // allow a network that has just healed the time to introduce them. A host that this node knows only from a set may
  // have been silent for any time.
  const instant last_contact = agreed().hosts.contains(self_) ? other.answered_at : std::min(other.lost_at, now);
  const bool was_silent = other.sent_at == instant::min() || last_contact + lease_time() <= now;
  other.gone_at = std::min(other.gone_at, was_silent ? now + 2 * lease_time() : now);
}

void host_majority::handle_status(const status& received, instant now) {
  const auto found = peers_.find(received.from);
  if (found == peers_.end() || found->second.lost_at != instant_never || !applies_rule()) return;
  peer& sender = found->second;
  const std::optional<host_ballot>& ballot = received.announced.ballot;
  sender.allows_split_brain = !ballot && (sender.allows_split_brain || received.announced.is_host);
  if (!ballot) return;
  sender.ballot = *ballot;
  sender.sent_at = received.sent_at;
  sender.answered_at = std::max(sender.answered_at, std::min(received.echo, now));
  // A firewall that rejects connections makes a running host look gone. It counts again once it is heard.
  if (ballot->is_candidate) sender.gone_at = instant_never;
  for (const actor_node& node : ballot->gone) {
    if (node != self_) peers_.try_emplace(node, peer{.lost_at = now}).first->second.gone_at = now;
  }
  // No successor of this node's set can omit this node while it has its lease. Such a set comes from a cluster that
  // was formed separately. Ignore it, so that the two clusters merge without fencing all their actors.
  const host_set& theirs = ballot->sets.front();
  if (theirs.number > agreed().number && (theirs.hosts.contains(self_) || lease_expiry_ <= now)) adopt(theirs, now);
  const bool is_vote = std::ranges::all_of(
      ballot->sets, [&](const host_set& set) { return set.number <= agreed().number || set.hosts.contains(self_); });
  if (is_vote) sender.vote_at = sender.answered_at;
}

void host_majority::handle_admitted() noexcept {
  own_.is_candidate = true;
  own_.first_incarnation = std::min(own_.first_incarnation, self_.incarnation);
}

void host_majority::adopt(host_set newer, instant now) {
  std::erase_if(own_.sets, [&](const host_set& set) { return set.number <= newer.number; });
  own_.sets.insert(own_.sets.begin(), std::move(newer));
  changed_at_ = now;
}

// --- decisions ---

void host_majority::advance(instant now) {
  const bool is_suspended = !applies_rule() || std::ranges::any_of(peers_, [&](const auto& entry) {
    return entry.second.allows_split_brain && entry.second.is_member && entry.second.gone_at > now;
  });
  if (is_suspended) own_.sets = {host_set{}};
  review_peers(now);
  if (!is_suspended && own_.is_candidate) propose(now);
  // When a suspension ends, the actors keep running until the hosts have agreed for the first time.
  const bool needs_no_majority = is_suspended || (agreed().number == 0 && lease_expiry_ > now);
  const auto vote_end = [&](const peer& other) { return other.vote_at + lease_time(); };
  lease_expiry_ = needs_no_majority ? instant_never : agreed().hosts.contains(self_) ? majority_until(vote_end) : now;
  if (!own_.is_candidate) lease_expiry_ = now;
}

const actor_node& host_majority::rejoined_as(const actor_node& host) const {
  if (host.name == self_.name && own_.first_incarnation <= host.incarnation) return self_;
  for (auto later = peers_.upper_bound(host); later != peers_.end() && later->first.name == host.name; ++later) {
    if (later->second.ballot.first_incarnation <= host.incarnation) return later->first;
  }
  return host;
}

void host_majority::review_peers(instant now) {
  std::set<actor_node> gone;
  for (host_set& set : own_.sets) {
    const auto current = [&](const actor_node& host) -> const actor_node& { return rejoined_as(host); };
    if (!std::ranges::equal(set.hosts, set.hosts, {}, current)) {
      set.hosts = std::set{std::from_range, set.hosts | std::views::transform(current)};
      changed_at_ = now;
    }
    for (const actor_node& host : set.hosts) {
      if (host == self_ && !peers_.contains(host)) continue;
      const auto [known, is_new] = peers_.try_emplace(host);
      if (is_new) known->second.lost_at = now;
      if (known->second.gone_at <= now) gone.insert(host);
    }
  }
  if (std::exchange(own_.gone, gone) != gone) changed_at_ = now;
  // Remember an exit for a while, because a peer may still send a set that lists the node.
  std::erase_if(peers_, [&](const auto& entry) {
    const auto& [node, other] = entry;
    return !other.is_member && other.lost_at < now - 2 * lease_time() && !is_listed(node);
  });
}

bool host_majority::is_listed(const actor_node& node) const {
  return std::ranges::any_of(own_.sets, [&](const host_set& set) { return set.hosts.contains(node); });
}

instant host_majority::majority_until(const std::function<instant(const peer&)>& vote_end) const {
  const auto end_of = [&](const actor_node& host) { return host == self_ ? instant_never : vote_end(peers_.at(host)); };
  const auto age = [](const actor_node& host) { return std::tie(host.incarnation, host.name); };
  instant end = instant_never;
  for (const host_set& set : own_.sets) {
    auto hosts = set.hosts | std::views::filter([&](const actor_node& host) { return !own_.gone.contains(host); });
    std::vector ends{std::from_range, hosts | std::views::transform(end_of)};
    if (ends.empty()) continue;
    // A second vote for the oldest host breaks a tie. The majority then lasts as long as the median vote.
    if (ends.size() % 2 == 0) ends.push_back(end_of(*std::ranges::min_element(hosts, {}, age)));
    std::ranges::sort(ends);
    end = std::min(end, ends[ends.size() / 2]);
  }
  return end;
}

std::set<actor_node> host_majority::wanted_hosts(instant now) const {
  const auto is_wanted = [&](const peer& other) {
    return other.lost_at == instant_never && other.gone_at == instant_never && other.ballot.is_candidate;
  };
  const auto counts_until = [&](const peer& other) { return is_wanted(other) ? instant_never : now; };
  if (majority_until(counts_until) <= now) return {};
  std::set<actor_node> wanted{self_};
  for (const auto& [node, other] : peers_) {
    if (is_wanted(other)) {
      // A proposal makes this node's lease depend on the votes of its hosts, so these votes must be recent.
      if (other.answered_at + lease_time() / 2 <= now) return {};
      wanted.insert(node);
    } else if (is_voter(node)) {
      // Wait until the votes for this host have expired, even if its clock is 10% slower.
      const duration longest = std::max(own_.lease_time, other.ballot.lease_time);
      if (std::max(other.lost_at, changed_at_) > now - longest - longest / 10) return {};
    }
  }
  return wanted;
}

void host_majority::propose(instant now) {
  host_set next{.number = own_.sets.back().number, .hosts = wanted_hosts(now)};
  if (next.hosts.empty()) return;
  if (next.hosts != own_.sets.back().hosts) ++next.number;
  for (const actor_node& host : next.hosts) {
    // Incarnations come from the clock. So the sets of a restarted cluster outrank those that an old node remembers.
    next.number = std::max(next.number, host.incarnation.value());
    if (host == self_) continue;
    const host_set& theirs = peers_.at(host).ballot.sets.back();
    if (theirs.hosts == next.hosts) next.number = std::max(next.number, theirs.number);
  }
  if (next == agreed()) return;
  const std::uint64_t agreed_number = agreed().number;
  std::erase_if(own_.sets, [&](const host_set& set) { return set.number != agreed_number && set.hosts == next.hosts; });
  own_.sets.push_back(next);
  const auto agrees = [&](const actor_node& host) {
    return host == self_ || peers_.at(host).ballot.sets.back() == next;
  };
  if (std::ranges::all_of(next.hosts, agrees)) adopt(std::move(next), now);
}

// --- output ---

std::optional<host_ballot> host_majority::ballot() const { return applies_rule() ? std::optional{own_} : std::nullopt; }

void host_majority::stamp(status& outgoing, const actor_node& to, instant now) const {
  outgoing.sent_at = now;
  if (const auto found = peers_.find(to); found != peers_.end()) outgoing.echo = found->second.sent_at;
}

bool host_majority::take_heartbeat(instant now) noexcept {
  if (!applies_rule() || !own_.is_candidate || now < next_heartbeat_) return false;
  next_heartbeat_ = now + lease_time() / heartbeats_per_lease;
  return true;
}

bool host_majority::awaits_new_hosts(instant now) const {
  if (agreed().number == 0 || changed_at_ + lease_time() / heartbeats_per_lease <= now) return false;
  return std::ranges::any_of(peers_, [&](const auto& entry) {
    const auto& [node, other] = entry;
    const bool is_accepted = agreed().hosts.contains(node) && other.ballot.sets.front().hosts.contains(node);
    return other.lost_at == instant_never && other.ballot.is_candidate && !is_accepted;
  });
}

std::vector<std::string> host_majority::lost_names() const {
  std::vector<std::string> names;
  for (const auto& [node, other] : peers_) {
    if (other.lost_at != instant_never && node != self_ && is_voter(node)) names.push_back(node.name);
  }
  return names;
}

std::set<actor_node> host_majority::excluded() const {
  const auto has_voter = [&](const host_set& set) { return !std::ranges::includes(own_.gone, set.hosts); };
  if (std::ranges::none_of(own_.sets, has_voter)) return {};
  std::set<actor_node> nodes;
  for (const auto& [node, other] : peers_) {
    if (other.lost_at != instant_never && other.ballot.is_candidate && !is_voter(node)) nodes.insert(node);
  }
  return nodes;
}

std::string host_majority::outage(std::string_view region_name, instant now) const {
  // Report nothing in the first moment, because the proof that a lost host has exited may be about to arrive.
  const instant lost_by = now - lease_time() / heartbeats_per_lease;
  if (majority_until([](const peer& other) { return other.lost_at; }) > lost_by) return {};
  return fmt::format(
      "this node reaches no majority of the hosts of '{}', because it has no answer from '{}', which may still run it "
      "behind a network partition; if a host is down for good, start a node with its name (--name), or stop all "
      "remaining nodes and then start them again",
      region_name, fmt::join(lost_names(), "', '"));
}

}  // namespace muster::placement
