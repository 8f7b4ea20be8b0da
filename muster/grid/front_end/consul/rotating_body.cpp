#include "muster/grid/front_end/consul/rotating_body.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace muster::grid::front_end::consul {

rotating_body::rotating_body(std::string text, std::vector<std::size_t> nearest_ends, std::size_t seed)
    : text_{std::make_shared<const std::string>(std::move(text))}, ends_{std::move(nearest_ends)}, seed_{seed} {
  // Limit the memory for the rotated copies of the body. A long list then gets only some of its rotations, and `seed`
  // determines which.
  constexpr std::size_t turns_bytes_max = std::size_t{2} << 20U;
  if (ends_.size() > 1) turns_.resize(std::clamp<std::size_t>(turns_bytes_max / text_->size(), 1, ends_.size()));
}

std::shared_ptr<const std::string> rotating_body::next() {
  if (turns_.empty()) return text_;
  turn_ = (turn_ + 1) % turns_.size();
  const std::size_t split = ends_[(seed_ + turn_) % ends_.size()];
  if (split == ends_.back()) return text_;
  auto& rotated = turns_[turn_];
  if (!rotated) {
    const std::string_view nearest{text_->data(), ends_.back()};
    rotated = std::make_shared<const std::string>(fmt::format(
        "[{},{}{}", nearest.substr(split + 1), nearest.substr(1, split - 1), text_->substr(nearest.size())));
  }
  return rotated;
}

}  // namespace muster::grid::front_end::consul
