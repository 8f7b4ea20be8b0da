#include "muster/grid/replication/failover/election.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::replication {

election::election(shared_state& shared, record_watch& arbiter, follower& own_follower, instant backoff_end,
                   instant now)
    : shared_{shared},
      arbiter_{arbiter},
      follower_{own_follower},
      backoff_end_{backoff_end},
      challenge_not_before_{backoff_end},
      // Wait before a bootstrap: a replica with data may be starting too, and cannot be found until it serves.
      bootstrap_not_before_{now + 2 * shared.options.startup_search_timeout} {
  // Do not connect to a master until the arbiter's record is read, because the record reveals a rolled-back disk. The
  // delay is short, because the master may need this slave while the arbiter is down.
  if (arbiter_.last_call() == 0) follower_.hold_search_until(now + shared_.options.search_timeout);
}

void election::begin_promotion() {
  call_before_promotion_ = arbiter_.last_call();
  arbiter_.call_soon();
}

void election::fail_promotion(error cause) {
  if (shared_.operation.get<operations::promotion>() == nullptr || own_call_ <= call_before_promotion_) return;
  shared_.operation.finish(fail(std::move(cause)));
}

void election::advance(instant now) {
  is_partitioned_ = partition_.is_out_of_reach(shared_.memory.last_contact, now);
  if (follower_.master_peer() || !search_end_before_call_) last_followed_at_ = now;
  if (now >= challenge_due()) {
    grid_record next = *arbiter_.record();
    next.mode = renewal_mode::challenged;
    challenge_call_ = own_call_ = arbiter_.call_verbatim(next, now);
  }
  if (arbiter_.is_calling() ||
      (now < arbiter_.call_due() && follower_.finder().search_end() == search_end_before_call_))
    return;
  search_end_before_call_ = follower_.finder().search_end();
  furthest_before_call_ = arbiter_.furthest_history();
  term_before_call_ = shared_.history().terms.current();
  own_call_ = arbiter_.call(std::nullopt, now);
}

// An idle record does not show whether its holder is alive and can write. A slave that needs to know challenges it.
instant election::challenge_due() const {
  const auto& record = arbiter_.record();
  if (arbiter_.last_success() != record_watch::answer_kind::read || !record || record->mode != renewal_mode::idle ||
      (shared_.history().has_database() && record->database != shared_.history().database)) {
    return instant_never;
  }
  // A rejoin waits until the master has written, and only a change of the record ends the fault of a failed write.
  const auto* const rejoin = shared_.operation.get<operations::rejoin>();
  if (arbiter_.has_failed_to_write() || (rejoin != nullptr && !arbiter_.has_changed_since(rejoin->began_at))) return {};
  return std::max(challenge_not_before_, shared_.memory.last_sound_contact + 2 * shared_.options.heartbeat_interval);
}

std::optional<won_claim> election::handle_answer(record_watch::answer_kind kind, instant now) {
  using enum record_watch::answer_kind;
  if (own_call_ != arbiter_.last_call()) return std::nullopt;
  follower_.hold_search_until(instant::min());
  if (auto sent = std::exchange(claim_, std::nullopt)) {
    if (kind == written) return won_claim{*std::move(sent), own_call_, arbiter_.called_at()};
    follower_.start(now);
  }
  if (kind == written && own_call_ == challenge_call_) {
    // With this pause, a slave that stays partitioned causes no more writes than periodic renewals would.
    challenge_not_before_ = now + shared_.options.failover_timeout * 2 / 5;
    arbiter_.call_soon();
  }
  if (kind == conflict || kind == failed) probe_.reset();
  if (kind == failed) fail_promotion(arbiter_.last_failure());
  if (kind == read) {
    partition_.handle_read(arbiter_.record(), arbiter_.called_at(), shared_.memory.last_contact, now);
    detect_disk_rollback();
    consider_claim(now);
  }
  return std::nullopt;
}

// A replica on a restored disk takes a new disk id before it follows a master (rule 6 in takeover.md). Otherwise:
// 1. It would catch up to the record's serial, but not yet to the changes that were acknowledged after that renewal.
// 2. The master would die, and the record would vouch for this replica, which would take over without those changes.
void election::detect_disk_rollback() {
  const auto& record = arbiter_.record();
  // The check applies even if the record does not list this replica, because a renewal that adds it may be in flight.
  if (follower_.has_asked_for_session() || !check_record(record, shared_.history())) return;
  if (shared_.history().last < record->acknowledged) shared_.disk = uuid::random(shared_.random);
}

bool election::has_stranded_quorum(instant now) const {
  const auto& others = follower_.finder().replicas_without_master();
  const auto needed = shared_.options.active_slaves_min;
  return others && needed != 0 && now - last_followed_at_ >= shared_.options.failover_timeout &&
         std::cmp_greater_equal(std::ranges::count(*others, phase::searching, &self_description::phase), needed);
}

bool election::yields_to_other_slave(instant now) {
  const auto& record = arbiter_.record();
  const auto& own_name = shared_.options.name;
  const auto is_better = [this](const listed_replica& slave) { return !shared_.last_choices.contains(slave.name); };
  if (!shared_.last_choices.contains(own_name) || !record || record->holder.name == own_name ||
      std::ranges::none_of(record->slaves, is_better)) {
    return false;
  }
  could_claim_since_ = could_claim_since_.value_or(now);
  // The other slave may have to wait until the record expires, and then test the arbiter.
  return now < *could_claim_since_ + 2 * shared_.options.failover_timeout;
}

void election::consider_claim(instant now) {
  const auto* const promotion = shared_.operation.get<operations::promotion>();
  const bool is_automatic = promotion == nullptr;
  if (const auto master = follower_.current_master();
      master && !is_automatic && promotion->reason != election_reason::forced) {
    return fail_promotion(
        {errc::conflict, fmt::format("'{}' stays a slave, because '{}' has become the master meanwhile",
                                     shared_.options.name, master->name)});
  }
  if (!search_end_before_call_ || follower_.is_writing() || (is_automatic && now < backoff_end_)) return;
  if (shared_.history().terms.current() != term_before_call_) return;
  const duration timeout = shared_.options.failover_timeout;
  const bool is_probe_unanswered = probe_ && arbiter_.record() == probe_ && arbiter_.is_unchanged_for(timeout * 2 / 5);
  const bool has_searched_enough = *search_end_before_call_ >= bootstrap_not_before_;
  const auto awaited = shared_.emptiness.silent_locators(now);
  // The next search may have begun already, so consider the one before it too.
  const bool awaits_lookup = shared_.contacts.awaits_lookup(shared_.memory.last_search_round - 1);
  if (awaits_lookup && !is_automatic && !follower_.master_peer()) {
    shared_.operation.set_deadline(now + shared_.options.handover_timeout, record_watch::timeout());
  }
  auto verdict = check_claim({.self = shared_.describe_self(),
                              .meta = shared_.journal.meta(),
                              .record = arbiter_.record(),
                              .others = follower_.finder().replicas_without_master(),
                              .furthest = furthest_before_call_,
                              .reason = is_automatic ? election_reason::none : promotion->reason,
                              .is_expired = is_probe_unanswered || arbiter_.is_expired(),
                              .has_seen_master_exit = follower_.finder().has_seen_master_exit(),
                              .may_bootstrap = has_searched_enough && !shared_.emptiness.replica_with_data(now),
                              .has_stranded_quorum = has_stranded_quorum(now),
                              .awaited_locators = awaited,
                              .record_removal = shared_.options.record_removal,
                              .contacts = &shared_.contacts,
                              .was_paused = arbiter_.is_paused(),
                              .active_slaves_min = shared_.options.active_slaves_min,
                              .awaits_lookup = awaits_lookup},
                             shared_.random);
  if (is_automatic) arbiter_.set_blocker(verdict ? std::nullopt : std::optional{verdict.error()});
  if (!verdict || !*verdict) could_claim_since_.reset();
  if (!verdict) {
    return fail_promotion(
        {errc::conflict, fmt::format("'{}' stays a slave: {}", shared_.options.name, verdict.error().message)});
  }
  if (!*verdict || (is_automatic && yields_to_other_slave(now))) return;
  const bool hears_master =
      follower_.master_peer() && shared_.memory.last_contact > now - 2 * shared_.options.heartbeat_interval;
  if (hears_master && is_automatic && !is_probe_unanswered) {
    // This slave still hears its master, so the record may have expired only because the arbiter rejects all writes.
    // Leaving the master would then stop a healthy grid. So the slave first rewrites the record unchanged as a test,
    // and gives the master time to renew it.
    own_call_ = arbiter_.call(arbiter_.record(), now);
    probe_ = arbiter_.record();
    ++probe_->renewal;
    return;
  }
  // End the session with the old master before claiming its role (rule 4 in takeover.md). Otherwise:
  // 1. The arbiter applies the claim, and this replica begins its term.
  // 2. The old master, which has not read the record yet, sends a change, and this replica acknowledges it.
  // 3. The old master reports success for a change that the new term lacks.
  // Without a session, the old master waits for this slave, and can no longer remove it from the record.
  claim_ = *std::move(verdict);
  follower_.stand_for_master();
  own_call_ = arbiter_.call(claim_->record, now);
}

}  // namespace muster::grid::replication
