#include "muster/grid/replication/recovery/homecoming.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/replication/recovery/copy_checks.hpp"
#include "muster/grid/replication/startup/history_checks.hpp"

namespace muster::replication {

std::string loss_message(const durable_meta& own, const options& settings) {
  const auto lead = fmt::format("'{}' has set its damaged database aside, and serves again when", settings.name);
  const std::string_view remedy =
      "promote a slave with `muster replicas promote NAME`, or move this database's folder away and restore a backup";
  if (own.last_role == role::master && !settings.has_arbiter) {
    return fmt::format(
        "{} a slave answers that has all its {} changes. If none has, give up the last ones: {}. If the "
        "grid has another master, run {}",
        lead, own.lost->history.last, remedy, rejoin_command(settings.name));
  }
  return fmt::format("{} it has copied a master's. If there is no master, {}", lead, remedy);
}

bool homecoming::is_call_of_former_grid(const describe& received) const {
  const auto& options = own_.shared.options;
  if (!options.keeps_role || options.has_arbiter || options.force || options.read_only) return false;
  const auto& own = own_.shared.history();
  const auto& other = received.from.history;
  return own.has_database() && other.has_database() && other.database != own.database && other.database != given_up_ &&
         std::ranges::count(received.remembered, options.name) != 0 && is_newly_founded(own) &&
         !own_.shared.machine.has_user_data();
}

bool homecoming::is_idle() const { return own_.is_idle() && own_.shared.phase() != phase::stepped_down; }

void homecoming::handle_describe(peer_id from, const describe& received, instant now) {
  if (is_call_of_former_grid(received) && is_idle()) begin_copy({from, received.from}, now);
}

void homecoming::handle_description(peer_id from, const self_description& other, instant now) {
  const auto& shared = own_.shared;
  // With an arbiter, a slave that the record lists takes over.
  if (shared.options.has_arbiter || other.role != role::slave || other.phase != phase::searching) return;
  if (restores_lost_master(shared.journal.meta(), other.history) && is_idle() && !own_.follower->current_master()) {
    begin_copy({from, other}, now);
  }
}

void homecoming::begin_copy(const discovery::answer& source, instant now) {
  auto& shared = own_.shared;
  former_role_ = shared.role();
  own_.leave_role(fmt::format("'{}' returns to the grid of '{}'", shared.options.name, source.replica.name));
  source_ = source.replica.name;
  own_.copier.emplace(shared, source, now);
  left_ = shared.history().database;
}

void homecoming::finish(instant now) {
  const auto outcome = *own_.copier->outcome();
  auto& shared = own_.shared;
  const auto source = *std::exchange(source_, std::nullopt);
  auto next_role = role::slave;
  if (outcome && left_.is_none()) {
    next_role = shared.journal.meta().last_role.value_or(role::slave);
  } else if (outcome) {
    given_up_ = left_;
    own_.adopt_replicas_of_copy(now);
    shared.report(
        event_kind::became_slave, shared.options.name,
        fmt::format("'{}' had an empty database, and '{}' remembers or lists it, so it has copied that replica's "
                    "database and runs as a slave",
                    shared.options.name, source));
  } else {
    next_role = former_role_;
    shared.report(
        event_kind::apply_failed, source,
        fmt::format("'{}' keeps its empty database for now: {}", shared.options.name, outcome.error().message));
  }
  own_.copier.reset();
  own_.starter.start_as(next_role, now);
}

}  // namespace muster::replication
