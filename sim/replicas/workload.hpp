#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "muster/base/bytes.hpp"
#include "muster/base/prng.hpp"

namespace muster::sim::replicas {

/// A change that a simulated administrator or server proposes.
struct generated_change {
  bytes encoded;
  /// True if no other change of this simulation run has the same bytes. The checker can then identify it by its bytes.
  bool unique{false};
  std::string description;  ///< for the trace
};

/// Generates random changes of objects, adapters and small applications. It uses few names, so that changes often
/// replace or remove the entries of earlier changes. Some changes are malformed.
class workload {
 public:
  workload(prng& random, std::size_t name_count, std::uint32_t invalid_percent) noexcept
      : random_{random}, name_count_{name_count}, invalid_percent_{invalid_percent} {}

  [[nodiscard]] generated_change next();

 private:
  [[nodiscard]] bytes next_valid();
  [[nodiscard]] bytes next_invalid();
  /// Returns a different string on each call.
  [[nodiscard]] std::string unique_text();

  prng& random_;
  std::size_t name_count_;
  std::uint32_t invalid_percent_;
  std::uint64_t text_counter_{0};
  bool has_unique_text_{false};  // the change being generated contains a `unique_text()`
};

}  // namespace muster::sim::replicas
