#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "muster/base/result.hpp"
#include "muster/base/task.hpp"

namespace muster::registry {

/// Starts changes of applications in the order of their arrival. A change that is computed from the published state, or
/// checked against it, waits until all earlier changes are published or refused. Later changes cannot overtake it, so
/// it is applied to the same applications that it has read. An `independent` change starts without waiting for earlier
/// ones to finish, and may share a commit with them. Use the queue only on the registry's strand.
class change_queue {
 public:
  enum class kind : std::uint8_t { independent, reads_state };

  static constexpr std::size_t waiting_max = 1000;

  /// Calls `start` now or later. `limit_exceeded` if too many changes wait.
  [[nodiscard]] result<void> push(kind change_kind, task start);
  /// Call it once for each started change, when the change is published or refused. `start` itself may call it.
  void finish();

 private:
  struct waiting_change {
    kind change_kind{};
    task start;
  };

  void start_next();

  std::deque<waiting_change> waiting_;
  std::size_t running_count_{0};
  bool is_starting_{false};
};

}  // namespace muster::registry
