#pragma once

#include <set>
#include <string>

#include "muster/base/instant.hpp"

namespace muster::agents {

/// How long a replica that has started waits for the agents that were alive before. An earlier answer would make
/// proxies drop healthy instances.
class arrival_wait {
 public:
  /// All agents look for the replica by `from`. Others than the `expected` ones may come, and those may have died.
  arrival_wait(instant from, std::set<std::string> expected);

  void handle_arrival(const std::string& agent, instant now);
  [[nodiscard]] instant end() const noexcept;

 private:
  instant from_;
  instant last_arrival_;
  std::set<std::string> expected_;
};

}  // namespace muster::agents
