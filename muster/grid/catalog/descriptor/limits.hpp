#pragma once

#include <algorithm>
#include <cstddef>

/// The limits for expanding an application's descriptor, that is, for instantiating its templates and substituting its
/// variables. docs/reference/grid-guarantees.md states them for users.
namespace muster::grid::catalog::descriptor {

constexpr std::size_t nesting_max = 30;      ///< the longest chain of references among variables or property sets
constexpr std::size_t diagnostics_max = 20;  ///< the most problems, and the most warnings, listed for an application
constexpr std::size_t text_bytes_max = std::size_t{4} << 20U;  ///< the size of one value after expansion
constexpr std::size_t server_bytes_max = std::size_t{4} << 20U;
constexpr std::size_t application_bytes_max = std::size_t{128} << 20U;

/// The work that an expansion may still do, counted in bytes. It bounds both time and memory.
class work_budget {
 public:
  explicit work_budget(std::size_t bytes_max) noexcept : bytes_left_{bytes_max} {}

  /// Deducts `size` bytes plus a fixed overhead. Returns false if nothing is left.
  bool spend(std::size_t size) noexcept {
    bytes_left_ -= std::min(bytes_left_, size + overhead_bytes);
    return bytes_left_ != 0;
  }
  [[nodiscard]] std::size_t left() const noexcept { return bytes_left_; }

 private:
  static constexpr std::size_t overhead_bytes = 32;  // added to each charge, because even an empty string has a cost

  std::size_t bytes_left_;
};

}  // namespace muster::grid::catalog::descriptor
