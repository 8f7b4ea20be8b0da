#pragma once

#include <optional>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/common/shared_state.hpp"

namespace muster::grid::replication {

/// Remembers a running replica with newer data than this one, so that clients can be redirected to it. For a slave, the
/// target is a master with which it has not caught up. For a master that has stepped down, it may also be a slave with
/// later changes.
class redirect_target {
 public:
  explicit redirect_target(const shared_state& shared) noexcept : shared_{shared} {}

  /// Called whenever another replica describes itself.
  void observe(const self_description& other, instant now);
  /// Forgets the target if it has long been silent, or is no longer needed. Call it after each input.
  void advance(instant now);
  [[nodiscard]] const std::optional<self_description>& target() const noexcept { return target_; }

 private:
  [[nodiscard]] bool has_newer_data(const self_description& other) const;

  const shared_state& shared_;
  std::optional<self_description> target_;
  instant heard_at_{};
};

}  // namespace muster::grid::replication
