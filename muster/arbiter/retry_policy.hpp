#pragma once

#include <cstdint>
#include <optional>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"

// The rules that keep the clients of a slow arbiter from overloading it. These classes do no I/O and read no clock.
// docs/guide/recovery.md#arbiters states the rules for users.
namespace muster::arbiter {

/// Exponential backoff for calls to the arbiter. It delays a call only after a failure. While the caller's lease is
/// still valid, the delay ends before the lease's last third, which leaves time to renew it.
class call_backoff {
 public:
  call_backoff(duration lease, std::uint64_t seed) noexcept : lease_{lease}, random_{seed} {}

  /// Resets the backoff after a successful call. `called_at` is when that call was queued; the lease counts from then.
  void handle_answer(instant called_at) noexcept;
  /// Delays the next call, because a call has failed at all endpoints. `retry_after` is the delay that the arbiter has
  /// asked for, or zero.
  void handle_failure(duration retry_after, instant now) noexcept;

  [[nodiscard]] instant next_call_at() const noexcept { return next_call_at_; }

 private:
  const duration lease_;
  prng random_;
  duration delay_{};  ///< the delay after the next failure, without jitter
  instant lease_end_{instant::min()};
  instant next_call_at_{};
};

/// Decides when to log in to one etcd endpoint again, and how long the login may take. A login costs etcd a password
/// hash, which it computes even if the client has stopped waiting.
class login_policy {
 public:
  /// `timeout` is the timeout of an ordinary request.
  login_policy(duration lease, duration timeout) noexcept;

  void handle_answer() noexcept { unanswered_since_.reset(); }
  /// Records that a request with the token got no answer. Returns true if the token should be replaced. Replacing it
  /// can help because, after a restore from a backup, etcd does not reject a token that is newer than the backup, but
  /// lets the request hang.
  [[nodiscard]] bool handle_no_answer(instant sent_at, instant now) noexcept;
  /// Records the end of a login. If it was sent and got no answer, `unanswered_for` is how long it waited; otherwise
  /// zero.
  void handle_login_end(duration unanswered_for) noexcept;

  [[nodiscard]] duration login_timeout() const noexcept { return login_timeout_; }

 private:
  /// How long requests may go unanswered before the token is replaced. Also the timeout of the first login.
  const duration silence_limit_;
  duration login_timeout_;
  std::optional<instant> unanswered_since_;
};

}  // namespace muster::arbiter
