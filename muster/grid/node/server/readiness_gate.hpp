#pragma once

#include "muster/grid/node/context.hpp"

namespace muster::grid::node {

/// Keeps a server out of its replica groups and service discovery during a rolling update or restart. Its groups still
/// use it as a last resort. `withdraw_server` takes it out before the restart, and `await_server_ready` puts it back
/// once the new process is healthy. The class answers each of these requests exactly once.
class readiness_gate {
 public:
  explicit readiness_gate(context& shared) : shared_{shared} {}

  /// Takes the server out of load balancing, and answers the caller after `delay`. The withdrawal expires soon
  /// afterwards, unless the process is stopped.
  void withdraw(const caller& requester, duration delay);
  void await_ready(const caller& requester);
  /// Keeps a withdrawn server out of load balancing during its restart. Call it while a process stops or starts, and
  /// when it has stopped.
  void note_restart();
  void note_failure() noexcept { has_failed_ = true; }
  /// Answers the requests that are due. A `verdict` answers the pending `await_server_ready` requests, so pass one only
  /// if `is_pending` is true.
  void advance(const std::optional<result<void>>& verdict, bool is_assigned);
  [[nodiscard]] instant next_deadline() const noexcept;

  [[nodiscard]] bool is_pending() const noexcept { return !waiters_.empty(); }
  /// Whether the server has failed since the pending `await_server_ready` request arrived.
  [[nodiscard]] bool has_failed() const noexcept { return has_failed_; }
  /// Whether the server was out of load balancing at the last `advance`.
  [[nodiscard]] bool is_withdrawn() const noexcept { return is_withdrawn_; }

 private:
  context& shared_;
  std::multimap<instant, caller> withdrawal_waiters_;  ///< keyed by the time at which to answer
  std::vector<caller> waiters_;
  instant withdrawn_until_{};
  bool is_withdrawn_{false};
  bool has_failed_{false};
};

}  // namespace muster::grid::node
