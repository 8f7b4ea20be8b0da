#include "muster/grid/replication/checks/failover_checks.hpp"

#include <algorithm>
#include <utility>
#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {
namespace {

using claim_verdict = result<std::optional<claim>>;

listed_replica listing_of(const self_description& replica) { return {replica.name, replica.disk}; }

/// Builds a claim: a new record for the arbiter that names this slave as the master. The old master stays listed as in
/// sync until the new one serves, in case the new one fails before that.
claim succeed_holder(const candidacy& slave, std::string reason, prng& random) {
  grid_record next = *slave.record;
  next.mode = renewal_mode::periodic;
  next.slaves.push_back(std::exchange(next.holder, listing_of(slave.self)));
  std::erase_if(next.slaves,
                [&](const listed_replica& other) { return other == next.holder || next.is_bootstrapping; });
  // A copy that only resumes its own role, with no other replica in sync, is still a copy.
  const bool is_lone_copy = next.term.is_begun_by_copy() && next.slaves.empty();
  next.term = term::begun_by(is_lone_copy ? lineage::term_origin::copy : lineage::term_origin::failover,
                             next.term.number + 1, random);
  return {std::move(next), std::move(reason), slave.record->holder};
}

/// Whether another slave that the arbiter lists as in sync has more changes. If so, that slave should take over,
/// because otherwise it would have to drop those changes and fetch a snapshot.
bool is_behind_a_listed_slave(const candidacy& slave) {
  return std::ranges::any_of(*slave.others, [&](const self_description& other) {
    return slave.record->vouches_for(other) && other.history.last > slave.self.history.last;
  });
}

bool would_stop_working_grid(const candidacy& slave) {
  const bool is_master_gone =
      slave.is_expired || slave.has_seen_master_exit || slave.record->holder == listing_of(slave.self);
  return !is_master_gone && (slave.others ? slave.others->size() : 0) < slave.active_slaves_min;
}

claim_verdict check_listed_claim(const candidacy& slave, prng& random) {
  const grid_record& record = *slave.record;
  const auto because = [&](std::string_view what_happened) {
    return succeed_holder(slave, fmt::format("master '{}' {}", record.holder.name, what_happened), random);
  };
  const bool has_followed_holder = record.term == slave.self.history.terms.current();
  const bool has_new_holder = !has_followed_holder && !slave.is_expired && record.holder != listing_of(slave.self);
  if (slave.reason == election_reason::promotion && has_new_holder) {
    // Another replica has just claimed the arbiter's record, so two promotions may overlap. Wait for the search for
    // replicas, and fail if that replica answers.
    if (!slave.others) return std::nullopt;
    if (std::ranges::count(*slave.others, record.holder, listing_of) != 0) {
      return fail(errc::conflict, "'{}' is being promoted; try again when that promotion has finished",
                  record.holder.name);
    }
  }
  if (slave.reason == election_reason::promotion && would_stop_working_grid(slave)) {
    return fail(errc::conflict,
                "master '{}' may still be working, and this replica reaches too few slaves to accept changes "
                "(Muster.Registry.MinActiveSlaves is {}); repair the network, or use --force",
                record.holder.name, slave.active_slaves_min);
  }
  if (slave.reason >= election_reason::promotion) return because("is replaced by an operator");
  if (slave.reason == election_reason::switchover && has_followed_holder) return because("has handed over");
  if (record.holder == listing_of(slave.self)) return because("resumes its role");
  if (record.is_paused) {
    if (!slave.others) return std::nullopt;
    return fail(errc::conflict,
                "automatic failover is paused; start master '{}', or run `muster replicas resume` or `muster replicas "
                "promote NAME`",
                record.holder.name);
  }
  if (slave.is_expired) return because("has stopped renewing the arbiter's record");
  // Take over from a master that has lost too many slaves to accept changes. If it had enough other slaves, it would
  // have removed this slave from the arbiter's record by now.
  if (slave.has_stranded_quorum && has_followed_holder) return because("is partitioned from the slaves that it needs");
  if (slave.has_seen_master_exit && has_followed_holder && slave.others && !is_behind_a_listed_slave(slave)) {
    return because("has closed its connection and does not answer");
  }
  return std::nullopt;
}

/// Builds a new record for the arbiter that lists only this replica, as the master. Fails unless the replica passes the
/// same checks as a starting master.
claim_verdict check_sole_claim(const candidacy& slave, prng& random) {
  const history& own = slave.self.history;
  options start;
  start.force = slave.reason == election_reason::forced;
  const auto verdict = check_start(slave.self, slave.meta, *slave.others, start);
  if (verdict.refused) return fail(error{errc::conflict, verdict.cause_for_promotion(start.force)});
  if (slave.reason == election_reason::promotion && slave.contacts != nullptr) {
    const auto accepted = slave.contacts->check_replicas(slave.meta.known_replicas, *slave.others);
    if (!accepted) return fail(accepted.error());
  }
  grid_record next{own.database, own.terms.current(), listing_of(slave.self)};
  next.is_paused = slave.was_paused || (slave.record && slave.record->is_paused);
  // A master that uses an arbiter for the first time keeps its term. It can then repeat the claim if it crashes before
  // it has stored its disk id.
  if (slave.reason == election_reason::none) {
    return claim{next, "it was already the master, and now starts to use the arbiter"};
  }
  const auto highest =
      std::max({next.term.number, slave.furthest.terms.current().number, slave.record ? slave.record->term.number : 0});
  const auto unforced_origin = slave.meta.last_role ? lineage::term_origin::promotion : lineage::term_origin::copy;
  next.term = term::begun_by(start.force ? lineage::term_origin::decision : unforced_origin,
                             std::max(highest + 1, verdict.new_term_number.value_or(0)), random);
  return claim{next, "an operator has promoted it, although the arbiter does not confirm that it is in sync"};
}

/// Whether this replica last ran as a master without an arbiter, and no slave has taken over since.
bool may_adopt(const candidacy& slave) {
  if (!slave.meta.disk.is_none() || slave.meta.last_role != role::master) return false;
  const term own = slave.self.history.terms.current();
  return !slave.record || slave.record->term == own || slave.record->term.number < own.number;
}

/// Decides whether to bootstrap a grid when both the arbiter and this replica are empty. It waits for the other
/// replicas first, because one that starts more slowly may have data.
claim_verdict check_bootstrap(const candidacy& slave, prng& random) {
  if (!slave.may_bootstrap) return std::nullopt;
  if (!slave.awaited_locators.empty()) {
    return fail(
        errc::unavailable,
        "'{}' is empty, and bootstraps a grid only when the replicas at `{}` have answered that they are empty too; "
        "start them, or go ahead without their data by starting this one with Muster.Registry.FoundAlone=1",
        slave.self.name, fmt::join(slave.awaited_locators, "` and `"));
  }
  return claim{{.database = uuid::random(random),
                .term = {1, uuid::random(random)},
                .holder = listing_of(slave.self),
                .is_bootstrapping = true},
               "the grid is new"};
}

claim_verdict check_unlisted_claim(const candidacy& slave, const result<void>& usable, prng& random) {
  const auto& record = slave.record;
  if (slave.self.history.has_database()) {
    if (slave.reason == election_reason::forced || (slave.reason == election_reason::promotion && !usable)) {
      return check_sole_claim(slave, random);
    }
    if (may_adopt(slave)) return !record || slave.is_expired ? check_sole_claim(slave, random) : std::nullopt;
  } else if (!record) {
    return check_bootstrap(slave, random);
  }
  if (!usable) return fail(usable.error());
  const auto has_data = [](const self_description& replica) { return replica.history.has_database(); };
  const bool are_all_empty = !has_data(slave.self) && std::ranges::none_of(*slave.others, has_data);
  if (are_all_empty && slave.may_bootstrap && !slave.is_expired) {
    return fail(errc::conflict,
                "the arbiter's record names master '{}', which this empty replica does not reach; if that master "
                "belongs to another grid, give this grid its own Muster.Registry.Arbiter.Key; otherwise check the "
                "network, and --join or Ice.Default.Locator",
                record->holder.name);
  }
  const auto is_listed = [&](const self_description& other) { return record->vouches_for(other); };
  if (slave.reason == election_reason::none && (!slave.is_expired || std::ranges::any_of(*slave.others, is_listed))) {
    return std::nullopt;
  }
  if (are_all_empty) {
    return fail(errc::conflict,
                "no replica that answers has data, but the arbiter has the record of a grid; if that is another grid, "
                "give this one its own Muster.Registry.Arbiter.Key; if it is this grid, bring back '{}' with its data, "
                "or give that data up and delete the record{}",
                fmt::join(record->names(), "' or '"), slave.record_removal);
  }
  return fail(errc::conflict,
              "the arbiter does not confirm that this replica is in sync, and only a replica in sync may take over; "
              "bring back '{}' with its data, or make sure that it is stopped and give up its last changes with "
              "`muster replicas promote --force NAME`",
              fmt::join(record->names(), "' or '"));
}

/// Checks the arbiter's record against the histories of the other replicas. The protocol keeps the record correct, but
/// an operator can bypass it, or restore a disk or the arbiter from a backup.
result<void> check_against_others(const candidacy& slave) {
  if (auto usable = check_record(slave.record, slave.furthest); !usable) return usable;
  const bool lacks_changes = slave.furthest.terms.current() == slave.record->term &&
                             slave.furthest.acknowledged > lineage::fork_point(slave.self.history, slave.furthest);
  if (!lacks_changes || !slave.record->vouches_for(slave.self)) return {};
  return fail(
      errc::conflict,
      "the arbiter lists this replica as in sync, but it lacks acknowledged changes up to {} that another replica has; "
      "promote that replica instead",
      slave.furthest.acknowledged);
}

}  // namespace

result<void> check_record(const std::optional<grid_record>& record, const history& own) {
  if (record && own.has_database() && record->database != own.database) {
    return fail(errc::incompatible,
                "the arbiter's record is for database {}, and this replica has {}; give each grid its own "
                "Muster.Registry.Arbiter.Key, or stop the other database's replicas and delete the record",
                record->database, own.database);
  }
  const term own_term = own.terms.current();
  if (record && (record->term == own_term || record->term.number > own_term.number)) return {};
  return fail(
      errc::conflict,
      "the arbiter's record is {}, so automatic failover is not possible; if Muster.Registry.Arbiter and "
      "Muster.Registry.Arbiter.Key are correct, run `muster replicas promote NAME` with the current or last master",
      record ? "older than the data" : "missing");
}

result<std::optional<claim>> check_claim(const candidacy& slave, prng& random) {
  // A replica whose database was corrupt looks empty, but must not bootstrap a grid.
  if (slave.meta.lost) return std::nullopt;
  const auto usable =
      check_record(slave.record, slave.self.history).and_then([&] { return check_against_others(slave); });
  if (!usable && usable.error().code == errc::incompatible) return fail(usable.error());
  if (usable && (slave.record->vouches_for(slave.self) || slave.record->is_bootstrapping)) {
    return check_listed_claim(slave, random);
  }
  if (slave.others && slave.awaits_lookup) return std::nullopt;
  if (slave.others) return check_unlisted_claim(slave, usable, random);
  // A slave stores a disk id only if its master uses an arbiter. An active slave with a disk id should therefore find a
  // usable record, so report it if there is none.
  if (!usable && !slave.meta.disk.is_none() && slave.self.phase == phase::active) return fail(usable.error());
  return std::nullopt;
}

}  // namespace muster::grid::replication
