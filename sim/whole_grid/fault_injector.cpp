#include "sim/whole_grid/fault_injector.hpp"

#include <algorithm>

#include "sim/faults.hpp"

namespace muster::sim::whole_grid {

fault_injector::fault_injector(site& grid, ledger& history, const administrator& admin)
    : grid_{grid}, ledger_{history}, admin_{admin} {
  using self = fault_injector;
  kinds_ = {&self::cut_power_of_server};
  for (const auto kind :
       {&self::cut_power_of_one, &self::cut_power_of_all, &self::cut_power_of_all, &self::retire_machine,
        &self::replace_machine, &self::kill_daemon, &self::crash_program, &self::cut_link, &self::isolate_machine,
        &self::cut_arbiter, &self::break_disk, &self::damage_file, &self::spoil_database, &self::start_copy_on_spare}) {
    if (run_.random.chance(1, 3)) kinds_.push_back(kind);
  }
  // This injected bug shows only during a long disk failure, which other faults would almost always cut short.
  if (run_.defect == sabotage::ignores_disks) kinds_ = {&self::break_disk};
  // The `remedies` know only how agents recover from the loss of a database.
  if (!run_.is_plain && !run_.is_ordinary) return;
  for (const auto kind :
       {&self::retire_machine, &self::replace_machine, &self::spoil_database, &self::start_copy_on_spare}) {
    std::erase(kinds_, kind);
  }
}

void fault_injector::start(instant end) {
  end_ = end;
  run_.clock.at(std::min(end, run_.now() + until_next_fault(run_.random, mean_interval_)), [this] {
    if (run_.now() >= end_) return repair_all();
    std::invoke(kinds_[run_.random.below(kinds_.size())], this);
    start(end_);
  });
}

void fault_injector::later(std::function<void()> undo) {
  const auto time = run_.now() + fault_length(run_.random, run_.random.chance(1, 2) ? seconds{10} : seconds{70});
  if (time < end_) run_.clock.at(time, std::move(undo));
}

void fault_injector::repair_all() {
  run_.say("sim", "** the faults end");
  grid_.net.heal();
  grid_.arbiter.heal();
  grid_.machines[spare].lose_power();
  for (auto* one : grid_.agents()) {
    one->disk.state = disk_state::sound;
    one->boot();
  }
}

// --- Machines ---

void fault_injector::cut_power(machine& one) {
  one.lose_power();
  later([&one] { one.boot(); });
}

void fault_injector::cut_power_of_all() {
  for (auto* one : grid_.agents()) cut_power(*one);
}

void fault_injector::retire_machine() {
  if (std::ranges::any_of(grid_.agents(), &machine::is_retired)) return;
  auto& one = run_.random.chance(1, 2) ? grid_.any_server() : grid_.any_agent();
  // A machine with an empty disk must find the grid, and a new grid with an arbiter needs all its servers.
  if (one.index() == 0 && !grid_.joins_all_servers) return;
  run_.say(one.name(), "** is gone for good");
  one.lose_power();
  one.is_retired = true;
  ledger_.note_lost_database(grid_, one);
}

void fault_injector::replace_machine() {
  auto& one = grid_.any_agent();
  cut_power(one);
  run_.say(one.name(), "** is replaced");
  one.disk = {.database = {.provenance = provenance::accident}};
  ledger_.note_lost_database(grid_, one);
  ledger_.note_lost_files(one.index(), /*loses_grid=*/true);
  ledger_.mandates.at(one.index()) = mandate::none;
  ++ledger_.drain_commands.at(one.index());
  ledger_.is_drained.at(one.index()) = false;
}

void fault_injector::crash_program() {
  auto& one = grid_.any_agent();
  if (one.host.running().empty()) return;
  const auto id = one.host.running().begin()->first;
  run_.say(one.name(), "** {} crashes", id);
  one.host.crash(id);
}

// --- Links ---

void fault_injector::cut_link() {
  const auto from = grid_.any_agent().index();
  const auto to = grid_.any_server().index();
  run_.say(machine_names.at(from), "** is cut from {}", machine_names.at(to));
  grid_.net.set_cut(from, to, /*is_cut=*/true);
  later([=, this] { grid_.net.set_cut(from, to, /*is_cut=*/false); });
}

void fault_injector::isolate_machine() {
  const auto index = (run_.random.chance(2, 3) ? grid_.any_server() : grid_.any_agent()).index();
  const auto set_cuts = [this, index](bool is_cut) {
    run_.say(machine_names.at(index), "** is {}", is_cut ? "isolated" : "connected again");
    for (const auto* other : grid_.all) grid_.net.set_cut(index, other->index(), is_cut);
  };
  set_cuts(/*is_cut=*/true);
  later([set_cuts] { set_cuts(/*is_cut=*/false); });
}

void fault_injector::cut_arbiter() {
  if (!run_.has_arbiter) return;
  using arbiter_fault = replicas::simulated_arbiter::fault;
  const auto index = grid_.any_server().index();
  run_.say(machine_names.at(index), "** is cut from the arbiter");
  grid_.arbiter.set_fault(index, arbiter_fault::unreachable);
  later([this, index] { grid_.arbiter.set_fault(index, arbiter_fault::none); });
}

// --- Disks ---

void fault_injector::break_disk() {
  constexpr std::array states{std::pair{disk_state::full, "is full"}, std::pair{disk_state::failing, "fails"},
                              std::pair{disk_state::hanging, "hangs"}};
  auto& one = run_.random.chance(1, 2) ? grid_.any_server() : grid_.any_agent();
  const auto& [state, verb] = states.at(run_.random.below(states.size()));
  // A blocked replica runs the simulation from inside its write, so a second one would hold up the first.
  const auto hangs = [](const machine* server) { return server->disk.state == disk_state::hanging; };
  if (one.disk.state != disk_state::sound || std::ranges::any_of(grid_.servers(), hangs)) return;
  run_.say(one.name(), "** its disk {}", verb);
  one.disk.state = state;
  later([this, &one] {
    run_.say(one.name(), "** its disk works again");
    one.disk.state = disk_state::sound;
  });
}

void fault_injector::damage_file() {
  auto& one = grid_.any_agent();
  const bool hits_grid = run_.random.chance(1, 4);
  auto& file = hits_grid ? one.disk.node.grid : one.disk.node.plans;
  if (!file) return;
  cut_power(one);
  run_.say(one.name(), "** a bit flips in its {}", hits_grid ? "grid" : "plans");
  file->at(run_.random.below(file->size())) ^= static_cast<std::uint8_t>(1U << run_.random.below(8));
  ledger_.note_lost_files(one.index(), /*loses_grid=*/hits_grid);
}

void fault_injector::spoil_database() {
  auto& server = grid_.any_server();
  auto& stored = server.disk.database;
  if (!stored.content.meta || server.is_retired) return;
  if (run_.random.chance(1, 2)) cut_power_of_all();
  server.kill();
  const auto& backup = admin_.backups().front();
  // The world `takeover` has the snapshots that an arbiter can tell.
  const auto roll = run_.random.below(run_.has_arbiter ? 3 : 4);
  run_.say(server.name(), "** its database is {}", std::array{"wiped", "damaged", "restored", "rolled back"}.at(roll));
  if (roll == 0) {
    stored = {.provenance = provenance::accident};
    ledger_.mandates.at(server.index()) = mandate::none;
  } else if (roll == 1) {
    stored = {.content = {.rows = {}, .log = {}, .meta = encode(after_loss(meta_of(stored)))},
              .known_agents = stored.known_agents,
              .machines = stored.machines,
              .revocations = stored.revocations,
              .damaged_term = stored.term,
              .provenance = stored.provenance,
              .confirmed = stored.confirmed};
    // The replica knows what it has lost, so it must not go on as if nothing had happened.
    return ledger_.forgotten.clear();
  } else if (roll == 2) {
    stored = restored_from(backup);
    if (run_.defect == sabotage::forces_copies && !run_.has_arbiter) server.start({.force = true});
  } else if (server.snapshot) {
    stored = *server.snapshot;
    stored.provenance = provenance::snapshot;
  }
  ledger_.note_lost_database(grid_, server);
}

void fault_injector::start_copy_on_spare() {
  auto& copy = grid_.machines[spare];
  const auto& original = grid_.any_server();
  if (copy.has_power() || !original.snapshot || original.is_retired || run_.has_arbiter || run_.has_roles) return;
  const bool is_clone = run_.random.chance(1, 2);
  run_.say(copy.name(), "** gets a {} of {}", is_clone ? "clone" : "backup", original.name());
  copy.replica_name = original.name();
  copy.disk.database = is_clone ? *original.snapshot : restored_from(*original.snapshot);
  if (is_clone) copy.disk.database.provenance = provenance::snapshot;
  copy.boot();
  copy.start();
  later([&copy] { copy.lose_power(); });
}

}  // namespace muster::sim::whole_grid
