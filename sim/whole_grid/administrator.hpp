#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/catalog/state.hpp"
#include "sim/whole_grid/ledger.hpp"

namespace muster::sim::whole_grid {

/// The commands and procedures of the manual. Each notes in the `ledger` what it asks for, and what it is told. A
/// procedure is a list of steps, which run one after the other while faults and single commands go on.
class administrator {
 public:
  administrator(site& grid, ledger& history) : grid_{grid}, ledger_{history} {}

  /// Begins to work off the procedures.
  void start();
  [[nodiscard]] bool is_busy() const noexcept { return !steps_.empty(); }
  [[nodiscard]] std::uint64_t changes_acknowledged() const noexcept { return changes_acknowledged_; }
  /// Any replica that takes itself for the master; null if there is none.
  [[nodiscard]] machine* find_master();

  // Commands
  /// Without --force, so it must never create a second grid.
  void bootstrap(machine& server);
  /// Without copies, it removes the application.
  void deploy(machine& master, const std::string& application, const ledger::copies& wanted);
  void drain(machine& server, node_index node, bool is_drained, bool is_forced = true);
  /// `done` gets the refusal, or an empty text.
  void promote(machine& successor, bool force, const std::function<void(const std::string&)>& done);
  void forget(machine& master, const machine& retired);
  /// For the former name of a replica.
  void forget_name(machine& master, const std::string& name);
  void revoke(machine& server, const std::string& name, std::optional<std::int64_t> until_ms = {});
  /// Also exports the data.
  void back_up(const machine& server);
  /// `muster backup save`.
  void save_backup(const machine& master);
  /// `muster backup restore`, of the last backup.
  void restore_running(machine& master);
  /// The latest backups, the oldest first.
  [[nodiscard]] const std::deque<database>& backups() const noexcept { return backups_; }

  // Procedures
  void restart(machine& one, const start_options& once = {});
  /// As in IceGrid, by a restart under the name `Master`.
  void promote_by_restart(machine& slave);
  /// Takes the name `Master` from a replica.
  void restart_under_own_name(machine& server);
  void restart_with_force(machine& server);
  void copy_from(const std::string& source, machine& slave);
  /// By `muster replicas rejoin`, or by a restart.
  void copy_master(machine& slave);
  /// Goes back to a backup, on this machine.
  void restore(machine& server);
  void import(machine& master, bool into_new_directory);
  void leave_grid(machine& one);

 private:
  struct step {
    std::function<bool()> is_done;
    duration timeout;
  };

  void then(std::function<void()> action);
  /// Goes on without the condition after `timeout`.
  void await(std::function<bool()> condition, duration timeout = seconds{40});
  void stop(machine& one);
  void await_serving(machine& server);
  void pause_takeover(bool pauses);
  void rejoin(machine& slave);
  void note_replaced_database(machine& slave);
  void keep_backup(database saved, grid::catalog::state content);
  void copy_to_slaves(const machine& master);

  site& grid_;
  run_state& run_{grid_.run};
  ledger& ledger_;
  std::deque<step> steps_;
  std::optional<instant> step_began_at_;
  std::deque<database> backups_;
  grid::catalog::state exported_;
  std::array<instant, machine_names.size()> promotion_ends_{};
  std::array<std::map<std::uint64_t, instant>, agent_count> unanswered_drains_{};  ///< when each was sent
  std::uint64_t changes_acknowledged_{0};
};

/// The database that `muster db restore` makes of a backup.
[[nodiscard]] database restored_from(database backup);

}  // namespace muster::sim::whole_grid
