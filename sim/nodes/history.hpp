#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/catalog/state.hpp"
#include "sim/nodes/run_state.hpp"

namespace muster::sim::nodes {

/// The administrator's intent for one server. The server has one adapter, which has the same id as the server and is a
/// member of the replica group `group_id`.
struct desired_server {
  std::string node;
  std::string activation;
  /// The serial number of the change that added the server. No two servers share it, and a server that is removed and
  /// added again gets a higher one. It is also the server's first command-line option.
  std::uint64_t generation{0};
  std::string executable;  ///< a change restarts the server
  std::string setting;     ///< the value of the property `setting_name`; a change is delivered to the running server
};

inline constexpr const char* group_id = "group";
inline constexpr const char* setting_name = "Setting";

/// The state of the registry's catalog after each committed change, indexed by the change's serial number. The
/// simulated replicas read these states instead of replicating changes; sim/replicas simulates replication.
class history {
 public:
  explicit history(run_state& run);

  /// Adds, changes, moves or removes one random server.
  void commit_change();
  void promote(std::size_t replica) noexcept {
    master_ = replica;
    ++term_;
  }

  [[nodiscard]] std::size_t master() const noexcept { return master_; }
  [[nodiscard]] std::uint64_t term() const noexcept { return term_; }
  [[nodiscard]] std::uint64_t last_serial() const noexcept { return states_.size() - 1; }
  [[nodiscard]] const grid::catalog::state& state_at(std::uint64_t serial) const { return states_.at(serial); }
  [[nodiscard]] const std::map<std::string, desired_server>& desired() const noexcept { return desired_; }
  [[nodiscard]] bool is_removed(std::uint64_t generation) const { return removed_generations_.contains(generation); }
  [[nodiscard]] std::string random_server_id() const;

 private:
  void commit();

  run_state& run_;
  std::map<std::string, desired_server> desired_;
  std::set<std::uint64_t> removed_generations_;
  std::vector<grid::catalog::state> states_;
  std::size_t master_{0};
  std::uint64_t term_{1};
};

}  // namespace muster::sim::nodes
