#pragma once

#include <cstddef>
#include <string>

#include "sim/replicas/cluster.hpp"

namespace muster::sim::replicas {

/// The liveness phase. All faults end. The operator chooses one master, restarts the replicas that run in another role,
/// and waits. A slave that is rightly refused, because it has another history, becomes a copy of the master. It is a
/// violation if a slave is refused without a reason, or is not active in time.
class recovery {
 public:
  explicit recovery(cluster& on) : cluster_{on} {}

  /// Runs until the phase ends or the checker finds a violation.
  void run();

 private:
  void heal();
  [[nodiscard]] node_index choose_master();
  void assign_roles();
  void refused_start(node_index index);
  /// Runs events until `holds` returns true, for at most `bound`. Calls `holds` every 20 ms.
  template <typename Condition>
  bool wait_until(Condition holds, duration bound);
  /// Whether this replica's roster has all replicas, the master first, with their present endpoints.
  [[nodiscard]] bool knows_all(node_index index);
  [[nodiscard]] bool converged();
  /// Follows the advice in the refusals: a slave with another history becomes a copy, and the master starts with
  /// --force.
  void follow_refusal_advice();
  void check_change_goes_through();
  [[nodiscard]] std::string describe_all();

  cluster& cluster_;
  node_index master_{0};
  std::size_t forced_{0};
};

}  // namespace muster::sim::replicas
