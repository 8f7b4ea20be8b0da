#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "sim/replicas/arbiter.hpp"
#include "sim/replicas/node.hpp"

namespace muster::sim::replicas {

/// Checks how replicas treat an operator's commands. Each function returns the violation, or an empty text.
///
/// 1. A running process answers each command, once.
/// 2. A replica does not report that it was promoted while it still has a rejoin to carry out.
/// 3. A rejoin is no reason to reject a pause or a forced promotion.
/// 4. Only a `resume` ends a pause of failover.
class command_checker {
 public:
  void on_command(node_index index, ticket id, const command& issued) { open_.emplace(id, entry{index, issued}); }
  [[nodiscard]] bool is_command(ticket id) const { return open_.contains(id); }
  [[nodiscard]] bool has_open_commands() const noexcept { return !open_.empty(); }
  [[nodiscard]] std::string on_completion(const node& replica, ticket id, const result<grid::lineage::serial>& outcome);
  [[nodiscard]] std::string on_effects(const node& replica, const grid::replication::ready& effects,
                                       const simulated_arbiter& arbiter) const;
  void on_ended(node_index index);

 private:
  struct entry {
    node_index node;
    command issued;
  };

  std::map<ticket, entry> open_;
};

}  // namespace muster::sim::replicas
