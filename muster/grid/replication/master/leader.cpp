#include "muster/grid/replication/master/leader.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "muster/grid/lineage/comparison.hpp"
#include "muster/grid/replication/startup/history_checks.hpp"

namespace muster::replication {

void leader::start(instant now) {
  search_due_ = now;  // a search announces this master, so slaves need not wait for their own next search
  if (shared_.phase() == phase::stepped_down) {
    way_back_ = way_back::by_vacancy;
    return;
  }
  shared_.transit(shared_.options.read_only ? role_event::serve_read_only : role_event::serve);
  shared_.trouble.clear();
  batch_changes_max_ = shared_.options.batch_changes_max;
  shared_.report(event_kind::master_serving, shared_.options.name,
                 fmt::format("'{}' is the master in term {} with {} changes{}", shared_.options.name,
                             shared_.history().terms.current(), shared_.history().last,
                             shared_.options.read_only ? ", and accepts no more (--readonly)" : ""));
  slaves_.refresh_replica_set(now);
  advance(now);
}

void leader::handle_proposal(ticket id, bytes change) {
  if (shared_.phase() == phase::read_only) {
    shared_.complete(id, fail(errc::not_master,
                              "this operation is not allowed on a slave or read-only master registry: '{}' was started "
                              "with --readonly",
                              shared_.options.name));
    return;
  }
  const std::size_t active_slaves = slaves_.active_count();
  if (active_slaves < shared_.options.active_slaves_min) {
    shared_.complete(id, fail(errc::unavailable, "changes need {} active slaves, and only {} are active now",
                              shared_.options.active_slaves_min, active_slaves));
    return;
  }
  proposals_.add(id, std::move(change));
}

void leader::handle_barrier(ticket id, instant now) {
  if (proposals_.size() >= shared_.options.proposals_max) {
    shared_.complete(id, fail(errc::limit_exceeded, "{} calls are waiting, which is the limit: try again later",
                              shared_.options.proposals_max));
    return;
  }
  proposals_.add_barrier(id);
  advance(now);
}

void leader::verify_still_master(instant now) {
  if (shared_.phase() != phase::serving) return;
  search_for_masters(now);
  is_verifying_ = true;
}

void leader::begin_term_check(instant now) {
  search_for_masters(now);
  term_check_ = roll_.request();
  roll_.proceed(now);
}

void leader::search_soon(instant now) {
  constexpr duration search_interval_min = std::chrono::seconds{1};
  search_due_ = std::min(search_due_, std::max(now, last_search_time_ + search_interval_min));
}

void leader::search_for_masters(instant now) {
  const auto& options = shared_.options;
  // A master that has lost all its slaves may be the one that is cut off. When the network returns, each further change
  // that it takes would have to be set aside.
  const bool is_left_alone = slaves_.active_count() == 0 && !shared_.journal.meta().known_replicas.empty();
  const bool is_urgent = !options.has_arbiter && (is_left_alone || !shared_.later_term.empty());
  last_search_time_ = now;
  search_due_ = now + shared_.jittered(options.announce_interval);
  if (is_urgent) search_due_ = std::min(search_due_, now + options.discovery_timeout + options.retry_delay_min);
  search_.begin(shared_, now, shared_.options.discovery_timeout);
}

instant leader::batch_due() const {
  // A large commit costs each replica about as much as a small one, and slaves handle one batch at a time. If the
  // master committed as early as possible, callers would split into two groups: one proposes while the other waits for
  // its answers. That would double the commits on every replica. So new proposals wait until the slaves have
  // acknowledged the previous batch. Then they wait a little longer, so that the callers who were just answered can add
  // their next proposals to the same batch.
  if (!slaves_.answers_wait_for_slaves() || proposals_.queued_count() >= batch_changes_max_) return instant::min();
  if (proposals_.committed_count() > 0) {
    // New proposals wait for at most `batch_wait_max`, even if a slave does not answer. `log_shipper` has its own time
    // limits for dropping such a slave.
    return batch_ship_time_ + shared_.options.batch_wait_max;
  }
  return proposals_.queued_count() < expected_proposals_ ? gather_until_ : instant::min();
}

void leader::begin_batch(instant now) {
  if (shared_.phase() != phase::serving || is_verifying_ || now < batch_due()) return;
  while (proposals_.has_queued() && shared_.current_step_owner == step_owner::none) {
    auto batch = proposals_.stage_batch(batch_changes_max_, shared_.options.message_bytes_max);
    if (batch.entries.empty()) {
      advance(now);
      continue;
    }
    roll_.proceed(now);
    batch_start_time_ = now;
    durable_meta after = shared_.journal.meta();
    after.history.last = batch.entries.back().number;
    // A master that restarts as a slave uses `previous_terms` to remove an unused term from its history. This batch
    // uses the term, so the term must stay.
    after.previous_terms.reset();
    if (!slaves_.answers_wait_for_slaves() && shared_.options.active_slaves_min == 0) {
      // Callers are answered as soon as the commit is durable, so the commit itself must mark its changes acknowledged.
      after.history.acknowledged = after.history.last;
    }
    shared_.begin_step(step_owner::leader,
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
  shared_.storage_trouble.clear();
  storage_failure_reported_ = false;
  batch_changes_max_ = std::min(batch_changes_max_ * 2, shared_.options.batch_changes_max);
  proposals_.batch_succeeded();
  if (shared_.phase() != phase::serving) {
    const error unknown_outcome{errc::outcome_unknown, shared_.trouble};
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
    search_soon(now);  // a slave has left, and may follow another master now
  }
  roll_.proceed(now);
  if (is_verifying_) return;
  const serial held_by_all_slaves = slaves_.matched_by_all();
  if (shared_.phase() == phase::read_only) {
    // A master that was started with --readonly must not mark changes as acknowledged. It may run on the database of a
    // former slave, whose last changes may never have been acknowledged. Only barriers wait here.
    proposals_.release(shared_.history().last);
    return;
  }
  if (!shared_.doubt.empty()) return proposals_.fail_waiting(serial{}, shared_.history().last, shared_.doubt);
  if (active_slaves >= shared_.options.active_slaves_min) {
    if (slaves_.lacks_awaited_slave()) return;  // it may take over until the arbiter has unlisted it
    shared_.journal.advance_acknowledged(held_by_all_slaves, now);
    // A change is *replicated* once another replica holds it. Without slaves, it is acknowledged but not replicated.
    if (active_slaves > 0) shared_.journal.advance_replicated(held_by_all_slaves, now);
    answer_callers(now);
    return;
  }
  // Too few slaves are active, so no further change may be acknowledged.
  answer_callers(now);
  proposals_.fail_waiting(next(shared_.history().acknowledged), held_by_all_slaves,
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

void leader::observe(const self_description& other, instant now) {
  if (!shared_.is_master_now() && !is_settled_) return;
  const self_description self = shared_.describe_self();
  const auto reason = reason_to_step_down(self, other);
  if (reason && shared_.phase() != phase::read_only) return defer_to(other, *reason, now);
  if (other.role != role::master || other.phase != phase::serving || !other.history.has_database()) return;
  if (other.history.database != self.history.database) {
    report_other_master(
        other.name,
        fmt::format("'{}' is a master with the same locator, but of database {}; this master has database {}. Correct "
                    "Ice.Default.Locator or IceGrid.InstanceName of one of them",
                    other.name, other.history.database, self.history.database));
  } else if (shared_.phase() == phase::read_only) {
    report_other_master(other.name,
                        fmt::format("'{}' is the master of this database, in term {} with {} changes; '{}' was started "
                                    "with --readonly, so it shows its {} changes and receives no others",
                                    other.name, other.history.terms.current(), other.history.last, shared_.options.name,
                                    self.history.last));
  }
}

void leader::report_other_master(const std::string& name, std::string text) {
  if (std::exchange(reported_master_, name) != name) {
    shared_.report(event_kind::other_master_seen, name, std::move(text));
  }
}

void leader::defer_to(const self_description& other, const std::string& reason, instant now) {
  if (has_given_way()) return;
  const bool was_serving = shared_.phase() == phase::serving;
  // Otherwise the next search or start may find no other replica.
  if (other.name != shared_.options.name) shared_.journal.remember_replica({other.name, other.endpoints}, now);
  if (shared_.options.has_arbiter || may_become_slave(shared_.describe_self(), other, shared_.configured_role())) {
    return give_way(fmt::format("'{}' knows term {}", other.name, other.history.terms.current()));
  }
  const bool is_successor = compare(shared_.history(), other.history).is_successor();
  // The operator may have chosen another master meanwhile, and then the former advice is wrong.
  if (was_serving || (is_successor && is_serving_master(other))) {
    shared_.trouble = reason + shared_.location_suffix(other);
  }
  if (!was_serving) return;
  if (is_successor) way_back_ = way_back::by_vacancy;
  shared_.report(event_kind::stepped_down, other.name, shared_.trouble);
  step_down(refusal::stepped_down, shared_.trouble);
}

void leader::settle(instant now) {
  if (std::exchange(is_settled_, true)) return;
  reported_master_.clear();
  search_for_masters(now);
}

void leader::give_way(const std::string& evidence) {
  way_back_ = way_back::as_slave;
  is_settled_ = false;
  shared_.trouble = fmt::format("'{}' is not the master any more: {}", shared_.options.name, evidence);
  shared_.report(event_kind::became_slave, shared_.options.name, shared_.trouble);
  step_down(refusal::not_master, shared_.trouble);
}

void leader::note_vacancy() {
  search_.cancel();
  const auto others = search_.descriptions();
  const bool is_vacant = is_role_vacant(shared_.describe_self(), shared_.journal.meta(), others, shared_.options);
  if (way_back_ == way_back::by_vacancy && is_vacant) vacancy_ = others;
}

void leader::step_down(refusal reason, const std::string& text) {
  shared_.transit(role_event::step_down);
  stop(reason, {errc::not_master, text});
}

void leader::stop(refusal reason, const error& uncommitted) {
  const error unknown_outcome{
      errc::outcome_unknown,
      fmt::format("the change is stored here, but it is not known whether it will stay: {}", uncommitted.message)};
  slaves_.close_all(reason, uncommitted.message);
  proposals_.fail_all(uncommitted, unknown_outcome);
  shared_.set_replicas(/*master_first=*/false, {{shared_.options.name, shared_.options.endpoints}});
}

void leader::handle_tick(instant now) {
  if (is_settled_) {
    if (search_.is_over(now)) note_vacancy();
    // It goes on announcing itself, so that the others keep reporting it.
    if (now >= search_due_) search_for_masters(now);
  }
  if (!shared_.is_master_now()) return;
  if (is_verifying_ && search_.is_over(now)) {
    is_verifying_ = false;
    advance(now);
  }
  if (now >= search_due_ && !is_verifying_) search_for_masters(now);
}

instant leader::next_deadline() const {
  if (is_settled_) return std::min(search_due_, search_.deadline());
  if (!shared_.is_master_now()) return instant_never;
  if (is_verifying_) return search_.deadline();
  const bool is_batch_waiting = proposals_.has_queued() && shared_.current_step_owner == step_owner::none;
  return is_batch_waiting ? std::min(search_due_, batch_due()) : search_due_;
}

}  // namespace muster::replication
