#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "muster/grid/rollout/grid_view.hpp"

namespace muster::grid::rollout {

enum class action : std::uint8_t {
  // The first five actions write a change to the database (see `stores_change`). Except for `store_record`, they also
  // wait for the nodes, and fail if a node cannot install or update a server.
  store_progress,   ///< gives the target descriptor to the servers updated so far, and the previous one to the rest
  review_progress,  ///< stores the progress, and also waits until the nodes have applied earlier steps
  store_record,     ///< stores the rollout's state without changing any server
  commit_target,    ///< makes the target the application's descriptor, which completes an update
  drop_target,      ///< discards the target descriptor once no server uses it, which ends the update
  ping_nodes,       ///< pings the nodes, so that dead ones no longer count as up
  check_target,     ///< fails if the node can tell that the server would not start with the target descriptor
  check_previous,   ///< fails if the node can tell that the server would not start with the previous descriptor
  withdraw,         ///< takes the servers out of load balancing, and waits for `time`
  reinstate,        ///< puts withdrawn servers back into load balancing, even before their delay has passed
  restart,
  await_ready,  ///< starts the server if necessary, and puts it back into load balancing once it is healthy
  observe,      ///< fails unless the server stays healthy for `time`
  read_output,  ///< always fails, with `message` followed by the last lines of the server's output
};

[[nodiscard]] constexpr bool stores_change(action what) noexcept {
  return what == action::store_progress || what == action::review_progress || what == action::store_record ||
         what == action::commit_target || what == action::drop_target;
}

/// An action that the rollout's state machine requests. Its caller performs it, and reports the outcome with `ticket`.
struct effect {
  action what{};
  std::uint64_t ticket{0};
  std::vector<std::string> subjects{};  ///< the servers to act on; for `ping_nodes`, the nodes
  duration time{};
  std::string message{};
  std::shared_ptr<const record> progress{};  ///< the rollout's state to store; null unless the action writes
};

/// The result that a waiting operator has requested of a rollout.
enum class goal : std::uint8_t { complete, complete_without_down_nodes, undo, undo_without_down_nodes };

[[nodiscard]] constexpr bool undoes(goal wanted) noexcept {
  return wanted == goal::undo || wanted == goal::undo_without_down_nodes;
}
/// Whether the operator has given `--allow-down`.
[[nodiscard]] constexpr bool allows_down(goal wanted) noexcept {
  return wanted == goal::complete_without_down_nodes || wanted == goal::undo_without_down_nodes;
}

/// A rollout's final answers: one for operators who asked to complete it, and one for those who asked to undo it.
struct ending {
  result<void> completed{};
  result<void> undone{};
  bool is_unfinished{false};  ///< the rollout is interrupted, or is left to the next master
};

}  // namespace muster::grid::rollout
