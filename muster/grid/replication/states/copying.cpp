#include "muster/grid/replication/states/copying.hpp"

#include <utility>

#include "muster/grid/replication/recovery/rejoin_runner.hpp"

namespace muster::grid::replication {

void copying::enter(instant now) {
  if (entry_.reason == purpose::initdb) {
    copy_.emplace(shared_, *shared_.options.initdb_from_replica, now);
  } else if (entry_.reason == purpose::resync) {
    copy_.emplace(shared_, entry_.source, now);
  } else if (shared_.history().has_database()) {
    shared_.effects.saves_database = shared_.is_saving_file = true;
  } else {
    begin_rejoin_copy(/*backup_note=*/"", now);
  }
}

bool copying::is_cancelled() const {
  return entry_.reason == purpose::rejoin && shared_.operation.get<operations::rejoin>() == nullptr;
}

void copying::handle_file_saved(const result<std::string>& path, instant now) {
  if (copy_) return copy_->handle_tail_saved(path, now);
  if (is_cancelled()) return leave(to::starting{});
  if (path) return begin_rejoin_copy("; its previous database is saved in " + *path, now);
  shared_.operation.finish(fail(
      path.error().code,
      "'{}' cannot back up its data, so the rejoin is cancelled: {}; the replica keeps its data, and is now a slave",
      shared_.options.name, path.error().message));
  leave(to::starting{});
}

void copying::begin_rejoin_copy(const std::string& backup_note, instant now) {
  const auto& name = shared_.options.name;
  shared_.report(event_kind::became_slave, name,
                 fmt::format("'{}' copies the database of '{}', because an operator has asked it to rejoin{}", name,
                             entry_.source.replica.name, backup_note));
  copy_.emplace(shared_, entry_.source, now);
}

void copying::advance(instant now) {
  arbiter_.forget_history();  // the histories that other replicas reported before the copy no longer apply
  if (shared_.is_writing()) return;
  is_cancelled() ? copy_->cancel() : copy_->advance(now);
  if (!copy_->outcome()) return;
  const result<void>& outcome = *copy_->outcome();
  if (entry_.reason == purpose::rejoin) return finish_rejoin(outcome, now);
  if (entry_.reason == purpose::resync) return finish_resync(outcome, now);
  if (outcome) return leave(to::starting::in(role(), shared_.options));
  leave(to::halted{role(), phase::start_refused, conditions::start_refused{outcome.error().message}});
}

void copying::finish_rejoin(const result<void>& outcome, instant now) {
  if (shared_.history().database != former_database_) adopt_replicas_of_source(now);
  // Take a new disk id, because the arbiter's record lists the old id for the old data (rule 5 in takeover.md).
  if (outcome && shared_.options.has_arbiter) shared_.disk = uuid::random(shared_.random);
  leave(to::starting{});
  if (is_cancelled()) return;
  if (!outcome) return shared_.operation.finish(outcome);
  auto& progress = *shared_.operation.get<operations::rejoin>();
  progress.reached = operations::rejoin::stage::catching_up;
  progress.stage_ends_at = now + rejoin_stage_timeout;
}

void copying::finish_resync(const result<void>& outcome, instant now) {
  const auto& name = shared_.options.name;
  const auto& source = entry_.source.replica.name;
  if (!outcome) {
    shared_.report(event_kind::apply_failed, source,
                   fmt::format("'{}' could not copy the data of '{}', and keeps its empty database for now: {}", name,
                               source, outcome.error().message));
    return leave(to::starting::in(entry_.former_role, shared_.options));
  }
  // A corrupt database was replaced, so start in the role that was stored along with the new data.
  if (former_database_.is_none()) {
    return leave(to::starting::in(shared_.journal.meta().last_role.value_or(role::slave), shared_.options));
  }
  shared_.memory.abandoned_database = former_database_;
  adopt_replicas_of_source(now);
  shared_.report(event_kind::became_slave, name,
                 fmt::format("'{}' had an empty database, and belongs to the grid of '{}', so it has copied that "
                             "replica's database and runs as a slave",
                             name, source));
  leave(to::starting{});
}

void copying::adopt_replicas_of_source(instant now) {
  const auto& known = shared_.journal.meta().known_replicas;
  while (!known.empty()) shared_.journal.forget_replica(replica_info{known.back()}, now);
  for (const auto& replica : copy_->replicas()) {
    if (replica.name != shared_.options.name) shared_.journal.remember_replica(replica, now);
  }
}

void copying::handle_message(peer_id from, message& received, instant now) {
  if (!copy_) return role_state::handle_message(from, received, now);
  if (auto* chunk = std::get_if<snapshot_chunk>(&received)) copy_->handle_snapshot_chunk(from, std::move(*chunk), now);
  if (const auto* answer = std::get_if<description>(&received)) copy_->handle_description(from, *answer, now);
  if (const auto* granted = std::get_if<opened>(&received)) copy_->handle_opened(from, *granted, now);
  if (const auto* denied = std::get_if<refused>(&received)) copy_->handle_refused(from, *denied, now);
  if (const auto* ended = std::get_if<closed>(&received)) copy_->handle_closed(from, *ended, now);
}

void copying::handle_peer_gone(peer_id peer, instant now) {
  if (copy_) copy_->handle_peer_gone(peer, now);
}

void copying::handle_search_complete(std::uint64_t round) {
  if (copy_) copy_->handle_search_complete(round);
}

void copying::stop(refusal reason, const error& cause) {
  role_state::stop(reason, cause);
  if (copy_) copy_->stop();
}

}  // namespace muster::grid::replication
