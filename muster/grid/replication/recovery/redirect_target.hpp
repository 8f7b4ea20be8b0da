#pragma once

#include <optional>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/common/shared_state.hpp"

namespace muster::replication {

/// Remembers a running replica that knows better than this one, so that clients can be sent there. For a slave that is
/// a master with which it has not caught up. A master that has stepped down also takes a slave with later changes.
class redirect_target {
 public:
  explicit redirect_target(const shared_state& shared) noexcept : shared_{shared} {}

  /// Called with what each other replica says about itself.
  void observe(const self_description& other, instant now);
  /// Call it after each input. It forgets a replica that has long been silent, or is no longer needed.
  void advance(instant now);
  [[nodiscard]] const std::optional<self_description>& target() const noexcept { return target_; }

 private:
  [[nodiscard]] bool knows_better(const self_description& other) const;

  const shared_state& shared_;
  std::optional<self_description> target_;
  instant heard_at_{};
};

}  // namespace muster::replication
