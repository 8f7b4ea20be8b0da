#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace muster::grid::front_end::consul {

/// A response body whose nearest items appear in a rotated order on each use. This spreads the load, because callers
/// take the first item of a list that is sorted by distance.
class rotating_body {
 public:
  rotating_body() = default;
  /// `nearest_ends` has the offset in `text` at which each rotating item ends. `seed` chooses the initial rotation.
  rotating_body(std::string text, std::vector<std::size_t> nearest_ends, std::size_t seed);

  [[nodiscard]] std::shared_ptr<const std::string> next();
  /// The memory that is used once all rotations are built.
  [[nodiscard]] std::size_t size_bytes() const noexcept { return text_ ? text_->size() * (1 + turns_.size()) : 0; }

 private:
  std::shared_ptr<const std::string> text_;
  std::vector<std::size_t> ends_;
  std::size_t seed_{0};
  std::vector<std::shared_ptr<const std::string>> turns_;  ///< the rotations, each built on first use
  std::size_t turn_{0};
};

}  // namespace muster::grid::front_end::consul
