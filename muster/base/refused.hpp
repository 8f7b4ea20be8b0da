#pragma once

#include <stdexcept>
#include <utility>

#include "muster/base/error.hpp"

namespace muster {

/// Thrown by functions that do not return a `result`, such as `spawn` and the constructor of `actor_system`. Variants
/// such as `try_spawn` return the same error in a `result` instead.
class refused : public std::runtime_error {
 public:
  explicit refused(error cause) : std::runtime_error{cause.message}, cause_{std::move(cause)} {}
  [[nodiscard]] const error& cause() const noexcept { return cause_; }

 private:
  error cause_;
};

}  // namespace muster
