#pragma once

#include <map>
#include <string>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/common/shared_state.hpp"

namespace muster::grid::replication {

/// Tracks the running replicas of this database that conflict with this replica in a way that needs an operator:
/// - a second master on a copy of the database;
/// - a former master that cannot follow the current one;
/// - a replica that has different rows after the same change.
class divergence_reports {
 public:
  explicit divergence_reports(shared_state& shared) noexcept : shared_{shared} {}

  /// Called whenever another replica describes itself.
  void observe(const self_description& other, instant now);
  /// The open conflicts, as a map from the other replica's name to a message that includes the remedy.
  [[nodiscard]] std::map<std::string, std::string> current(instant now) const;

 private:
  struct report {
    std::string name;
    std::string message;
    /// The two replicas' rows differ; the report then stays until they can be compared again.
    bool is_about_rows{false};
    instant ends_at;  ///< when the report expires; extended by each description from the other replica
  };

  shared_state& shared_;
  std::map<uuid, report> by_incarnation_;
};

}  // namespace muster::grid::replication
