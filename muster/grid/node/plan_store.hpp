#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/node/context.hpp"

namespace muster::grid_node {

/// Keeps the plans of the servers that can start without a replica on the node's disk. If none answers after the
/// node's start, they stand in for an assignment until the first real one.
class plan_store {
 public:
  explicit plan_store(context& shared);

  /// The node has accepted this assignment.
  void note(const node_protocol::assignment& message);
  /// Returns the plans once, when the node has waited in vain. A replica with a session gets more time.
  [[nodiscard]] std::vector<descriptor::server_plan> poll_due(bool has_session);
  [[nodiscard]] instant next_deadline() const noexcept { return due_at_; }

  /// Asks the host to store the plans if they have changed. Call it after each batch of inputs.
  void store(const std::optional<uuid>& database);
  /// Returns false if the action was not that of `store`.
  bool handle(const action_done& done);

 private:
  [[nodiscard]] std::vector<descriptor::server_plan> all() const;

  context& shared_;
  std::map<std::string, descriptor::server_plan> plans_;
  instant due_at_{instant_never};
  bool is_stored_{true};
  bool has_failed_{false};
  std::optional<std::uint64_t> ticket_;  ///< of the write that is under way
  instant retry_at_{};
};

}  // namespace muster::grid_node
