#pragma once

#include <string>
#include <vector>

#include "muster/grid/registry/state/published_state.hpp"

namespace muster::grid::registry {

struct grid_problem {
  services::problems::reported_problem problem;  ///< its message is the summary, which every reader may see
  std::string secret_detail;
  std::vector<std::string> replicas;  ///< those that have found it, sorted
  bool is_found_here{false};
};

/// The problems that this replica has found, and those that the other active replicas report, each once. Causes come
/// before their consequences. Without a master, the other replicas' reports may be old, and are left out.
[[nodiscard]] std::vector<grid_problem> grid_problems_of(const published_state& state);

/// A state that an operator has requested, and in which a promise does not hold. It is not a problem.
struct notice {
  std::string_view kind;
  std::string message;
};

[[nodiscard]] std::vector<notice> notices_of(const published_state& state, bool is_failover_paused);

}  // namespace muster::grid::registry
