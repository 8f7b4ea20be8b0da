#include "muster/grid/replication/startup/starter.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "muster/grid/lineage/comparison.hpp"

namespace muster::replication {

void starter::start_as(role wanted, instant now) {
  is_promotion_ = false;
  force_ = shared_.options.force;
  term_begun_message_.clear();
  if (wanted == role::slave) return start_as_slave();
  shared_.transit(role_event::ask);
  stage_ = stage::asking;
  discovery_.begin(shared_, now, shared_.options.startup_check_timeout);
}

void starter::resume(const std::vector<self_description>& others) {
  shared_.transit(role_event::ask);
  force_ = is_promotion_ = false;
  shared_.trouble.clear();
  term_begun_message_.clear();
  decide_start_as_master(others);
}

void starter::promote(bool asks_others, bool force, instant now) {
  if (asks_others) start_as(role::master, now);
  is_promotion_ = true;
  force_ = force;
  if (!asks_others) decide_start_as_master(/*others=*/{});
}

void starter::take_over(const claim& won) {
  is_promotion_ = true;
  new_meta_ = shared_.journal.meta();
  history& own = new_meta_.history;
  own.database = won.record.database;
  if (own.terms.current() != won.record.term) own.terms.begin(won.record.term, next(own.last));
  new_meta_.previous_terms.reset();
  new_meta_.abandoned.reset();
  term_begun_message_ =
      fmt::format("'{}' takes over in term {}: {}", shared_.options.name, won.record.term.number, won.reason);
  store_role_of_master();
}

bool starter::take_done() noexcept {
  if (stage_ != stage::done) return false;
  stage_ = stage::idle;
  return true;
}

void starter::depose_predecessors() {
  for (const auto search = std::exchange(discovery_, {}); const auto& [peer, other] : search.answers()) {
    if (other.role != role::master || compare(shared_.history(), other.history).relation != relation::predecessor) {
      continue;
    }
    shared_.send(peer, description{.round = 0, .from = shared_.describe_self()});
  }
}

bool starter::may_yield_to(const self_description& other) const {
  const auto& options = shared_.options;
  // An appointed master has no configuration to correct, so a refusal would keep it down for good.
  if (is_promotion_ || shared_.configured_role() == role::slave) return true;
  const auto found = compare(shared_.history(), other.history);
  if (options.name != options.master_name || options.read_only || other.name == options.name) return false;
  if (is_serving_master(other)) {
    return found.has_same_database() && (options.initdb_from_replica || found.relation == relation::successor);
  }
  return is_starting_master(other) && found.is_successor();
}

bool starter::may_await_successor(const self_description& other) const {
  const auto& options = shared_.options;
  return options.name == options.master_name && !options.read_only && other.role == role::slave &&
         other.name != options.name && shared_.journal.meta().last_role == role::master && !shared_.unasked.empty() &&
         compare(shared_.history(), other.history).is_successor();
}

void starter::yield(std::string objection) {
  objection_ = std::move(objection);
  shared_.report(
      event_kind::became_slave, shared_.options.name,
      fmt::format("'{}' runs as a slave, because it may not be master: {}", shared_.options.name, objection_));
  start_as_slave();
}

void starter::start_as_slave() {
  discovery_ = {};
  new_meta_ = shared_.journal.meta();
  term_begun_message_.clear();
  shared_.transit(role_event::become_slave);
  // From now on this is a slave's database, so a later start as master must begin a new term. A slave that has no data
  // yet stores no role. With an arbiter the role is open until the replica follows a master.
  if (new_meta_.history.has_database() && !shared_.options.has_arbiter) {
    new_meta_.disk = {};
    if (new_meta_.last_role == role::master && new_meta_.previous_terms) {
      // This replica began a term as master. `previous_terms` is kept only while a new term has had no change and no
      // slave. Remove this unused term. Otherwise the master of the earlier term would see a higher term and step down.
      new_meta_.history.terms = *std::move(new_meta_.previous_terms);
    }
    new_meta_.previous_terms.reset();
    new_meta_.abandoned.reset();  // only a master needs the record of the changes that it gave up with --force
    if (new_meta_.last_role) new_meta_.last_role = role::slave;  // a copy stays one until it has followed a master
    new_meta_.appointed = shared_.appointment_as(role::slave);
  }
  stage_ = new_meta_ == shared_.journal.meta() ? stage::done : stage::ready_to_persist;
}

void starter::handle_description(peer_id from, const description& received, instant now) {
  discovery_.handle_description(from, received, now);
}

void starter::handle_discovery_complete(std::uint64_t round) noexcept { discovery_.handle_complete(round); }

bool starter::must_await_candidate(const std::vector<self_description>& others) const {
  if (is_promotion_ || force_ || shared_.journal.meta().last_role != role::master) return false;
  return std::ranges::any_of(others, [this](const self_description& other) {
    return is_starting_master(other) && other.name != shared_.options.name &&
           compare(shared_.history(), other.history).has_same_terms();
  });
}

void starter::handle_tick(instant now) {
  if (now < next_deadline()) return;
  const duration timeout = shared_.options.startup_check_timeout;
  if (stage_ == stage::awaiting_candidate) {
    stage_ = stage::asking_again;
    return discovery_.begin(shared_, now, timeout);
  }
  discovery_.cancel();
  const auto others = discovery_.descriptions();
  if (stage_ == stage::asking && must_await_candidate(others)) {
    stage_ = stage::awaiting_candidate;
    candidate_decides_at_ = now + timeout;
    return;
  }
  report_silent_replicas(others);
  decide_start_as_master(others);
}

instant starter::next_deadline() const noexcept {
  return stage_ == stage::awaiting_candidate ? candidate_decides_at_ : discovery_.deadline();
}

void starter::report_silent_replicas(const std::vector<self_description>& others) {
  auto& silent_names = shared_.unasked;
  silent_names.clear();
  // Report the known replicas that have not answered. A restarting master skips the entry with its own name. A newly
  // promoted slave does not: it may have taken the old master's name, and then the entry stands for the old master.
  const bool was_master = shared_.journal.meta().last_role == role::master;
  for (const auto& replica : shared_.journal.meta().known_replicas) {
    if ((replica.name != shared_.options.name || !was_master) &&
        std::ranges::find(others, replica.name, &self_description::name) == others.end()) {
      silent_names.push_back(replica.name);
    }
  }
  if (!silent_names.empty()) {
    shared_.report(event_kind::startup_unanswered, shared_.options.name,
                   fmt::format("these known replicas do not answer, and one of them may have newer data: '{}'",
                               fmt::join(silent_names, "', '")));
  }
}

result<void> starter::check_rejections(start_kind kind, const std::vector<self_description>& others) const {
  if (stage_ != stage::asking || kind == start_kind::restart || force_ || shared_.options.read_only) {
    return {};
  }
  return kind == start_kind::fresh ? shared_.contacts.check_locators()
                                   : shared_.contacts.check_replicas(shared_.journal.meta().known_replicas, others);
}

void starter::decide_start_as_master(const std::vector<self_description>& others) {
  new_meta_ = shared_.journal.meta();
  const self_description self = shared_.describe_self();
  options start = shared_.options;
  start.force = force_;
  const start_verdict verdict = check_start(self, shared_.journal.meta(), others, start);
  if (verdict.refused) {
    if (may_yield_to(*verdict.conflicting_replica)) {
      return yield(is_promotion_ ? verdict.cause_for_promotion(force_) : verdict.cause());
    }
    if (may_await_successor(*verdict.conflicting_replica)) {
      shared_.transit(role_event::step_down);
      discovery_ = {};
      shared_.trouble = *verdict.refused + shared_.location_suffix(*verdict.conflicting_replica);
      shared_.report(event_kind::stepped_down, verdict.conflicting_replica->name, shared_.trouble);
      stage_ = stage::done;
      return;
    }
    refuse(
        *verdict.refused + shared_.location_suffix(*verdict.conflicting_replica) +
        (shared_.options.read_only
             ? ". To look at this replica's data anyway, start it with --readonly and --force, which discards no data"
             : ""));
    return;
  }
  if (const auto accepted = check_rejections(verdict.kind, others); !accepted) {
    const auto& reason = accepted.error().message;
    return is_promotion_ || shared_.configured_role() == role::slave ? yield(reason) : refuse(reason);
  }
  if (verdict.overridden) {
    shared_.report(event_kind::start_forced, shared_.options.name,
                   fmt::format("--force overrides this objection to the start: {}",
                               *verdict.overridden + shared_.location_suffix(*verdict.conflicting_replica)));
  }
  if (shared_.options.read_only && verdict.kind != start_kind::fresh) {
    // A read-only start does not change the role of the database. If a new term is needed, the next start without
    // --readonly begins it. `storing_role` is the last phase of every start, even if there is nothing to store.
    shared_.transit(role_event::become_master);
    stage_ = stage::done;
    return;
  }
  if (verdict.kind == start_kind::fresh) {
    new_meta_.history = {};
    new_meta_.history.database = uuid::random(shared_.random);
  }
  if (verdict.new_term_number) {
    if (!new_meta_.previous_terms && verdict.kind != start_kind::fresh) {
      new_meta_.previous_terms = new_meta_.history.terms;
    }
    const bool is_takeover = is_promotion_ && shared_.options.has_arbiter;
    const bool is_copy = verdict.kind == start_kind::promotion && !new_meta_.last_role && !is_takeover;
    shared_.has_started_restored = is_copy;
    auto origin = is_copy ? term_origin::copy : term_origin::promotion;
    if (force_ || verdict.kind == start_kind::fresh) origin = term_origin::decision;
    const term new_term = term::begun_by(origin, *verdict.new_term_number, shared_.random);
    new_meta_.history.terms.begin(new_term, next(new_meta_.history.last));
    new_meta_.abandoned = verdict.abandoned;
    const char* restart_cause = force_ ? "the start was forced" : "its successor is a slave again";
    const char* cause = verdict.kind == start_kind::fresh     ? "the database is new"
                        : verdict.kind == start_kind::restart ? restart_cause
                        : is_promotion_                       ? "this replica was promoted"
                        : new_meta_.last_role                 ? "a slave's database was started as master"
                                                              : "a restored database was started as master";
    term_begun_message_ = fmt::format("term {} begins after change {}: {}", new_term, new_meta_.history.last, cause);
  }
  store_role_of_master();
}

void starter::store_role_of_master() {
  new_meta_.last_role = role::master;
  new_meta_.disk = shared_.disk;
  new_meta_.appointed = shared_.appointment_as(role::master);
  shared_.transit(role_event::become_master);
  stage_ = new_meta_ == shared_.journal.meta() ? stage::done : stage::ready_to_persist;
}

void starter::begin_steps() {
  if (stage_ == stage::ready_to_persist && shared_.current_step_owner == step_owner::none) {
    stage_ = stage::persisting;
    shared_.begin_step(step_owner::starter, shared_.journal.begin_meta(new_meta_));
  }
}

void starter::handle_committed(const result<void>& outcome) {
  if (!outcome && outcome.error().code == errc::io_error) return;  // the replica halts
  if (!outcome && shared_.role() == role::slave) {
    // The slave can still serve its data. The role is stored later: `follower` writes it, together with the master's
    // term, before it follows a master.
    shared_.report(
        event_kind::storage_refused, shared_.options.name,
        fmt::format("the slave role cannot be stored, but the start continues: {}", outcome.error().message));
    stage_ = stage::done;
    return;
  }
  if (!outcome) {
    const auto text = fmt::format("the replica cannot store its role: {}", outcome.error().message);
    return is_promotion_ ? yield(text) : refuse(text);
  }
  stage_ = stage::done;
  if (term_begun_message_.empty()) return;
  shared_.report(shared_.options.has_arbiter ? event_kind::took_over : event_kind::term_begun, shared_.options.name,
                 term_begun_message_);
}

void starter::refuse(const std::string& text) {
  stage_ = stage::refused;
  shared_.transit(role_event::refuse_start);
  shared_.trouble = text;
  shared_.report(event_kind::start_refused, shared_.options.name, text);
}

}  // namespace muster::replication
