#pragma once

#include <set>
#include <string>
#include <vector>

#include "muster/grid/node/state_file_writer.hpp"

namespace muster::grid::node {

/// Stores the revocations that a node receives from replicas. It answers each `revocation_list` once the revocations
/// are on disk.
class revocation_store {
 public:
  explicit revocation_store(context& shared);

  /// Merges a replica's revocations into the node's list. Returns the names whose certificates are newly revoked.
  [[nodiscard]] std::vector<std::string> take(link_id link, const protocol::revocation_list& message);
  /// Writes changed revocations to disk, and then answers the waiting replicas. Call it after each batch of inputs.
  void advance();
  /// Handles the result of a write. Returns false if `done` is for another action.
  bool handle(const action_done& done) { return file_.handle(done); }
  [[nodiscard]] instant next_deadline() const noexcept { return file_.next_deadline(); }

 private:
  context& shared_;
  trust::revocations list_;
  state_file_writer file_;
  std::set<link_id> unanswered_;
};

}  // namespace muster::grid::node
