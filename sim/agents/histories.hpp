#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>
#include "muster/grid/services/agents/agent_snapshot.hpp"

namespace muster::sim::agents {

/// The states that each instance has had at its owner, and how far each reader has come in them.
class histories {
 public:
  void record(const grid::catalog::hosted& owner);
  void forget_reader(std::size_t reader) { positions_.erase(reader); }
  /// Returns the name of an instance whose state is older than one that the reader has shown before, or nothing.
  [[nodiscard]] std::string find_regression(std::size_t reader, const grid::services::agents::agent_snapshot& known);

 private:
  using place = grid::services::place;
  /// Null stands for absence, which is also the first state.
  using state_list = std::vector<std::shared_ptr<const grid::catalog::registration>>;

  std::map<std::string, std::map<place, state_list>> states_;  ///< by owner
  std::map<std::size_t, std::map<place, std::size_t>> positions_;
};

}  // namespace muster::sim::agents
