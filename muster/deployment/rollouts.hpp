#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "muster/deployment/assignments.hpp"

namespace muster::deployment {

/// Tracks each change of applications until the affected nodes have carried it out. First the nodes stop and
/// install servers. If the change succeeds, they then delete the data of removed servers and services.
///
/// A change succeeds if the slaves store it and no installation fails. The caller that made the change calls `await`
/// only after the slaves have stored it; from that call this class learns that they have. The latest outcomes are
/// kept, because the nodes may finish before `await` is called.
class rollouts {
 public:
  rollouts(shared_state& shared, const grid_state_builder& grid, assignments& in_assignments)
      : shared_{shared}, grid_{grid}, assignments_{in_assignments} {}

  /// Tracks the changes from `first_serial` up to the replica's current serial.
  void begin(std::uint64_t first_serial, name_set nodes);
  void await(ticket caller, std::uint64_t serial);
  void handle_confirmation(const std::string& node, const confirmation& confirmed);
  /// Gives up on nodes that have left, are silent, or have used up their time.
  void tick();
  void give_up_all();

  [[nodiscard]] bool has_timers() const noexcept { return !running_.empty(); }

 private:
  struct rollout {
    std::uint64_t first_serial{0};
    std::uint64_t last_serial{0};
    instant phase_start{};  ///< when the nodes began to install, or later to delete
    name_set pending_nodes{};
    rollout_outcome outcome{};
    std::vector<ticket> callers{};
    duration longest_deactivation{};  ///< the longest deactivation timeout of the servers on its nodes
    bool is_decided{false};           ///< `decide_removals` is done; any `pending_nodes` are deleting data
  };

  [[nodiscard]] duration timeout_for(const std::string& node, const rollout& change) const;
  /// Called when the installations of a change are over. If the change has succeeded, lets the nodes delete the data of
  /// removed servers and services. If it has failed, cancels the deletion. Does nothing while the result is unknown.
  void decide_removals(rollout& change);
  void decide_and_answer();

  shared_state& shared_;
  const grid_state_builder& grid_;
  assignments& assignments_;
  std::vector<rollout> running_;
  std::deque<rollout> finished_;
};

}  // namespace muster::deployment
