#pragma once

#include <string_view>

#include "muster/actor/endpoint.hpp"

namespace muster::actor_kernel {

/// Creates endpoints (the targets of refs) on demand for all actor paths that begin with a given prefix: see
/// `kernel_state::add_mount`. Any thread may call it.
class mount {
 public:
  mount() = default;
  mount(const mount&) = delete;
  mount& operator=(const mount&) = delete;
  virtual ~mount() = default;

  /// The endpoint for the part of a path after the prefix, or null.
  [[nodiscard]] virtual endpoint_ptr find(std::string_view suffix) = 0;
};

}  // namespace muster::actor_kernel
