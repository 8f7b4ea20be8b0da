#pragma once

#include <array>
#include <functional>
#include <map>
#include <string>

#include "sim/whole_grid/administrator.hpp"

namespace muster::sim::whole_grid {

/// Compares `muster status` with what the grid really does. It promises that:
///
/// 1. Once the status has been clean for 30 s at any server, a change succeeds, and all machines find all programs.
/// 2. If any one of several servers is then lost, they still do, and each has a replica for its Ice programs that can
///    start the servers of all machines. With an arbiter, changes succeed again, unless a notice says otherwise.
/// 3. A healthy grid raises no alert, even during a deployment or a rolling restart.
class status_oracle {
 public:
  status_oracle(site& grid, administrator& admin) : grid_{grid}, admin_{admin} {}

  /// Reads the status at each server. Call it once a second. While the grid `is_healthy`, it checks the third promise.
  void read_status(bool is_healthy);
  /// For how long some server has shown no problem, since the last `restart_count`.
  [[nodiscard]] duration clean_time() const;
  void restart_count() { clean_since_.fill(instant_never); }
  /// One of the problems that the servers show.
  [[nodiscard]] const std::string& last_problem() const noexcept { return last_problem_; }

  /// Checks the first promise, and then calls `next`.
  void check_grid(const std::function<void()>& next);
  /// Loses a server, checks the second promise, and then calls `next`.
  void check_loss(const std::function<void()>& next);

 private:
  /// The servers that run, and have ever had the grid's data.
  [[nodiscard]] std::vector<machine*> members() const;
  [[nodiscard]] bool has_notice(std::string_view kind) const;
  /// Deploys a program on each plain agent, and waits until all machines should list it.
  void deploy(const std::function<void()>& next);
  void check_discovery();
  void check_ice_programs();

  site& grid_;
  run_state& run_{grid_.run};
  administrator& admin_;
  std::array<instant, server_count> clean_since_{instant_never, instant_never, instant_never};
  std::map<std::string, instant> problem_since_;
  std::string last_problem_;
  std::string situation_;  ///< for the message of a violation
  version deployments_{0};
};

}  // namespace muster::sim::whole_grid
