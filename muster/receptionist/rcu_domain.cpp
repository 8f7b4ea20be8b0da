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
    const std::size_t current = current_column_.load(std::memory_order_relaxed) & 1U;
    // New readers increment the counters of column `current`, so check the other column first. Once all its counters
    // are zero, switch new readers to that column. The counters of `current` can then fall to zero too.
    const std::size_t other = current ^ 1U;
    if (!seen_empty_[other]) {
      if (!is_empty(other)) return;
      seen_empty_[other] = true;
    }
    if (seen_empty_[current]) break;
    current_column_.store(other, std::memory_order_seq_cst);
  }
  if (!seen_empty_[0] || !seen_empty_[1]) return;
  // Move the tasks out of `draining_` before running them, because a task may drop an `actor_ref` and so run arbitrary
  // destructors.
  for (task& release : std::exchange(draining_, {})) release();
}

}  // namespace muster::receptionist
