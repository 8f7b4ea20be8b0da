#include "muster/receptionist/rcu_domain.hpp"

#include <algorithm>
#include <utility>

namespace muster::receptionist {

bool rcu_domain::is_empty(std::size_t column) const noexcept {
  return std::ranges::all_of(
      stripes_, [&](const stripe& counters) { return counters.readers[column].load(std::memory_order_seq_cst) == 0; });
}

void rcu_domain::reclaim() {
  if (draining_.empty()) {
    if (retired_.empty()) return;
    draining_ = std::exchange(retired_, {});
    seen_empty_ = {};
  }
  for (int pass = 0; pass < 2; ++pass) {
    const std::size_t current = column_.load(std::memory_order_relaxed) & 1U;
    // Readers count themselves in one of two columns of counters, and new readers use `current`. Check the other column
    // first. Once it is empty, send new readers there, so that `current` can become empty too.
    const std::size_t other = current ^ 1U;
    if (!seen_empty_[other]) {
      if (!is_empty(other)) return;
      seen_empty_[other] = true;
    }
    if (seen_empty_[current]) break;
    column_.store(other, std::memory_order_seq_cst);
  }
  if (!seen_empty_[0] || !seen_empty_[1]) return;
  // Move the tasks out of `draining_` before running them: they may release refs, which runs other code.
  for (task& release : std::exchange(draining_, {})) release();
}

}  // namespace muster::receptionist
