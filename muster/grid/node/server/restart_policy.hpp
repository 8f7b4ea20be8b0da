#pragma once

#include <algorithm>
#include <optional>

#include "muster/grid/node/backoff.hpp"
#include "muster/grid/node/context.hpp"

namespace muster::grid::node {

/// Decides whether a server may start, and how soon it starts again by itself. An administrator or a failure can
/// *disable* the server, which forbids every start. A *delay* only holds back what the node does by itself: restarting
/// a server with the activation mode `always`, and retrying a failed installation.
class restart_policy {
 public:
  restart_policy(server_effects effects, bool is_enabled);

  /// Applies an administrator's decision, which also forgets the failures.
  void set_enabled(bool is_enabled);
  /// Call it when all data of the server is erased, which includes the "disabled" mark on disk.
  void note_data_erased() noexcept { is_disabled_ = false; }
  /// Disables an enabled server, if `options::disable_on_failure` says so.
  void disable_after_failure();
  /// Enables a server that a failure has disabled for a limited time.
  void end_temporary_disabling() noexcept;
  /// Ends all consequences of failures: the disabling, the delay and the backoff.
  void forget_failures() noexcept;

  /// Delays the next start, for longer with each call.
  void delay_restart();
  /// Delays the next attempt to install the server, by the longest delay.
  void delay_install();
  void cancel_delay() noexcept { restart_at_.reset(); }
  /// Resets the backoff if the process has run for long enough.
  void note_exit(const process_ended& ended, duration uptime) noexcept;
  void reset_backoff() noexcept { backoff_.reset(); }

  /// Ends the delay and the disabling once their time is over. Call it at `next_deadline`.
  void advance();
  [[nodiscard]] instant next_deadline() const noexcept {
    return std::min(restart_at_.value_or(instant_never), disabled_until_.value_or(instant_never));
  }

  /// A server of a drained node counts as disabled.
  [[nodiscard]] bool is_enabled() const noexcept {
    return !is_disabled_ && !disabled_until_ && !effects_.shared.drained_at;
  }
  /// Fails with `unavailable` and the reason, unless the server `is_enabled`.
  [[nodiscard]] result<void> may_start() const;
  [[nodiscard]] bool is_disabled_by_administrator() const noexcept { return is_disabled_; }
  [[nodiscard]] bool is_disabled_by_failure() const noexcept { return disabled_until_.has_value(); }
  [[nodiscard]] bool is_delayed() const noexcept { return restart_at_.has_value(); }

 private:
  const server_effects effects_;
  bool is_disabled_;
  std::optional<instant> disabled_until_;
  backoff backoff_;
  std::optional<instant> restart_at_;
};

}  // namespace muster::grid::node
