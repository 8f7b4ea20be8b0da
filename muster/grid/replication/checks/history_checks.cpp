#include "muster/grid/replication/checks/history_checks.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "muster/grid/replication/checks/copy_checks.hpp"

namespace muster::grid::replication {

namespace {

/// Whether the replica is a master that is starting, accepts changes, or has stepped down after meeting another master.
bool is_live_master(const self_description& replica) {
  return replica.role == role::master && replica.phase != phase::start_refused && replica.phase != phase::failed &&
         replica.phase != phase::copying && replica.phase != phase::read_only;
}

/// Why a replica must not be the master, and what the operator can do about it.
struct conflict_message {
  std::string cause;
  std::string advice;

  [[nodiscard]] std::string text() const { return cause + ". " + advice; }
};

conflict_message split_brain_message(const self_description& left, const self_description& right) {
  return {fmt::format("'{}' has term {} and '{}' has term {}: two replicas were promoted to master independently",
                      left.name, left.history.terms.current(), right.name, right.history.terms.current()),
          "Decide which master to keep, and stop the other. Restart the one to keep with --force, which begins a term "
          "above both, and then the other as a slave (its unacknowledged changes are saved to a file)"};
}

conflict_message running_master_message(const self_description& master) {
  return {fmt::format("'{}' is running as the master of term {}", master.name, master.history.terms.current()),
          "Stop it first"};
}

conflict_message already_running_message(std::string_view name) {
  return {fmt::format("'{}' is already running, and --force does not stop it", name),
          "Stop it first, or start this one as a slave with an IceGrid.Registry.ReplicaName of its own"};
}

std::string missing_changes_advice(const self_description& other) {
  return fmt::format("Start '{}' as the master, or this one with --force, which discards the missing changes",
                     other.name);
}

/// Whether `other` runs on a copy of the database, and will step down or follow once `self` serves.
bool gives_way(const self_description& other, const self_description& self, const durable_meta& meta) {
  const auto found = lineage::compare(self.history, other.history);
  if (is_stray_copy(other, self)) {
    // In a grid without slaves, assume that a serving copy of the database with newer changes is the real master, moved
    // to another machine. An assumption is needed because no second replica could confirm the move.
    const bool has_moved = meta.known_replicas.empty() && is_serving_master(other) && self.history.last == found.fork &&
                           other.history.last > found.fork;
    return !has_moved;
  }
  const bool is_twin = other.role == role::master && found.has_same_terms();
  const bool may_go_first = found.relation == lineage::relation::behind ||
                            (meta.last_role == role::master && other.phase == phase::stepped_down);
  return is_twin && may_go_first && outranks_twin(self, other);
}

conflict_message copy_message(const self_description& original) {
  return {fmt::format("this replica runs on a restored or copied database, and '{}' is the master of the original",
                      original.name),
          fmt::format("To join '{0}', start this replica once with --initdb-from-replica {0}, which saves this "
                      "replica's own changes to a file. To discard the later changes of '{0}' instead, stop '{0}' and "
                      "restart this replica with --force",
                      original.name)};
}

/// The message for a master that has been replaced. It first names the remedy that loses no data.
conflict_message successor_message(const self_description& self, const self_description& other) {
  const auto remedy =
      other.role == role::master
          ? std::string{"To keep all data, restart it as a slave, with an IceGrid.Registry.ReplicaName of its own"}
          : fmt::format(
                "To keep all data, bring that master back, or start this replica once with --initdb-from-replica {}",
                other.name);
  return {fmt::format("{} '{}' has term {}, but this replica has only term {}: another master has taken over",
                      to_string(other.role), other.name, other.history.terms.current(), self.history.terms.current()),
          fmt::format("This replica accepts no changes. {}. A start with --force would give up all that the grid has "
                      "changed since change {}, and stop the programs deployed since",
                      remedy, lineage::fork_point(self.history, other.history))};
}

/// The message for a slave and a master with unrelated databases. It never suggests replacing data with an empty
/// database.
std::string other_database_message(const self_description& slave, const self_description& master) {
  const auto may_replace = [](const history& source, const history& target) {
    return !is_newly_bootstrapped(source) || source.last >= target.last;
  };
  auto out = fmt::format(
      "slave '{}' has database {} and master '{}' has database {}: neither is a copy of the other. Correct the slave's "
      "Ice.Default.Locator",
      slave.name, slave.history.database, master.name, master.history.database);
  if (may_replace(master.history, slave.history)) {
    out += fmt::format(", or run {} to replace its data", rejoin_command(slave.name));
  }
  if (may_replace(slave.history, master.history)) {
    out += fmt::format(
        ". If master '{}' has lost its data, start the master once with --initdb-from-replica {} instead, and with an "
        "Ice.Default.Locator that names that slave",
        master.name, slave.name);
  }
  return out;
}

/// Why `self` must not start as master while `other` runs; empty if it may.
std::optional<conflict_message> reason_not_to_start(const self_description& self, const durable_meta& meta,
                                                    const self_description& other) {
  if (!self.history.has_database()) {
    if (!other.history.has_database() && !is_live_master(other)) return std::nullopt;
    return conflict_message{
        fmt::format("this replica has no database, but {} '{}' has {}", to_string(other.role), other.name,
                    other.history.has_database() ? fmt::format("one with {} changes", other.history.last)
                                                 : std::string{"created one"}),
        fmt::format("To copy its data, start once with --initdb-from-replica {}. To begin an empty database instead, "
                    "start with --force",
                    other.name)};
  }

  if (!other.history.has_database() || gives_way(other, self, meta)) return std::nullopt;
  if (is_serving_master(other) && is_stray_copy(self, other)) return copy_message(other);

  const auto found = lineage::compare(self.history, other.history);
  const term other_term = other.history.terms.current();
  switch (found.relation) {
    case lineage::relation::other_database:
      // A slave with another database will be refused later. It must not prevent this start.
      if (!is_live_master(other)) return std::nullopt;
      return conflict_message{
          fmt::format("'{}' is a master with the same locator, but of database {}; this replica has database {}",
                      other.name, other.history.database, self.history.database),
          "Correct Ice.Default.Locator or IceGrid.InstanceName of one of them, or start with --force"};
    case lineage::relation::successor: return successor_message(self, other);
    case lineage::relation::rival:
      if (is_live_master(other)) return split_brain_message(self, other);
      break;
    case lineage::relation::same:
    case lineage::relation::behind:
    case lineage::relation::ahead:
      if (is_live_master(other)) return running_master_message(other);
      break;
    case lineage::relation::predecessor: break;
  }
  const bool other_has_lower_term = found.relation == lineage::relation::predecessor;
  // If `other` has a lower term, this replica or its master has replaced the master of that term. That failover is
  // *final* (cannot be undone) in two cases:
  // - the new term has had a change or a slave, which clears `previous_terms`;
  // - the former master can become a slave automatically, and so may be doing that right now.
  const bool may_be_followed = other.name != self.name && found.copy != lineage::copy_side::own;
  const bool is_failover_final = other_has_lower_term && (!meta.previous_terms || may_be_followed);
  if (other_has_lower_term && !is_failover_final && is_serving_master(other)) return running_master_message(other);
  if (other_has_lower_term && meta.last_role == role::master && meta.abandoned &&
      other_term.number <= meta.abandoned->term && other.history.last <= meta.abandoned->last) {
    return std::nullopt;  // An earlier start with --force has given up the changes of `other`.
  }
  const serial fork = found.fork;
  // Decide which changes of `other` must not be lost. Normally these are all changes whose callers may have been told
  // of success (`acknowledged`). After a failover that cannot be undone, they are only the changes that reached a
  // second replica (`replicated`).
  const serial must_keep_up_to = is_failover_final ? other.history.replicated : other.history.acknowledged;
  if (must_keep_up_to > fork) {
    return conflict_message{
        fmt::format("{} '{}' holds acknowledged changes up to {}; this replica has them only up to {}",
                    to_string(other.role), other.name, must_keep_up_to, fork),
        missing_changes_advice(other)};
  }
  if (!is_failover_final && fork == self.history.last && other.history.last > fork) {
    return conflict_message{
        fmt::format(
            "{} '{}' holds changes up to {}, some of which may be acknowledged; this replica has them only up to {}",
            to_string(other.role), other.name, other.history.last, fork),
        missing_changes_advice(other)};
  }
  return std::nullopt;
}

/// Whether `other` is a master that `self` has replaced. Such a master steps down as soon as it meets `self`.
bool is_predecessor(const self_description& other, const self_description& self) {
  return other.role == role::master &&
         lineage::compare(self.history, other.history).relation == lineage::relation::predecessor;
}

}  // namespace

std::string no_common_version_message(const self_description& left, const self_description& right) {
  const bool left_is_older = left.versions.max < right.versions.max;
  return fmt::format(
      "'{}' supports versions {} to {} of the replication protocol and '{}' versions {} to {}, so they have none in "
      "common. Upgrade '{}'",
      left.name, left.versions.min, left.versions.max, right.name, right.versions.min, right.versions.max,
      left_is_older ? left.name : right.name);
}

std::string duplicate_name_message(std::string_view name) {
  return fmt::format(
      "another replica named '{}' is running. Stop it, or give one of the two another IceGrid.Registry.ReplicaName",
      name);
}

follow_verdict check_follow(const self_description& slave, const self_description& master) {
  follow_verdict out;
  if (!slave.history.has_database()) return out;
  const auto found = lineage::compare(slave.history, master.history);
  if (!found.has_same_database()) {
    out.refused = refusal::other_database;
    out.message = other_database_message(slave, master);
    return out;
  }
  const term slave_term = slave.history.terms.current();
  const term master_term = master.history.terms.current();
  // A slave that runs on a restored or cloned database may follow the original database's master, even if the slave's
  // term is higher. This holds only until the copy has replaced the original.
  const bool returns = is_stray_copy(slave, master);
  if (found.relation == lineage::relation::predecessor && !returns) {
    out.refused = refusal::lower_term;
    out.message = fmt::format(
        "master '{0}' has term {1}, but slave '{2}' knows term {3}: another master has taken over. Restart '{0}' as a "
        "slave. To keep '{0}' as the master instead, and lose the changes of the higher term, run {4}",
        master.name, master_term, slave.name, slave_term, rejoin_command(slave.name));
    return out;
  }
  if (found.relation == lineage::relation::rival && !returns) {
    out.refused = refusal::split_brain;
    out.message = fmt::format(
        "master '{}' has term {} and slave '{}' knows term {}: two replicas were promoted to master independently. To "
        "keep the master's changes, run {} (the changes that it drops are saved "
        "to a file), or restart '{}' with --force, which begins a term above both. To keep the other changes, start a "
        "replica that has them with --force",
        master.name, master_term, slave.name, slave_term, rejoin_command(slave.name), master.name);
    return out;
  }
  out.fork = found.fork;
  out.has_tail = slave.history.last > out.fork;
  // The slave may drop changes that no other replica ever had: the operator accepted their loss by promoting another
  // replica. But it must not drop changes that were replicated. If no operator has chosen the master's history, the
  // slave must drop no change at all, because it cannot know which of its latest changes were acknowledged.
  const bool is_unchosen = found.copy == lineage::copy_side::other || found.has_same_terms();
  const serial kept = is_unchosen ? slave.history.last : slave.history.replicated;
  if (kept > out.fork) {
    out.refused = refusal::lost_acknowledged;
    out.message = fmt::format(
        "the histories of slave '{}' and master '{}' diverge after change {}, but changes up to {} were acknowledged "
        "and '{}' does not have them. To keep them, start '{}' as the master. To discard them, run {}",
        slave.name, master.name, out.fork, kept, master.name, slave.name, rejoin_command(slave.name));
  }
  return out;
}

start_verdict check_start(const self_description& self, const durable_meta& meta,
                          const std::vector<self_description>& others, const options& options) {
  start_verdict out;
  if (self.history.has_database()) {
    out.kind = meta.last_role == role::master ? start_kind::restart : start_kind::promotion;
  }
  std::uint64_t highest_term = self.history.terms.current().number;
  serial highest_serial_of_others{0};
  const bool is_vacant = is_role_vacant(self, meta, others, options);
  // Only the first conflict is reported. Check serving masters first, because a message that names a master helps the
  // operator more than one that names its slave.
  std::vector<const self_description*> masters_first;
  for (const auto& other : others) {
    masters_first.insert(is_serving_master(other) ? masters_first.begin() : masters_first.end(), &other);
  }
  // Check a starting successor before its slaves. An old master becomes a slave if the conflict is with the successor,
  // but refuses to start if it is with one of the successor's slaves.
  std::stable_partition(masters_first.begin(), masters_first.end(), [&](const self_description* other) {
    return is_serving_master(*other) ||
           (is_starting_master(*other) && lineage::compare(self.history, other->history).is_successor());
  });
  const auto refuse = [&out](const conflict_message& reason, const self_description& other) {
    out.refused = reason.text();
    out.cause = reason.cause;
    out.conflicting_replica = &other;
    return out;
  };
  for (const auto* const next_other : masters_first) {
    const self_description& other = *next_other;
    const bool is_forced_read_only = options.read_only && options.force;
    // Another grid that has taken a configured address must not cost an established grid its master.
    const bool is_other_grid =
        self.history.has_database() && other.history.has_database() && other.history.database != self.history.database;
    if (is_other_grid && options.keeps_role && has_been_replicated(meta)) continue;
    auto reason = is_vacant ? std::nullopt : reason_not_to_start(self, meta, other);
    const bool other_will_step_down = !reason && (is_predecessor(other, self) || gives_way(other, self, meta));
    if (other.name == self.name && !is_forced_read_only && !other_will_step_down) {
      // A successor that was configured as the master is named "Master" too, so this branch also runs when an old
      // master restarts and meets it. In that case `reason` explains the conflict better than "already running". But
      // `reason` may recommend --force, so it is not used if --force is already set.
      if (options.force || !reason) reason = already_running_message(self.name);
      return refuse(*reason, other);
    }
    if (!self.history.has_database() || other.history.database == self.history.database) {
      highest_term = std::max(highest_term, other.history.terms.current().number);
      highest_serial_of_others = std::max(highest_serial_of_others, other.history.last);
    }
    if (!reason) continue;
    if (!options.force) return refuse(*reason, other);
    if (!out.overridden) {
      out.overridden = reason->text();
      out.conflicting_replica = &other;
    }
  }
  if (out.kind == start_kind::fresh) {
    out.new_term_number = 1;
  } else if (out.kind == start_kind::promotion || options.force ||
             (is_vacant && highest_term > self.history.terms.current().number)) {
    out.new_term_number = highest_term + 1;
    if (options.force) out.abandoned = abandoned_history{.term = highest_term, .last = highest_serial_of_others};
  }
  return out;
}

std::optional<std::string> reason_to_step_down(const self_description& self, const self_description& other) {
  if (other.incarnation == self.incarnation) return std::nullopt;
  const auto found = lineage::compare(self.history, other.history);
  if (is_starting_master(other) || other.phase == phase::read_only) return std::nullopt;
  // A master on a restored or cloned database steps down for the master of the original, unless the copy has already
  // replaced the original.
  if (is_serving_master(other) && is_stray_copy(self, other)) return copy_message(other).text();
  if (found.copy == lineage::copy_side::other && (!has_succeeded(other, self) || self.evidence.has_active_slaves)) {
    return std::nullopt;
  }
  const term other_term = other.history.terms.current();
  const bool is_started_master =
      other.role == role::master && (other.phase == phase::serving || other.phase == phase::stepped_down);
  switch (found.relation) {
    case lineage::relation::other_database:
    case lineage::relation::predecessor: return std::nullopt;
    case lineage::relation::successor: return successor_message(self, other).text();
    case lineage::relation::rival:
      return is_started_master ? std::optional{split_brain_message(self, other).text()} : std::nullopt;
    case lineage::relation::ahead:
      if (other.role != role::slave) break;
      return fmt::format(
          "slave '{0}' has changes up to {1}, but this master only up to {2}: the master's disk was rolled back to an "
          "older state. Promote '{0}', or restart this replica with --force, which discards the missing changes",
          other.name, other.history.last, self.history.last);
    case lineage::relation::same:
    case lineage::relation::behind: break;
  }
  if (!is_started_master || outranks_twin(self, other)) return std::nullopt;
  return fmt::format(
      "'{}' is also master of term {}: the same database was started twice. This one accepts no more changes, so stop "
      "it. To keep this replica instead, stop the other master and restart this one with --force, which discards the "
      "other's changes",
      other.name, other_term);
}

bool may_become_slave(const self_description& self, const self_description& other, role configured) {
  if (other.name == self.name) return false;
  const bool is_successor = lineage::compare(self.history, other.history).is_successor();
  if (configured == role::master) return is_successor && is_serving_master(other);
  return is_successor || (is_serving_master(other) && !check_follow(self, other).refused);
}

bool is_role_vacant(const self_description& self, const durable_meta& meta, const std::vector<self_description>& others,
                    const options& options) {
  const auto has_answered = [&](const replica_info& known) {
    return known.name == self.name || std::ranges::count(others, known.name, &self_description::name) != 0;
  };
  const auto loses_nothing = [&](const self_description& other) {
    const auto found = lineage::compare(self.history, other.history);
    const bool has_no_master = other.phase == phase::searching || other.phase == phase::refused;
    return has_no_master && other.name != self.name && found.has_same_database() &&
           found.copy == lineage::copy_side::neither && other.history.last == found.fork && !found.overrules;
  };
  return self.name == options.master_name && !options.keeps_role && meta.last_role == role::master && !others.empty() &&
         std::ranges::all_of(meta.known_replicas, has_answered) && std::ranges::all_of(others, loses_nothing);
}

}  // namespace muster::grid::replication
