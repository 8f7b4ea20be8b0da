#pragma once

#include <cstdint>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/task.hpp"

namespace muster::sim {

/// The virtual clock and the queue of future events. Time jumps from one event to the next. Events at the same instant
/// run in the order in which they were scheduled, so a run depends only on its seed.
class scheduler {
 public:
  [[nodiscard]] instant now() const noexcept { return now_; }
  [[nodiscard]] std::uint64_t events_run() const noexcept { return events_run_; }
  [[nodiscard]] bool empty() const noexcept { return queue_.empty(); }

  /// Schedules `action` for `due`, or for now if `due` has passed. A scheduled action cannot be cancelled.
  void at(instant due, task action);
  void after(duration delay, task action) { at(now_ + delay, std::move(action)); }

  /// Runs the earliest event. Returns false if there is none.
  bool run_one();
  /// Runs the earliest event if it is due by `deadline`. Otherwise advances the time to `deadline`, and returns false.
  bool run_one_until(instant deadline);

 private:
  struct entry {
    instant due;
    std::uint64_t order;
    task action;
  };
  struct runs_later {
    bool operator()(const entry& left, const entry& right) const noexcept {
      return left.due != right.due ? left.due > right.due : left.order > right.order;
    }
  };

  instant now_{};
  std::uint64_t next_order_{0};
  std::uint64_t events_run_{0};
  std::vector<entry> queue_;  // a heap with the earliest event on top
};

}  // namespace muster::sim
