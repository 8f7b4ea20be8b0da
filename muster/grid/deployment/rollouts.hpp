#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "muster/grid/deployment/assignments.hpp"

namespace muster::grid::deployment {

/// Tracks each change of applications until the affected nodes have carried it out. First the nodes stop old servers
/// and install new ones. If the change succeeds, they then delete the data of removed servers and services.
///
/// A change succeeds if the slaves store it and no installation fails. This class takes a call of `await` as proof that
/// the slaves have stored the change, so the caller must not call it earlier. The nodes may finish before that call, so
/// the class remembers the latest outcomes.
class rollouts {
 public:
  rollouts(shared_state& shared, const grid_state_builder& grid, assignments& in_assignments)
      : shared_{shared}, grid_{grid}, assignments_{in_assignments} {}

  /// Starts one rollout for the changes from `first_serial` to the latest. A serial numbers a change in the log.
  void begin(std::uint64_t first_serial, name_set nodes);
  /// Adds an answer for `caller` to `ready::rollouts` once the rollout of the change `serial` has ended.
  void await(ticket caller, std::uint64_t serial);
  void handle_confirmation(const std::string& node, const confirmation& confirmed);
  /// Gives up on nodes that have disconnected, miss pings, or take too long.
  void tick();
  void give_up_all();

  [[nodiscard]] bool has_timers() const noexcept { return !running_.empty(); }

 private:
  struct rollout {
    std::uint64_t first_serial{0};
    std::uint64_t last_serial{0};
    instant phase_start{};  ///< when the current phase (installing, or deleting data) began
    name_set pending_nodes{};
    rollout_outcome outcome{};
    std::vector<ticket> callers{};
    duration longest_deactivation{};  ///< the longest deactivation timeout of the affected nodes' servers
    /// Whether it is decided if the data of removed servers is deleted. If so, any `pending_nodes` are deleting it.
    bool is_deletion_decided{false};
  };

  [[nodiscard]] duration timeout_for(const std::string& node, const rollout& change) const;
  /// Called when the installations of a change are over. If the change has succeeded, lets the nodes delete the data of
  /// removed servers and services. If it has failed, cancels the deletion. Does nothing while it is still unknown
  /// whether the slaves have stored the change.
  void decide_deletion(rollout& change);
  void advance_all();

  shared_state& shared_;
  const grid_state_builder& grid_;
  assignments& assignments_;
  std::vector<rollout> running_;
  std::deque<rollout> finished_;
};

}  // namespace muster::grid::deployment
