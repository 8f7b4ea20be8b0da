#include "muster/cluster/lease/arbitration.hpp"

#include <algorithm>
#include <utility>

namespace muster::cluster {
namespace {

/// After a write conflict, a node retries after a random delay of up to this many milliseconds.
constexpr std::uint64_t conflict_backoff_ms_max = 50;

/// Returns `lease` plus a margin for clock drift. When that much time has passed on this node's clock, the lease has
/// also expired on its holder's clock.
constexpr duration with_clock_margin(duration lease) { return lease + lease / 10; }

}  // namespace

// --- input ---

void arbitration::handle_self(const actor_node& self, bool wants_lease, instant now) {
  if (self == self_ && wants_lease == wants_lease_) return;
  self_ = self;
  wants_lease_ = wants_lease;
  give_up_entry(now + interval());
  refresh();
}

void arbitration::handle_reachable(std::set<actor_node> members) {
  if (members == reachable_) return;
  const std::uint64_t next_call = refresh();
  for (const actor_node& node : reachable_) {
    if (wants_lease_ && !members.contains(node)) lately_reached_[node] = next_call;
  }
  reachable_ = std::move(members);
}

void arbitration::handle_leave(instant now) {
  wants_lease_ = false;
  left_at_ = now;
  release_by_ = now + release_timeout;
  give_up_entry(now);
  refresh();
}

std::uint64_t arbitration::refresh() noexcept {
  next_call_at_ = instant::min();
  return call_count_ + 1;
}

void arbitration::handle_answer(const result<arbiter::record>& answer, instant now) {
  const instant sent_at = std::exchange(sent_at_, std::nullopt).value();
  const bool is_conflict = !answer && answer.error().code == errc::conflict;
  const duration pause = is_conflict ? std::chrono::milliseconds{random_.below(conflict_backoff_ms_max)} : interval();
  next_call_at_ = std::min(next_call_at_, now + pause);
  // Removing the entry takes several calls, so extend the deadline while the arbiter answers. If the removal were
  // abandoned, the other hosts would have to wait for a whole lease.
  if ((answer || is_conflict) && is_releasing(now)) {
    release_by_ = std::min(now + release_timeout, left_at_ + release_time_max);
  }
  if (is_conflict) return;
  if (!answer) return set_failure(answer.error().message);
  auto parsed = answer->value.empty() ? lease_record{} : parse_lease_record(answer->value);
  if (!parsed) {
    return set_failure(
        "the arbiter's record is not a roster (a list of hosts) that this version of Muster can read; check that no "
        "other program uses cluster.arbiter.key");
  }

  if (std::exchange(record_, *answer) != *answer || !unchanged_since_) unchanged_since_ = now;
  lease_record_ = *std::move(parsed);
  answered_call_ = call_count_;
  std::erase_if(lately_reached_, [&](const auto& item) { return item.second <= answered_call_; });
  update_timers(now);
  update_lease(sent_at, now);
  if (const auto next = decide(now)) {
    next_write_ = arbiter::record{record_.version, to_text(*next)};
    refresh();
  } else if (!std::exchange(failure_, {}).empty()) {
    // Report that the arbiter works again only when nothing is left to write, because an arbiter may answer reads but
    // reject writes.
    log_.emplace_back(severity::info, "roster_available");
  }
}

void arbitration::set_failure(std::string message) {
  // Restart the wait for the listed nodes to prove that they are alive (the roll call), because the same arbiter
  // failure may have kept them from answering.
  if (lease_record_.has_roll_call) unchanged_since_.reset();
  if (message != failure_) {
    log_.push_back(event{severity::warning, "roster_unavailable"}
                       .with("why", message)
                       .with("message",
                             "this node cannot use the arbiter's record, so it cannot get or renew the lease that it "
                             "needs to run singletons and entities; check the arbiter and cluster.arbiter.*"));
  }
  failure_ = std::move(message);
}

// --- the lease ---

// Ends the lease and abandons this node's entry. The entry is never reused, because a delayed write that removes it may
// still reach the arbiter.
void arbitration::give_up_entry(instant removable_at) {
  if (own_entry_) removable_at_[*own_entry_] = removable_at;
  own_entry_.reset();
  next_write_.reset();
  expiry_ = instant::min();
}

void arbitration::update_lease(instant sent_at, instant now) {
  const auto& entries = lease_record_.entries;
  may_be_listed_ = std::ranges::count(entries, self_, &lease_record::entry::node) > 0;
  if (std::ranges::any_of(entries, [&](const auto& entry) { return entry.stamp == own_entry_ && !entry.is_evicted; })) {
    // Count the lease from when the call was sent. The entry was active then, but may have been evicted long before the
    // answer arrived.
    expiry_ = sent_at + lease_;
  } else {
    give_up_entry(now + interval());  // delay the entry's removal, so that running handlers can finish
  }
}

void arbitration::update_timers(instant now) {
  auto former_removable = std::exchange(removable_at_, {});
  auto former_out_of_reach = std::exchange(out_of_reach_since_, {});
  for (const auto& entry : lease_record_.entries) {
    if (former_removable.contains(entry.stamp)) {
      removable_at_.insert(former_removable.extract(entry.stamp));
    } else if (entry.node == self_ && entry.stamp != own_entry_) {
      // Remove this stray entry of this node immediately. A delayed write added it, so it never gave a lease.
      removable_at_[entry.stamp] = now;
    } else if (entry.is_evicted) {
      removable_at_[entry.stamp] = now + with_clock_margin(entry.lease);
      log_.push_back(event{severity::warning, "host_evicted"}
                         .with("host", entry.node.name)
                         .with("message",
                               "a host was evicted from the arbiter's record, and loses its singletons and entities; "
                               "check that host and the network to it"));
    }
    if (is_out_of_reach(entry)) out_of_reach_since_.insert(*former_out_of_reach.try_emplace(entry.stamp, now).first);
  }
}

// --- decisions ---

bool arbitration::is_out_of_reach(const lease_record::entry& entry) const {
  return !entry.is_evicted && !reachable_.contains(entry.node) && !removable_at_.contains(entry.stamp);
}

std::optional<lease_record> arbitration::decide(instant now) {
  const lease_record_stamp stamp{random_()};
  if (record_.value.empty()) {
    return wants_lease_ ? std::optional{lease_record{.stamp = stamp, .is_new = true}} : std::nullopt;
  }
  if (lease_record_.is_new && now < *unchanged_since_ + with_clock_margin(lease_)) return std::nullopt;
  lease_record next = lease_record_;
  next.is_new = false;
  std::erase_if(next.entries, [&](const auto& entry) {
    const auto found = removable_at_.find(entry.stamp);
    return found != removable_at_.end() && found->second <= now;
  });
  if (own_entry_) {
    next.has_roll_call = false;
    evict_unreachable(next, now);
  } else if (wants_lease_) {
    try_enter(next, stamp, now);
  }
  if (next == lease_record_) return std::nullopt;
  next.stamp = stamp;
  return next;
}

// Evicts the listed nodes that have stayed unreachable. In a partition, the first side to write wins, whatever its
// size. The delays only favour the larger side or, in a tie, the side with the oldest entry. They also give this node
// time to learn of a new member that is already in the lease record.
void arbitration::evict_unreachable(lease_record& next, instant now) const {
  const auto& oldest = *std::ranges::find(next.entries, false, &lease_record::entry::is_evicted);
  const auto missing = std::ssize(out_of_reach_since_);
  const auto present = std::ranges::count(next.entries, false, &lease_record::entry::is_evicted) - missing;
  const bool is_favoured = present == missing ? !is_out_of_reach(oldest) : present > missing;
  const duration delay = is_favoured ? interval() : 3 * interval();
  for (auto& entry : next.entries) {
    if (is_out_of_reach(entry) && out_of_reach_since_.at(entry.stamp) + delay <= now) entry.is_evicted = true;
  }
}

// Adds this node to the lease record, if possible. An unlisted node must not disturb a working side of a partition. So
// it first asks the listed nodes to prove that they are alive (`lease_record::has_roll_call`), and evicts unreachable
// nodes only if none of them answers.
void arbitration::try_enter(lease_record& next, lease_record_stamp stamp, instant now) {
  if (std::ranges::count(next.entries, self_, &lease_record::entry::node) > 0) return;
  const duration unchanged_for = now - *unchanged_since_;
  const bool is_abandoned = next.has_roll_call && unchanged_for >= lease_ / 2;
  if (!out_of_reach_since_.empty() && !is_abandoned) {
    if (unchanged_for >= interval()) next.has_roll_call = true;
    return;
  }
  for (auto& entry : next.entries) entry.is_evicted |= is_out_of_reach(entry);
  next.has_roll_call = false;
  next.entries.push_back({self_, stamp, std::chrono::ceil<std::chrono::milliseconds>(lease_)});
  own_entry_ = stamp;
  may_be_listed_ = true;
}

// --- output ---

arbitration::effects arbitration::poll_effects(instant now) {
  effects out{.call = {}, .log = std::exchange(log_, {})};
  if (!can_call() || now < next_call_at_) return out;
  // Forget the recently lost members if this node has no valid lease. That is safe, because a new lease requires a
  // fresh lease record, which shows whether those members may still be running actors.
  if (expiry_ <= now) lately_reached_.clear();
  ++call_count_;
  sent_at_ = now;
  next_call_at_ = instant_never;
  out.call = arbiter::request{std::exchange(next_write_, std::nullopt)};
  return out;
}

instant arbitration::next_deadline(instant now) const noexcept {
  return std::min({can_call() ? std::max(next_call_at_, now) : instant_never, expiry_ > now ? expiry_ : instant_never,
                   is_releasing(now) ? release_by_ : instant_never});
}

std::set<actor_node> arbitration::possible_owners() const {
  std::set<actor_node> nodes;
  for (const auto& entry : lease_record_.entries) nodes.insert(entry.node);
  for (const auto& [node, call] : lately_reached_) nodes.insert(node);
  nodes.erase(self_);
  return nodes;
}

std::string arbitration::blocker() const {
  if (!wants_lease_) return {};
  if (!failure_.empty()) return "this node cannot get a lease from the arbiter: " + failure_;
  if (lease_record_.is_new) {
    return "the arbiter's record is new, so this node waits until any earlier leases have expired "
           "(cluster.arbiter.lease)";
  }
  const auto other =
      std::ranges::find_if(lease_record_.entries, [&](const auto& entry) { return is_out_of_reach(entry); });
  if (other == lease_record_.entries.end()) return "this node is waiting for a lease from the arbiter";
  return fmt::format(
      "the arbiter lists the host {}, which this node cannot reach; check that host and the network to it",
      other->node.name);
}

}  // namespace muster::cluster
