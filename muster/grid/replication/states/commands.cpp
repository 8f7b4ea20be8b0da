#include "muster/grid/replication/states/commands.hpp"

#include <algorithm>

namespace muster::grid::replication {

operation_slot::on_done commands::answer(ticket id) const {
  return [&shared = shared_, id](const result<void>& outcome) { shared.complete_command(id, outcome); };
}

result<void> commands::check_free(bool outranks_rejoin) const {
  if (pause_.is_running()) return fail(shared_.operation.busy_with("pausing or resuming failover"));
  if (outranks_rejoin && shared_.operation.get<operations::rejoin>() != nullptr) return {};
  return shared_.operation.check_free();
}

result<void> commands::check_promotion_at_master(const std::string& successor, bool force) const {
  const auto& name = shared_.options.name;
  if (successor == name) return {};
  if (const auto rejoining = machine_.in<leading>()->orders().any_name(); rejoining && !force) {
    return fail(shared_.operation.busy_with(fmt::format("a rejoin of '{}'", *rejoining)));
  }
  if (!shared_.options.has_arbiter &&
      std::ranges::count(parts_.shipper.listable_slaves({}), successor, &listed_replica::name) != 0) {
    return fail(
        errc::conflict,
        "'{}' has an arbiter and master '{}' has none; give both the same Muster.Registry.Arbiter before a switchover",
        successor, name);
  }
  if (parts_.shipper.peer_of(successor)) return {};
  return fail(errc::not_found,
              "'{}' is not an active slave of master '{}', so it cannot be promoted; see `muster replicas list`",
              successor, name);
}

result<void> commands::check_promotion_at_slave(const std::string& successor) const {
  const auto& name = shared_.options.name;
  auto* const slave = machine_.in<following>();
  // Allow the promotion if it cancels a rejoin that is copying the master's database. The replica then returns to the
  // state `following`, where the promotion begins.
  const auto* const running = shared_.operation.get<operations::rejoin>();
  const bool cancels_copy = running != nullptr && running->reached >= operations::rejoin::stage::copying;
  if ((slave == nullptr && !cancels_copy) || !shared_.history().has_database()) {
    return fail(errc::unavailable,
                "replica '{}' cannot carry out a promotion now, because it is empty, is starting, is read-only or has "
                "stepped down; see its state in `muster replicas list`",
                name);
  }
  if (const auto master = slave != nullptr ? slave->follower().current_master() : std::nullopt) {
    return fail(errc::not_master, "master '{}' is running; run the command at that master for a switchover",
                master->name);
  }
  if (successor == name) return {};
  return fail(errc::not_master,
              "'{}' reaches no master, so a switchover is not possible; run the command at '{}' itself", name,
              successor);
}

result<void> commands::promote(ticket id, const std::string& successor, bool force) {
  auto allowed = check_free(/*outranks_rejoin=*/force).and_then([&] {
    return shared_.phase() == phase::serving ? check_promotion_at_master(successor, force)
                                             : check_promotion_at_slave(successor);
  });
  if (!allowed) return allowed;
  shared_.operation.cancel_for_promotion();
  shared_.memory.unasked.clear();
  for (const auto& known : shared_.journal.meta().known_replicas) {
    if (std::ranges::count(shared_.replica_set.replicas, known.name, &replica_info::name) == 0) {
      shared_.memory.unasked.push_back(known.name);
    }
  }
  if (successor == shared_.options.name) {
    shared_.operation.begin(operations::promotion{force ? election_reason::forced : election_reason::promotion},
                            answer(id));
  } else {
    shared_.operation.begin(operations::switchover{successor}, answer(id));
  }
  return {};
}

result<void> commands::pause(ticket id, bool pauses, instant now) {
  if (!shared_.options.has_arbiter) {
    return fail(errc::conflict,
                "replica '{}' has no arbiter, so there is no automatic failover to pause or resume; see "
                "Muster.Registry.Arbiter",
                shared_.options.name);
  }
  return check_free(/*outranks_rejoin=*/true).transform([&] { pause_.begin(id, pauses, now); });
}

result<void> commands::bootstrap(ticket id, bool force, instant now) {
  auto allowed = shared_.operation.check_free().and_then([&] { return check_bootstrap(shared_, parts_.arbiter, now); });
  if (!allowed) return allowed;
  if (shared_.phase() != phase::searching || !machine_.is_idle()) {
    return fail(errc::conflict, "server agent '{}' is already bootstrapping or joining a grid", shared_.options.name);
  }
  shared_.operation.begin(operations::bootstrap{}, answer(id));
  machine_.become(to::bootstrapping{force}, now);
  return {};
}

result<void> commands::rejoin(ticket id, const std::string& name, instant now) {
  if (auto free = shared_.operation.check_free(); !free) return free;
  if (name == shared_.options.name) return rejoins_.begin(answer(id), now);
  if (shared_.phase() == phase::serving) return machine_.in<leading>()->orders().begin(id, name, now);
  if (shared_.role() == role::master) {
    return fail(errc::not_master,
                "master '{}' cannot make another replica rejoin, because it is starting, is read-only or has stepped "
                "down; run the command at a master that accepts changes",
                shared_.options.name);
  }
  auto* const slave = machine_.in<following>();
  if (const auto master = slave != nullptr ? slave->follower().current_master() : std::nullopt) {
    return fail(errc::not_master,
                "'{}' is a slave, so it cannot make another replica rejoin; run the command at the master, '{}'",
                shared_.options.name, master->name);
  }
  return fail(errc::not_master,
              "'{}' follows no master, so it cannot make another replica rejoin; send the command to the master, or to "
              "'{}' itself",
              shared_.options.name, name);
}

}  // namespace muster::grid::replication
