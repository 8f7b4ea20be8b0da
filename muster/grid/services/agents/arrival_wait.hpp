#pragma once

#include <set>
#include <string>

#include "muster/base/instant.hpp"

namespace muster::grid::services::agents {

/// Computes how long a starting replica waits for the agents that were alive before. If the replica answered lookups
/// earlier, its lists would be incomplete, and load balancers would drop healthy instances.
class arrival_wait {
 public:
  /// `from` is the time by which all live agents will be trying to connect. `expected` names the agents to wait for,
  /// but is only a hint: they may have died, and others may arrive.
  arrival_wait(instant from, std::set<std::string> expected);

  void handle_arrival(const std::string& agent, instant now);
  [[nodiscard]] instant end() const noexcept;

 private:
  instant from_;
  instant last_arrival_;
  std::set<std::string> expected_;
};

}  // namespace muster::grid::services::agents
