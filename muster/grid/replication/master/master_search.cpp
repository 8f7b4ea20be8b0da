#include "muster/grid/replication/master/master_search.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/lineage/comparison.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {

void master_search::begin(instant now) {
  const auto& options = shared_.options;
  // A master that has lost all its slaves may be the one that is partitioned. It searches more often, because every
  // change that it accepts after it was replaced will have to be dropped.
  const bool is_left_alone = slaves_.active_count() == 0 && !shared_.journal.meta().known_replicas.empty();
  const bool is_urgent = !options.has_arbiter && (is_left_alone || shared_.higher_term);
  began_at_ = now;
  due_ = now + shared_.jittered(options.announce_interval);
  if (is_urgent) due_ = std::min(due_, now + options.search_timeout + options.retry_delay_min);
  round_.begin(shared_, now, options.search_timeout);
}

void master_search::hurry(instant now) {
  constexpr duration interval_min = std::chrono::seconds{1};
  due_ = std::min(due_, std::max(now, began_at_ + interval_min));
}

std::optional<step_down> master_search::observe(const self_description& other, instant now) {
  const self_description self = shared_.describe_self();
  const auto reason = reason_to_step_down(self, other);
  if (!reason || self.phase == phase::read_only) {
    if (other.role == role::master && other.phase == phase::serving) report_other_master(other);
    return std::nullopt;
  }
  // Remember the other replica, or the next search or start might not find it.
  if (other.name != self.name) shared_.journal.remember_replica({other.name, other.report}, now);
  if (shared_.options.has_arbiter || may_become_slave(self, other, shared_.configured_role())) {
    return become_slave(fmt::format("replica '{}' has a newer or conflicting history, in term {}", other.name,
                                    other.history.terms.current()));
  }
  return step_down{.reason = *reason + shared_.location_suffix(other),
                   .has_successor = lineage::compare(self.history, other.history).is_successor()};
}

step_down master_search::become_slave(const std::string& evidence) {
  const auto reason = fmt::format("'{}' is not the master any more: {}", shared_.options.name, evidence);
  shared_.report(event_kind::became_slave, shared_.options.name, reason);
  return {.reason = reason, .becomes_slave = true};
}

void master_search::report_other_master(const self_description& other) {
  const history& own = shared_.history();
  const bool has_own_database = other.history.database == own.database;
  if (!other.history.has_database() || (has_own_database && shared_.phase() != phase::read_only)) return;
  if (std::exchange(reported_master_, other.name) == other.name) return;
  shared_.report(
      event_kind::other_master_seen, other.name,
      has_own_database
          ? fmt::format("'{}' is the master of this database, in term {} with {} changes; '{}' was started with "
                        "--readonly, so it serves only its own {} changes and receives no new ones",
                        other.name, other.history.terms.current(), other.history.last, shared_.options.name, own.last)
          : fmt::format("'{}' is a master with the same locator, but of database {}; this master has database {}. "
                        "Correct Ice.Default.Locator or IceGrid.InstanceName of one of them",
                        other.name, other.history.database, own.database));
}

}  // namespace muster::grid::replication
