#include "muster/grid/replication/master/leader.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace muster::grid::replication {

void leader::start(instant now) {
  batch_changes_max_ = shared_.options.batch_changes_max;
  shared_.report(event_kind::master_serving, shared_.options.name,
                 fmt::format("'{}' is the master in term {} with {} changes{}", shared_.options.name,
                             shared_.history().terms.current(), shared_.history().last,
                             shared_.options.read_only ? ", and accepts no more changes (--readonly)" : ""));
  slaves_.refresh_replica_set(now);
  advance(now);
}

void leader::handle_proposal(ticket id, bytes change, instant now) {
  if (shared_.phase() == phase::read_only) {
    shared_.complete(id, fail(errc::not_master,
                              "this operation is not allowed on a slave or read-only master registry: '{}' was started "
                              "with --readonly",
                              shared_.options.name));
    return;
  }
  const std::size_t active_slaves = slaves_.active_count();
  if (active_slaves < shared_.options.active_slaves_min) {
    shared_.complete(id, fail(errc::unavailable,
                              "changes need {} active slaves, and only {} are active now; start the missing slaves, or "
                              "lower Muster.Registry.MinActiveSlaves",
                              shared_.options.active_slaves_min, active_slaves));
    return;
  }
  if (verification_ == verification::due_at_first_call) verify_still_master(now);
  proposals_.add(id, std::move(change));
}

void leader::handle_barrier(ticket id, instant now) {
  if (proposals_.size() >= shared_.options.proposals_max) {
    shared_.complete(
        id, fail(errc::limit_exceeded, "{} calls are waiting at the master, which is the limit; try again later",
                 shared_.options.proposals_max));
    return;
  }
  if (verification_ == verification::due_at_first_call) verify_still_master(now);
  proposals_.add_barrier(id);
  advance(now);
}

void leader::verify_still_master(instant now) {
  if (shared_.phase() != phase::serving) return;
  search_.begin(now);
  verification_ = verification::running;
}

// A search at the start is not enough if an old master and its successor start together. The old master opens its port
// and searches, but the successor's port is still closed. The successor then opens its port and searches too. A change
// could reach the old master before the successor's question does, and would later have to be dropped. A search that
// begins after the change has arrived finds every successor that was listening by then.
void leader::verify_at_first_call(instant now) {
  if (shared_.phase() != phase::serving) return;
  search_.begin(now);
  if (!is_verifying()) verification_ = verification::due_at_first_call;
}

void leader::begin_term_check(instant now) {
  search_.begin(now);
  term_check_ = leadership_.request();
  leadership_.advance(now);
}

instant leader::batch_due() const {
  // A large commit costs each replica about as much as a small one, and slaves handle one batch at a time. If the
  // master committed as early as possible, callers would split into two groups: one proposes while the other waits for
  // its answers. That would double the commits on every replica. So new proposals wait until the slaves have
  // acknowledged the previous batch. Then they wait a little longer, so that the callers who were just answered can add
  // their next proposals to the same batch.
  if (!answers_wait_for_slaves() || proposals_.queued_count() >= batch_changes_max_) return instant::min();
  if (proposals_.committed_count() > 0) {
    // New proposals wait for at most `batch_wait_max`, even if a slave does not answer. `log_shipper` has its own time
    // limits for dropping such a slave.
    return batch_ship_time_ + shared_.options.batch_wait_max;
  }
  return proposals_.queued_count() < expected_proposals_ ? gather_until_ : instant::min();
}

void leader::begin_batch(instant now) {
  if (shared_.phase() != phase::serving || is_verifying() || now < batch_due()) return;
  while (proposals_.has_queued() && shared_.is_store_idle()) {
    auto batch = proposals_.stage_batch(batch_changes_max_, shared_.options.message_bytes_max);
    if (batch.entries.empty()) {
      advance(now);
      continue;
    }
    leadership_.advance(now);
    batch_start_time_ = now;
    durable_meta after = shared_.journal.meta();
    after.history.last = batch.entries.back().number;
    // Make the current term permanent, because it now has a change. While `previous_terms` is set, a restart as a slave
    // would remove the term from the history.
    after.previous_terms.reset();
    if (!answers_wait_for_slaves() && shared_.options.active_slaves_min == 0) {
      // Callers are answered as soon as the commit is durable, so the commit itself must mark its changes acknowledged.
      after.history.acknowledged = after.history.last;
    }
    shared_.begin_write(write_purpose::data,
                        shared_.journal.begin_changes(std::move(batch.entries), std::move(batch.rows), std::move(after),
                                                      slaves_.log_needed_after()));
  }
}

void leader::handle_committed(const result<void>& outcome, instant now) {
  if (!outcome) {
    shared_.machine.discard();
    proposals_.batch_failed(outcome.error());
    batch_changes_max_ = 1;
    if (outcome.error().code != errc::io_error && !std::exchange(storage_failure_reported_, true)) {
      shared_.report(
          event_kind::storage_refused, shared_.options.name,
          fmt::format("changes are refused, but the replica continues to serve: {}", outcome.error().message));
    }
    advance(now);
    return;
  }
  shared_.machine.publish();
  shared_.storage_refusal.reset();
  storage_failure_reported_ = false;
  batch_changes_max_ = std::min(batch_changes_max_ * 2, shared_.options.batch_changes_max);
  proposals_.batch_succeeded();
  if (shared_.phase() != phase::serving) {
    const error unknown_outcome{errc::outcome_unknown, shared_.text_of(*shared_.state_condition())};
    proposals_.fail_all(unknown_outcome, unknown_outcome);
    return;
  }
  batch_ship_time_ = now;
  slaves_.ship_all(now);
  advance(now);
}

void leader::advance(instant now) {
  if (!shared_.is_master_now()) return;
  const std::size_t active_slaves = slaves_.active_count();
  if (active_slaves < std::exchange(last_active_slave_count_, active_slaves)) {
    search_.hurry(now);  // search for another master, because the slave that left may be following one
  }
  leadership_.advance(now);
  if (is_verifying()) return;
  const serial held_by_all_slaves = slaves_.matched_by_all();
  if (shared_.phase() == phase::read_only) {
    // A master that was started with --readonly must not mark changes as acknowledged. It may run on the database of a
    // former slave, whose last changes may never have been acknowledged. It accepts no changes, so only barriers need
    // an answer.
    proposals_.release(shared_.history().last);
    return;
  }
  if (const auto& unconfirmed = in_sync_.unconfirmed()) {
    return proposals_.fail_waiting(serial{}, shared_.history().last, shared_.text_of(*unconfirmed));
  }
  if (active_slaves >= shared_.options.active_slaves_min) {
    // Acknowledge nothing while a slave that the arbiter's record may list is not active, because that slave could take
    // over without these changes.
    if (in_sync_.lacks_slave()) return;
    shared_.journal.advance_acknowledged(held_by_all_slaves, now);
    // A change is *replicated* once another replica holds it. Without slaves, it is acknowledged but not replicated.
    if (active_slaves > 0) shared_.journal.advance_replicated(held_by_all_slaves, now);
    answer_callers(now);
    return;
  }
  // Too few slaves are active, so no further change may be acknowledged.
  answer_callers(now);
  proposals_.fail_waiting(lineage::next(shared_.history().acknowledged), held_by_all_slaves,
                          fmt::format("only {} of {} required slaves are active and have it", active_slaves,
                                      shared_.options.active_slaves_min));
}

void leader::answer_callers(instant now) {
  if (const std::size_t answered_count = proposals_.release(shared_.history().acknowledged); answered_count > 0) {
    // The next batch waits for further changes from the callers who were just answered, but at most half as long as the
    // last batch took. A caller that sends no further change then costs the others little time.
    gather_until_ = now + std::min((now - batch_start_time_) / 2, shared_.options.gather_time_max);
    expected_proposals_ = answered_count + proposals_.queued_count();
  }
}

void leader::stop(refusal reason, const error& uncommitted) {
  const error unknown_outcome{
      errc::outcome_unknown,
      fmt::format("the change is stored here, but may be lost if another replica becomes the master: {}",
                  uncommitted.message)};
  slaves_.end_term(reason, uncommitted.message);
  proposals_.fail_all(uncommitted, unknown_outcome);
}

void leader::handle_tick(instant now) {
  if (is_verifying() && search_.round().is_over(now)) {
    verification_ = verification::not_needed;
    advance(now);
  }
  if (now >= search_.due() && !is_verifying()) search_.begin(now);
}

instant leader::next_deadline() const {
  if (is_verifying()) return search_.round().deadline();
  const bool is_batch_waiting = proposals_.has_queued() && shared_.is_store_idle();
  return is_batch_waiting ? std::min(search_.due(), batch_due()) : search_.due();
}

}  // namespace muster::grid::replication
