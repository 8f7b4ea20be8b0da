#pragma once

#include <map>
#include <set>
#include <string>

#include "muster/grid/node/file_keeper.hpp"

namespace muster::grid_node {

/// Keeps the plans of the servers that can start without a replica on the node's disk. If the node has no source after
/// its start, they stand in for an assignment until the first real one.
class plan_store {
 public:
  using plan_map = std::map<std::string, descriptor::server_plan>;

  explicit plan_store(context& shared);

  /// The node has accepted this assignment, but keeps its own plans of `kept`.
  void note(const node_protocol::assignment& message, const std::set<std::string>& kept);
  /// True once, when the node has waited in vain. A source that is heard gets more time.
  [[nodiscard]] bool poll_due(bool hears_source);
  [[nodiscard]] const plan_map& plans() const noexcept { return plans_; }
  [[nodiscard]] instant next_deadline() const noexcept { return std::min(due_at_, file_.next_deadline()); }

  /// Asks the host to store the plans if they have changed. Call it after each batch of inputs.
  void store();
  /// Returns false if the action was not that of `store`.
  bool handle(const action_done& done) { return file_.handle(done); }

 private:
  context& shared_;
  file_keeper file_;
  plan_map plans_;
  uuid database_;  ///< of `plans_`; none if the node has not read them from its file
  instant due_at_{instant_never};
};

}  // namespace muster::grid_node
