#include "sim/whole_grid/workload.hpp"

#include <algorithm>

#include "sim/faults.hpp"

namespace muster::sim::whole_grid {

void workload::start(instant end) {
  run_.clock.after(until_next_fault(run_.random, seconds{3}), [this, end] {
    if (run_.now() >= end) return;
    const auto roll = run_.random.below(20);
    if (roll < 10) {
      change_application();
    } else if (roll < 11) {
      drain_or_resume();
    } else if (roll < 15) {
      promote();
    } else if (roll < 16) {
      admin_.back_up(grid_.any_server());
      bootstrap_by_mistake();
    } else if (roll < 17) {
      grid_.any_agent().reload();
    } else if (!admin_.is_busy() && !run_.is_ordinary) {
      begin_procedure();
    }
    start(end);
  });
}

void workload::change_application() {
  constexpr std::uint64_t application_count = 4;
  auto* master = admin_.find_master();
  // Nodes cannot tell a snapshot that has caught up in number; see docs/reference/grid-guarantees.md.
  if (master == nullptr || master->disk.database.provenance == provenance::snapshot) return;
  const auto application = fmt::format("p{}", run_.random.below(application_count));
  auto wanted = ledger_.applications[application];
  const auto roll = wanted.empty() ? 0 : run_.random.below(10);
  if (roll < 4) {
    for (int added = 0; added < 2; ++added) {
      const auto& one = grid_.any_agent();
      if (!one.is_retired) wanted.try_emplace(one.index(), ++ledger_.last_version);
    }
  } else if (roll < 6) {
    for (auto& [machine, number] : wanted) number = ++ledger_.last_version;
  } else if (roll < 8) {
    wanted.erase(wanted.begin());
  } else if (roll < 9) {
    wanted.clear();
  }
  admin_.deploy(*master, application, wanted);
}

void workload::drain_or_resume() {
  auto node = grid_.any_agent().index();
  for (const auto* one : grid_.agents()) {
    if (ledger_.is_drained.at(one->index()) != false) node = one->index();
  }
  admin_.drain(grid_.any_server(), node, ledger_.is_drained.at(node) == false);
}

void workload::bootstrap_by_mistake() {
  const auto has_data = [](const machine* server) { return meta_of(server->disk.database).history.has_database(); };
  if (!run_.has_same_lines || std::ranges::none_of(grid_.servers(), has_data)) return;
  for (auto* server : grid_.servers()) admin_.bootstrap(*server);
}

void workload::promote() {
  auto& successor = grid_.any_server();
  if (run_.is_ordinary && (!successor.state() || successor.state()->master_name.empty())) return;
  if (successor.state() && !successor.state()->master_name.empty() && run_.random.chance(2, 3)) return;
  admin_.promote(successor, /*force=*/false, [this, &successor](const std::string& refusal) {
    if (is_bold_ && refusal.find("--force") != std::string::npos && run_.random.chance(1, 2)) {
      admin_.promote(successor, /*force=*/true, [](const std::string&) {});
    }
  });
}

void workload::begin_procedure() {
  auto& server = grid_.any_server();
  auto* master = admin_.find_master();
  if (!server.has_power() || (master != nullptr && master->index() == spare)) return;
  if (master == nullptr) {
    if (!run_.has_arbiter) admin_.promote_by_restart(server);
    return;
  }
  for (const auto* one : grid_.agents()) {
    if (!one->is_retired) continue;
    admin_.forget(*master, *one);
    ledger_.note_lost_database(grid_, *one);
  }
  if (run_.is_plain) {
    // The operator takes a master that is only partitioned for dead.
    if (server.state() && server.state()->master_name.empty()) admin_.promote_by_restart(server);
    return;
  }
  switch (run_.random.below(is_bold_ ? 10 : 20)) {
    case 0: return admin_.restart(grid_.any_agent());
    case 1: return is_bold_ ? admin_.restore(*master) : void();
    case 2:
      if (run_.random.chance(1, 2)) admin_.back_up(*master);
      return is_bold_ ? admin_.import(*master, /*into_new_directory=*/run_.random.chance(2, 3)) : void();
    case 3: return admin_.save_backup(*master);
    case 4: return master->disk.database.provenance != provenance::snapshot ? admin_.restore_running(*master) : void();
    default: return;
  }
}

}  // namespace muster::sim::whole_grid
