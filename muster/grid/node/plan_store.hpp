#pragma once

#include <map>
#include <set>
#include <string>

#include "muster/grid/node/state_file_writer.hpp"

namespace muster::grid::node {

/// Stores the plans of the servers that can start without a replica. If a starting node finds no replica to assign its
/// servers, it runs these plans until the first `assignment` arrives from a replica.
class plan_store {
 public:
  using plan_map = std::map<std::string, catalog::descriptor::server_plan>;

  explicit plan_store(context& shared);

  /// Updates the plans from an assignment that the node has accepted. The plans of the servers in `kept` stay as they
  /// are.
  void note(const protocol::assignment& message, const std::set<std::string>& kept);
  /// Returns true, once, when the node should stop waiting for a replica and start servers from the stored plans. The
  /// wait is extended while the replica that will assign the servers responds (`hears_source`).
  [[nodiscard]] bool poll_due(bool hears_source);
  [[nodiscard]] const plan_map& plans() const noexcept { return plans_; }
  [[nodiscard]] instant next_deadline() const noexcept { return std::min(due_at_, file_.next_deadline()); }

  /// Starts writing the plans to disk if they have changed. Call it after each batch of inputs.
  void store();
  /// Handles the result of `store`. Returns false if `done` is for another action.
  bool handle(const action_done& done) { return file_.handle(done); }

 private:
  context& shared_;
  state_file_writer file_;
  plan_map plans_;
  uuid database_;  ///< the database to which `plans_` belong; none until plans are loaded or assigned
  instant due_at_{instant_never};
};

}  // namespace muster::grid::node
