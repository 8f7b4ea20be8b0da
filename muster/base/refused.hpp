#pragma once

#include <stdexcept>
#include <utility>

#include "muster/base/error.hpp"

namespace muster {

/// Thrown by functions that have no result for an error, such as `spawn` and the constructor of `actor_system`.
/// `try_spawn` and its like return the same error as a result.
class refused : public std::runtime_error {
 public:
  explicit refused(error cause) : std::runtime_error{cause.message}, cause_{std::move(cause)} {}
  [[nodiscard]] const error& cause() const noexcept { return cause_; }

 private:
  error cause_;
};

}  // namespace muster
