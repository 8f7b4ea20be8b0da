#include "muster/grid/registry/deploy/change_queue.hpp"

#include <utility>

#include "muster/base/invariant.hpp"

namespace muster::grid::registry {

result<void> change_queue::push(kind change_kind, task start) {
  if (waiting_.size() >= waiting_max) {
    return fail(errc::limit_exceeded, "{} application changes are already waiting; try again later", waiting_max);
  }
  waiting_.push_back({change_kind, std::move(start)});
  start_next();
  return {};
}

void change_queue::finish() {
  MUSTER_INVARIANT(running_count_ != 0, "only a started change finishes");
  --running_count_;
  start_next();
}

void change_queue::start_next() {
  // Prevents recursion: a change that is refused immediately calls `finish`, which calls this function again.
  if (std::exchange(is_starting_, true)) return;
  while (!waiting_.empty() && (running_count_ == 0 || (waiting_.front().change_kind == kind::independent &&
                                                       last_started_ != kind::exclusive))) {
    last_started_ = waiting_.front().change_kind;
    auto start = std::move(waiting_.front().start);
    waiting_.pop_front();
    ++running_count_;
    start();
  }
  is_starting_ = false;
}

}  // namespace muster::grid::registry
