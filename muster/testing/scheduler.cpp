#include "muster/testing/scheduler.hpp"

#include <algorithm>
#include <utility>

namespace muster::sim {

void scheduler::at(instant due, task action) {
  queue_.push_back({std::max(due, now_), next_order_++, std::move(action)});
  std::push_heap(queue_.begin(), queue_.end(), runs_later{});
}

bool scheduler::run_one() {
  if (queue_.empty()) return false;
  std::pop_heap(queue_.begin(), queue_.end(), runs_later{});
  entry next = std::move(queue_.back());
  queue_.pop_back();
  now_ = next.due;
  ++events_run_;
  next.action();
  return true;
}

bool scheduler::run_one_until(instant deadline) {
  if (!queue_.empty() && queue_.front().due <= deadline) return run_one();
  if (deadline != instant_never) now_ = std::max(now_, deadline);
  return false;
}

}  // namespace muster::sim
