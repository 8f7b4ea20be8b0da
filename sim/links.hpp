#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"

namespace muster::sim {

/// Identifies a simulated machine. It stays the same when the machine's processes restart.
using node_index = std::size_t;

/// The delay, loss and duplication of a link.
struct link_quality {
  duration delay_min{std::chrono::microseconds{100}};
  duration delay_max{std::chrono::milliseconds{2}};
  std::uint32_t lost_per_thousand{0};
  std::uint32_t duplicated_per_thousand{0};
};

/// The links between machines. Each direction of a link can be cut separately. A simulated network asks this class how
/// long to delay a message, and whether to drop or duplicate it.
class links {
 public:
  links(std::size_t nodes, prng& random) : nodes_{nodes}, random_{random}, cuts_(nodes * nodes, false) {}

  void set_quality(const link_quality& new_quality) noexcept { quality_ = new_quality; }
  [[nodiscard]] const link_quality& quality() const noexcept { return quality_; }
  void set_cut(node_index from, node_index to, bool cut) { cuts_[from * nodes_ + to] = cut; }
  void heal_all() { std::fill(cuts_.begin(), cuts_.end(), false); }
  [[nodiscard]] bool is_cut(node_index from, node_index to) const { return cuts_[from * nodes_ + to]; }

  [[nodiscard]] duration delay() {
    const auto span = static_cast<std::uint64_t>((quality_.delay_max - quality_.delay_min).count());
    return quality_.delay_min + duration{static_cast<duration::rep>(random_.below(span + 1))};
  }
  [[nodiscard]] bool should_drop() { return random_.chance(quality_.lost_per_thousand, 1000); }
  [[nodiscard]] bool should_duplicate() { return random_.chance(quality_.duplicated_per_thousand, 1000); }

 private:
  std::size_t nodes_;
  prng& random_;
  link_quality quality_;
  std::vector<bool> cuts_;
};

}  // namespace muster::sim
