#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "muster/base/result.hpp"
#include "muster/base/task.hpp"

namespace muster::grid::registry {

/// Starts changes to applications in the order of their arrival. A `reads_state` change is computed from the committed
/// catalog, or checked against it. It waits until all earlier changes are committed or refused, and later changes
/// cannot overtake it. So the applications that it has read stay the same until it is applied. An `independent` change
/// starts without waiting for earlier ones to finish, and may share a commit with them. An `exclusive` change waits
/// like a `reads_state` one, and no later change starts before it has finished. Use the queue only on the registry's
/// strand.
class change_queue {
 public:
  enum class kind : std::uint8_t { independent, reads_state, exclusive };

  static constexpr std::size_t waiting_max = 1000;

  /// Calls `start` now or later. Fails with `limit_exceeded` if too many changes wait.
  [[nodiscard]] result<void> push(kind change_kind, task start);
  /// Reports that a started change has been committed or refused. Call it once for each change. The `start` task itself
  /// may call it.
  void finish();

 private:
  struct waiting_change {
    kind change_kind{};
    task start;
  };

  void start_next();

  std::deque<waiting_change> waiting_;
  std::size_t running_count_{0};
  kind last_started_{};
  bool is_starting_{false};
};

}  // namespace muster::grid::registry
