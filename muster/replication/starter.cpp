#include "muster/replication/starter.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace muster::replication {

void starter::start(instant now) {
  after_ = shared_.journal.meta();
  if (shared_.options.role == role::master) {
    shared_.phase = phase::asking;
    step_ = step::asking;
    round_.begin(shared_, now, shared_.options.startup_check_timeout);
    return;
  }
  shared_.phase = phase::beginning;
  // From now on this is a slave's database, so a later start as master must begin a new term. A slave that has no data
  // yet stores no role.
  if (after_.history.has_copy()) {
    if (after_.last_role == role::master && after_.terms_before) {
      // This replica began a term as master, but no other replica knows that term yet, so remove it. Otherwise the
      // master of the earlier term would see a higher term and step down.
      after_.history.terms = *std::move(after_.terms_before);
    }
    after_.terms_before.reset();
    after_.abandoned.reset();
    after_.last_role = role::slave;
  }
  step_ = after_ == shared_.journal.meta() ? step::done : step::ready_to_persist;
}

void starter::handle_description(peer_id from, const description& received, instant now) {
  round_.handle_description(from, received, now);
}

void starter::handle_discovery_complete(std::uint64_t round) noexcept { round_.handle_complete(round); }

void starter::handle_tick(instant now) {
  if (step_ == step::asking && round_.is_over(now)) {
    round_.cancel();
    decide();
  }
}

instant starter::next_deadline() const noexcept { return step_ == step::asking ? round_.deadline() : instant_never; }

void starter::decide() {
  const auto others = round_.descriptions();
  std::vector<std::string> silent;
  // A promoted slave takes the master's name. A known replica with that name is then the old master, not this one.
  const bool had_this_name = shared_.journal.meta().last_role == role::master;
  for (const auto& known : shared_.journal.meta().known_replicas) {
    if ((known.name != shared_.options.name || !had_this_name) &&
        std::ranges::find(others, known.name, &self_description::name) == others.end()) {
      silent.push_back(fmt::format("'{}'", known.name));
    }
  }
  if (!silent.empty()) {
    shared_.report(event_kind::startup_unanswered, shared_.options.name,
                   fmt::format("these known replicas do not answer, and one of them may have newer data: {}",
                               fmt::join(silent, ", ")));
  }

  const self_description self = shared_.describe_self();
  const start_verdict verdict = check_start(self, shared_.journal.meta(), others, shared_.options);
  if (verdict.refused) {
    refuse(
        *verdict.refused + shared_.location_suffix(*verdict.conflicting_replica) +
        (shared_.options.read_only
             ? ". To look at this replica's data anyway, start it with --readonly and --force, which discards no data"
             : ""));
    return;
  }
  if (verdict.overridden) {
    shared_.report(event_kind::start_forced, shared_.options.name,
                   fmt::format("--force overrides this objection to the start: {}",
                               *verdict.overridden + shared_.location_suffix(*verdict.conflicting_replica)));
  }
  if (shared_.options.read_only && verdict.kind != start_kind::fresh) {
    // A read-only start does not change the role of the database. If a new term is needed, the next start without
    // --readonly begins it.
    shared_.phase = phase::beginning;
    step_ = step::done;
    return;
  }
  if (verdict.kind == start_kind::fresh) {
    after_.history = {};
    after_.history.database = uuid::random(shared_.random);
  }
  if (verdict.new_term_number) {
    if (!after_.terms_before && verdict.kind != start_kind::fresh) after_.terms_before = after_.history.terms;
    const term begun{.number = *verdict.new_term_number, .id = uuid::random(shared_.random)};
    after_.history.terms.begin(begun, next(after_.history.last));
    after_.abandoned = verdict.abandoned;
    const char* cause = verdict.kind == start_kind::fresh     ? "the database is new"
                        : verdict.kind == start_kind::restart ? "the start was forced"
                        : after_.last_role                    ? "a slave's database was started as master"
                                                              : "a restored database was started as master";
    term_begun_sentence_ = fmt::format("term {} begins after change {}: {}", begun, after_.history.last, cause);
  }
  after_.last_role = role::master;
  shared_.phase = phase::beginning;
  step_ = after_ == shared_.journal.meta() ? step::done : step::ready_to_persist;
}

void starter::begin_steps() {
  if (step_ == step::ready_to_persist && shared_.current_step_owner == step_owner::none) {
    step_ = step::persisting;
    shared_.begin_step(step_owner::starter, shared_.journal.begin_meta(after_));
  }
}

void starter::handle_committed(const result<void>& outcome) {
  if (!outcome && shared_.options.role == role::slave && outcome.error().code != errc::io_error) {
    // The slave can still serve its data. The role is stored later: `follower` writes it, together with the master's
    // term, before it follows a master.
    shared_.report(
        event_kind::storage_refused, shared_.options.name,
        fmt::format("the slave role cannot be stored, but the start continues: {}", outcome.error().message));
    step_ = step::done;
    return;
  }
  if (!outcome) {
    refuse(fmt::format("the replica cannot store its role: {}", outcome.error().message));
    return;
  }
  step_ = step::done;
  if (!term_begun_sentence_.empty()) shared_.report(event_kind::term_begun, shared_.options.name, term_begun_sentence_);
}

void starter::refuse(const std::string& sentence) {
  step_ = step::refused;
  shared_.phase = phase::start_refused;
  shared_.trouble = sentence;
  shared_.report(event_kind::start_refused, shared_.options.name, sentence);
}

}  // namespace muster::replication
