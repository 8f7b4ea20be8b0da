#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/grid/services/problems/problem.hpp"

namespace muster::grid::services::problems {

/// Selects the problems that a replica puts into its report. Each change of a report is sent to all replicas and
/// stored by them. So a problem is added only once it has lasted for `interval`, but is removed as soon as it ends.
/// Sans-IO, and owned by one strand.
class problem_selection {
 public:
  static constexpr std::size_t problems_max = 32;  ///< causes are selected before their consequences
  static constexpr std::size_t text_bytes_max = 600;
  static constexpr duration interval = std::chrono::seconds{1};

  void update(const problem_map& found, instant now);
  /// The messages lack the details that may contain secrets.
  [[nodiscard]] std::vector<reported_problem> selected() const;
  [[nodiscard]] instant next_deadline() const noexcept { return due_at_; }

 private:
  problem_map candidates_;  ///< the problems at the start of the current interval
  instant due_at_{instant_never};
  std::map<std::string, reported_problem> selected_;  ///< by `problem::key`
};

}  // namespace muster::grid::services::problems
