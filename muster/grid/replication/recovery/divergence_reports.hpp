#pragma once

#include <map>
#include <string>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/common/shared_state.hpp"

namespace muster::replication {

/// Remembers the running replicas of this database whose data contradicts this one's: a copy that is a second master,
/// a former master that cannot follow, or one with other rows after the same change. None can be settled without an
/// operator.
class divergence_reports {
 public:
  explicit divergence_reports(shared_state& shared) noexcept : shared_{shared} {}

  /// Called whenever another replica describes itself.
  void observe(const self_description& other, instant now);
  /// A message with the remedy, by the other replica's name.
  [[nodiscard]] std::map<std::string, std::string> current(instant now) const;

 private:
  struct report {
    std::string name;
    std::string message;
    bool is_about_rows{false};  ///< such a report lasts until the digests can be compared again
    instant ends_at;            ///< extended whenever that process is heard from
  };

  shared_state& shared_;
  std::map<uuid, report> by_incarnation_;
};

}  // namespace muster::replication
