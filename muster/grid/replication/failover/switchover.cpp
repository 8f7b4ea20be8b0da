#include "muster/grid/replication/failover/switchover.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace muster::grid::replication {

void switchover_runner::advance(instant now) {
  if (shared_.operation.is_free()) leave_full_disk(now);
  if (is_in(stage::requested) && renewal_ != nullptr) {
    // The successor will need the arbiter, so the master does not resign while the arbiter is unreachable.
    running()->reached = stage::confirming;
    renewal_->request_confirmation(now);
  }
  if (is_in(stage::requested)) begin_draining(now);
  if (is_in(stage::draining)) resign_if_drained();
}

void switchover_runner::leave_full_disk(instant now) {
  const auto& refusal = shared_.storage_refusal;
  if (!refusal || refusal->at <= shared_.memory.ignores_full_disk_until || arbiter_.is_unreachable()) return;
  const auto successor = slave_with_room();
  if (!successor) return;
  shared_.report(
      event_kind::storage_refused, shared_.options.name,
      fmt::format("{}; it therefore hands the master role over to '{}'", shared_.text_of(*refusal), *successor));
  shared_.memory.ignores_full_disk_until = now + shared_.options.failover_timeout;
  shared_.operation.begin(operations::switchover{.successor = *successor, .is_for_full_disk = true});
}

std::optional<std::string> switchover_runner::slave_with_room() const {
  const auto& record = arbiter_.record();
  if (!record || record->is_paused) return std::nullopt;
  const auto& options = shared_.options;
  // Prefer slaves that others can call, and then those with free space. Among them, go round-robin by name, starting
  // after this master, so that every replica gets its turn if several disks are full.
  std::optional<std::tuple<bool, bool, bool, std::string>> best;
  for (const auto& replica : shared_.replica_set.replicas) {
    if (std::ranges::count(record->slaves, replica.name, &listed_replica::name) == 0) continue;
    const std::tuple rank{shared_.last_choices.contains(replica.name),
                          options.is_short_of_room && options.is_short_of_room(replica.report),
                          replica.name < options.name, replica.name};
    if (replica.name != options.name && (!best || rank < *best)) best = rank;
  }
  return best ? std::optional{std::get<std::string>(*best)} : std::nullopt;
}

void switchover_runner::handle_confirmation(const result<void>& outcome, instant now) {
  if (!is_in(stage::confirming)) return;
  if (!outcome) return shared_.operation.finish(outcome);
  if (std::ranges::count(arbiter_.record()->names(), running()->successor) != 0) return begin_draining(now);
  shared_.operation.finish(fail(errc::conflict,
                                "the arbiter does not list '{}' as in sync, so the switchover is cancelled; check "
                                "Muster.Registry.Arbiter on that replica",
                                running()->successor));
}

void switchover_runner::begin_draining(instant now) {
  shipper_.ping_active(now);  // so that an idle master does not hand over to a slave that has just died
  running()->reached = stage::draining;
  shared_.operation.set_deadline(now + shared_.options.handover_timeout, successor_lags());
}

// The master stores its resignation before it tells its successor. In the other order, it could crash in between, and
// restart as the master beside the successor. This way, a crash in between leaves no master, which a promotion repairs.
void switchover_runner::resign_if_drained() {
  const std::string& successor = running()->successor;
  if (!shipper_.peer_of(successor)) return shared_.operation.finish(fail(successor_lags()));
  const bool is_drained = leader_.unanswered_count() == 0 && shipper_.matched_by_all() == shared_.history().last;
  if (!is_drained || !shipper_.has_answered_ping(successor) || !shared_.is_store_idle()) return;
  auto meta = shared_.journal.meta();
  meta.last_role = role::slave;
  meta.appointed = shared_.persisted_role_for(role::slave);
  meta.abandoned.reset();
  shared_.begin_write(write_purpose::role, shared_.journal.begin_meta(std::move(meta)));
  running()->reached = stage::resigning;
  shared_.operation.set_deadline(instant_never);
}

bool switchover_runner::handle_resignation_stored(const result<void>& outcome, instant now) {
  // With an arbiter every replica starts as a slave, so the switchover may continue if the disk is too full to store
  // the resignation.
  if (!outcome && (renewal_ == nullptr || outcome.error().code != errc::storage_full)) {
    shared_.operation.finish(outcome);
  }
  if (!is_resigning()) return false;
  const auto& options = shared_.options;
  const std::string& successor = running()->successor;
  if (running()->is_for_full_disk) shared_.memory.ignores_full_disk_until = now + options.full_disk_handover_interval;
  const auto text = fmt::format("master '{}' has handed over to '{}'", options.name, successor);
  shipper_.designate(successor, text);
  leader_.stop(refusal::not_master, {errc::not_master, text});
  shared_.report(event_kind::became_slave, options.name, text);
  running()->reached = stage::awaiting_successor;
  shared_.operation.set_deadline(
      now + options.handover_timeout,
      {errc::outcome_unknown, fmt::format("'{}' has resigned, but has not seen '{}' take over; if there is no master "
                                          "now, promote a replica again with `muster replicas promote NAME`",
                                          options.name, successor)});
  return true;
}

error switchover_runner::successor_lags() const {
  return {errc::unavailable, fmt::format("'{}' has not kept up with master '{}', so no role has changed; retry the "
                                         "switchover when that slave has caught up",
                                         running()->successor, shared_.options.name)};
}

std::optional<error> switchover_runner::reason_to_refuse_changes() const {
  if (!is_in(stage::draining) && !is_resigning()) return std::nullopt;
  return error{errc::not_master, fmt::format("master '{}' is handing over to '{}': try again at the new master",
                                             shared_.options.name, running()->successor)};
}

}  // namespace muster::grid::replication
