#pragma once

#include <functional>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::grid::registry {

/// Holds callbacks until a condition on the replica's state is met, or a deadline passes. Use it only on the strand.
class state_waiters {
 public:
  using condition = std::function<bool()>;
  using done = std::function<void(const result<void>&)>;

  /// Calls `then` in the first `turn` in which the condition holds or the deadline has passed. It fails only if the
  /// replica stops.
  void add(condition holds, instant deadline, done then);

  void turn(instant now);
  [[nodiscard]] instant next_deadline() const noexcept;
  void close() noexcept { is_closed_ = true; }

 private:
  struct waiter {
    condition holds;
    instant deadline;
    done then;
  };

  std::vector<waiter> waiters_;
  bool is_closed_{false};
};

}  // namespace muster::grid::registry
