#pragma once

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/base/task.hpp"

namespace muster {

/// The interface of a *strand*: an executor that owns mutable state, such as the state of one replica. Functions run
/// one at a time, in the order in which they were posted, and never inside the call that posts them.
class executor {
 public:
  executor() = default;
  executor(const executor&) = delete;
  executor& operator=(const executor&) = delete;
  virtual ~executor() = default;

  /// Posts new work, such as a client's request. Fails with `limit_exceeded` if the queue is full and with
  /// `unavailable` after shutdown; the function is then destroyed. Any thread may call it.
  [[nodiscard]] virtual result<void> try_post(task function) = 0;

  /// Posts a continuation of work that was already accepted, ignoring the queue limit. After shutdown it returns false
  /// and destroys the function. Any thread may call it.
  virtual bool post(task function) = 0;

  /// The strand works in *turns*: it takes a batch of functions from its queue and runs them. `hook` runs at the end of
  /// each turn. Call this method on the strand, or before the first `post`.
  virtual void at_turn_end(task hook) = 0;

  /// Makes the executor wake up and run the `at_turn_end` hook by `deadline`, even if nothing is posted. Replaces the
  /// previous deadline. Call this method only from a function that this executor runs.
  virtual void wake_at(instant deadline) = 0;

  [[nodiscard]] virtual instant now() const = 0;
};

}  // namespace muster
