#pragma once

#include <string_view>

#include "muster/actor/kernel/ref_target.hpp"

namespace muster::actor_kernel {

/// Creates the targets of refs on demand for all actor paths that begin with a given prefix: see
/// `kernel_state::add_mount`. Any thread may call it.
class mount {
 public:
  mount() = default;
  mount(const mount&) = delete;
  mount& operator=(const mount&) = delete;
  virtual ~mount() = default;

  /// Returns the ref target for `suffix`, the part of an actor path after this mount's prefix. Returns null if there is
  /// none.
  [[nodiscard]] virtual ref_target_ptr find(std::string_view suffix) = 0;
};

}  // namespace muster::actor_kernel
