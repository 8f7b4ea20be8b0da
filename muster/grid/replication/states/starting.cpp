#include "muster/grid/replication/states/starting.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "muster/grid/lineage/comparison.hpp"

namespace muster::grid::replication {

void starting::enter(instant now) {
  if (entry_.as == cause::slave) return start_as_slave();
  if (entry_.claim) return take_over(entry_.claim->claim);
  if (entry_.as == cause::designation || entry_.as == cause::vacancy) return decide_start_as_master(entry_.others, now);
  stage_ = stage::asking;
  search_.begin(shared_, now, shared_.options.startup_check_timeout);
}

void starting::take_over(const claim& won) {
  history& own = new_meta_.history;
  own.database = won.record.database;
  if (own.terms.current() != won.record.term) own.terms.begin(won.record.term, lineage::next(own.last));
  new_meta_.previous_terms.reset();
  new_meta_.abandoned.reset();
  new_term_report_ =
      fmt::format("'{}' takes over in term {}: {}", shared_.options.name, won.record.term.number, won.reason);
  store_role_of_master();
}

bool starting::may_yield_to(const self_description& other) const {
  const auto& options = shared_.options;
  // A promoted master becomes a slave instead of refusing to start. Otherwise it would stay down forever, because there
  // is no setting that the operator could correct.
  if (is_promotion() || shared_.configured_role() == role::slave) return true;
  const auto found = lineage::compare(shared_.history(), other.history);
  if (options.name != options.master_name || options.read_only || other.name == options.name) return false;
  if (is_serving_master(other)) {
    return found.has_same_database() && (options.initdb_from_replica || found.relation == lineage::relation::successor);
  }
  return is_starting_master(other) && found.is_successor();
}

bool starting::may_await_successor(const self_description& other) const {
  const auto& options = shared_.options;
  return options.name == options.master_name && !options.read_only && other.role == role::slave &&
         other.name != options.name && shared_.journal.meta().last_role == role::master &&
         !shared_.memory.unasked.empty() && lineage::compare(shared_.history(), other.history).is_successor();
}

void starting::start_as_slave() {
  // From now on this is a slave's database, so a later start as master must begin a new term. A slave that has no data
  // yet stores no role. With an arbiter the role is undecided until the replica follows a master.
  if (new_meta_.history.has_database() && !shared_.options.has_arbiter) {
    new_meta_.disk = {};
    if (new_meta_.last_role != role::slave && new_meta_.previous_terms) {
      // This replica began a term as master. `previous_terms` is kept only while a new term has had no change and no
      // slave. Remove this unused term. Otherwise the master of the earlier term would see a higher term and step down.
      // If that term was all that marked the database as a copy, mark it again.
      if (new_meta_.history.terms.current().is_begun_by_copy()) new_meta_.last_role.reset();
      new_meta_.history.terms = *std::move(new_meta_.previous_terms);
    }
    new_meta_.previous_terms.reset();
    new_meta_.abandoned.reset();  // only a master needs the record of the changes that it gave up with --force
    // A restored database keeps its empty `last_role`, which marks it as a copy, until it has followed a master.
    if (new_meta_.last_role) new_meta_.last_role = role::slave;
    new_meta_.appointed = shared_.persisted_role_for(role::slave);
  }
  store_role();
}

void starting::handle_message(peer_id from, message& received, instant now) {
  if (const auto* answer = std::get_if<description>(&received)) search_.handle_description(from, *answer, now);
  role_state::handle_message(from, received, now);
}

bool starting::must_await_candidate(const std::vector<self_description>& others) const {
  if (is_promotion() || entry_.force || shared_.journal.meta().last_role != role::master) return false;
  return std::ranges::any_of(others, [this](const self_description& other) {
    return is_starting_master(other) && other.name != shared_.options.name &&
           lineage::compare(shared_.history(), other.history).has_same_terms();
  });
}

void starting::handle_tick(instant now) {
  if (now < next_deadline()) return;
  const duration timeout = shared_.options.startup_check_timeout;
  if (stage_ == stage::awaiting_candidate) {
    stage_ = stage::asking_again;
    return search_.begin(shared_, now, timeout);
  }
  if (shared_.contacts.awaits_lookup(shared_.memory.last_search_round)) return search_.begin(shared_, now, timeout);
  search_.cancel();
  const auto others = search_.descriptions();
  if (stage_ == stage::asking && must_await_candidate(others)) {
    stage_ = stage::awaiting_candidate;
    candidate_decides_at_ = now + timeout;
    return;
  }
  report_silent_replicas(others);
  decide_start_as_master(others, now);
}

instant starting::next_deadline() const {
  return stage_ == stage::awaiting_candidate ? candidate_decides_at_ : search_.deadline();
}

void starting::report_silent_replicas(const std::vector<self_description>& others) {
  auto& silent_names = shared_.memory.unasked;
  silent_names.clear();
  // Report the known replicas that have not answered. A restarting master skips the entry with its own name. A newly
  // promoted slave does not: it may have taken the old master's name, and then the entry stands for the old master.
  const bool was_master = shared_.journal.meta().last_role == role::master;
  for (const auto& replica : shared_.journal.meta().known_replicas) {
    if ((replica.name != shared_.options.name || !was_master) &&
        !std::ranges::contains(others, replica.name, &self_description::name)) {
      silent_names.push_back(replica.name);
    }
  }
  if (!silent_names.empty()) {
    shared_.report(event_kind::startup_unanswered, shared_.options.name,
                   fmt::format("this replica does not wait for the known replicas that do not answer, although they "
                               "may have newer data; check why they are unreachable: '{}'",
                               fmt::join(silent_names, "', '")));
  }
}

result<void> starting::check_rejections(start_kind kind, const std::vector<self_description>& others) const {
  if (stage_ != stage::asking || kind == start_kind::restart || entry_.force || shared_.options.read_only) return {};
  return kind == start_kind::fresh ? shared_.contacts.check_locators()
                                   : shared_.contacts.check_replicas(shared_.journal.meta().known_replicas, others);
}

void starting::decide_start_as_master(const std::vector<self_description>& others, instant now) {
  new_meta_ = shared_.journal.meta();
  const self_description self = shared_.describe_self();
  options start = shared_.options;
  start.force = entry_.force;
  const start_verdict verdict = check_start(self, shared_.journal.meta(), others, start);
  if (verdict.refused) return handle_objection(verdict, now);
  if (const auto accepted = check_rejections(verdict.kind, others); !accepted) {
    const auto& reason = accepted.error().message;
    return is_promotion() || shared_.configured_role() == role::slave ? fall_back_to_slave(reason, now)
                                                                      : refuse(reason);
  }
  if (verdict.overridden) {
    shared_.report(event_kind::start_forced, shared_.options.name,
                   fmt::format("--force overrides this objection to the start: {}",
                               *verdict.overridden + shared_.location_suffix(*verdict.conflicting_replica)));
  }
  if (shared_.options.read_only && verdict.kind != start_kind::fresh) {
    // A read-only start does not store a new role in the database. If a new term is needed, the next start without
    // --readonly begins it.
    return finish();
  }
  if (verdict.kind == start_kind::fresh) {
    new_meta_.history = {};
    new_meta_.history.database = uuid::random(shared_.random);
  }
  if (verdict.new_term_number) begin_term(verdict);
  store_role_of_master();
}

void starting::begin_term(const start_verdict& verdict) {
  if (!new_meta_.previous_terms && verdict.kind != start_kind::fresh) {
    new_meta_.previous_terms = new_meta_.history.terms;
  }
  const bool is_copy = verdict.kind == start_kind::promotion && !new_meta_.last_role;
  shared_.memory.has_started_restored = is_copy;
  auto origin = is_copy ? lineage::term_origin::copy : lineage::term_origin::promotion;
  if (entry_.force || verdict.kind == start_kind::fresh) origin = lineage::term_origin::decision;
  const term new_term = term::begun_by(origin, *verdict.new_term_number, shared_.random);
  new_meta_.history.terms.begin(new_term, lineage::next(new_meta_.history.last));
  new_meta_.abandoned = verdict.abandoned;
  const char* restart_cause =
      entry_.force ? "the start was forced" : "this master resumes, because its successor is a slave again";
  const char* reason = verdict.kind == start_kind::fresh     ? "the database is new"
                       : verdict.kind == start_kind::restart ? restart_cause
                       : is_promotion()                      ? "this replica was promoted"
                       : new_meta_.last_role                 ? "a slave's database was started as master"
                                                             : "a restored database was started as master";
  new_term_report_ = fmt::format("term {} begins after change {}: {}", new_term, new_meta_.history.last, reason);
}

void starting::handle_objection(const start_verdict& verdict, instant now) {
  const self_description& other = *verdict.conflicting_replica;
  if (may_yield_to(other)) {
    return fall_back_to_slave(is_promotion() ? verdict.cause_for_promotion(entry_.force) : verdict.cause, now);
  }
  const std::string reason = *verdict.refused + shared_.location_suffix(other);
  if (may_await_successor(other)) {
    shared_.report(event_kind::stepped_down, other.name, reason);
    return leave(to::deposed{{.reason = reason, .has_successor = true}});
  }
  if (!shared_.options.read_only) return refuse(reason);
  refuse(reason +
         ". To look at this replica's data anyway, start it with --readonly and --force, which discards no data");
}

void starting::store_role_of_master() {
  new_meta_.last_role = role::master;
  new_meta_.disk = shared_.disk;
  new_meta_.appointed = shared_.persisted_role_for(role::master);
  store_role();
}

// A master stores its term before it serves. Otherwise it could give a slave that term, crash, and restart without it.
// The slave would then reject it as the master of a lower term.
void starting::store_role() {
  stage_ = stage::storing;
  if (new_meta_ == shared_.journal.meta()) return finish();
  shared_.begin_write(write_purpose::role, shared_.journal.begin_meta(new_meta_));
}

void starting::handle_committed(write_purpose /*purpose*/, const result<void>& outcome, instant now) {
  const auto& name = shared_.options.name;
  if (!outcome && outcome.error().code == errc::io_error) return;  // the caller halts the replica
  if (!outcome && role() == role::master) {
    const auto text = fmt::format("the replica cannot store its role: {}", outcome.error().message);
    return is_promotion() ? fall_back_to_slave(text, now) : refuse(text);
  }
  if (!outcome) {
    // Continue the start although the role was not stored, because the slave can still serve its data. It stores the
    // role later, before it follows a master.
    shared_.report(
        event_kind::storage_refused, name,
        fmt::format("the slave role cannot be stored, but the start continues: {}", outcome.error().message));
  } else if (new_term_report_) {
    shared_.report(entry_.claim ? event_kind::took_over : event_kind::term_begun, name, *new_term_report_);
  }
  finish();
}

void starting::finish() {
  if (role() == role::slave) return leave(to::following{entry_.election_backoff_end});
  std::vector<peer_id> predecessors;
  for (const auto& [peer, other] : search_.answers()) {
    const bool is_predecessor =
        lineage::compare(shared_.history(), other.history).relation == lineage::relation::predecessor;
    if (other.role == role::master && is_predecessor) predecessors.push_back(peer);
  }
  leave(to::leading{entry_.claim, std::move(predecessors)});
}

void starting::fall_back_to_slave(const std::string& objection, instant now) {
  const auto& name = shared_.options.name;
  shared_.report(event_kind::became_slave, name,
                 fmt::format("'{}' runs as a slave, because it cannot be the master: {}", name, objection));
  if (is_promotion()) {
    const bool is_bootstrap = shared_.operation.get<operations::bootstrap>() != nullptr;
    shared_.operation.finish(fail(errc::conflict, "'{}' {}: {}", name,
                                  is_bootstrap ? "has not created a grid" : "stays a slave", objection));
  }
  // Stay out of elections for a while, because the cause may be a full disk. If this replica kept claiming the
  // arbiter's record, the record would never expire, and no other slave could take over.
  leave(to::starting{.election_backoff_end = now + 2 * shared_.options.failover_timeout});
}

void starting::refuse(const std::string& reason) {
  leave(to::halted{role(), phase::start_refused, conditions::start_refused{reason}});
}

}  // namespace muster::grid::replication
