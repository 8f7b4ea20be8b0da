#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/actor/kernel/timer_key.hpp"
#include "muster/base/instant.hpp"

namespace muster::cluster {

/// Tracks the period between a node's decision to leave and the announcement of its leave. During this period, peers
/// can still get answers from actors that they found earlier, and this node's last messages arrive before the update
/// that it has left. Internal to this folder.
///
/// The period ends when there has been no traffic for `quiet`, or at the latest after `timeout`. Outgoing asks and
/// answers in either direction do not count as traffic, because the node waits for them afterwards.
///
/// A silent peer may just be stalled. So the node asks its peers to confirm that they have seen the withdrawal of its
/// registrations. While a confirmation is missing, only the timeout ends the period.
class drain_period {
 public:
  drain_period(duration quiet, duration timeout, instant now, instant last_message)
      : quiet_{quiet},
        timeout_at_{actor_kernel::deadline_after(now, timeout)},
        quiet_at_{last_message == instant::min() ? now : std::clamp(quiet_after(last_message), now, timeout_at_)} {}

  [[nodiscard]] bool has_requested_confirmations() const noexcept { return unconfirmed_.has_value(); }
  void await_confirmations(std::set<actor_node> peers) { unconfirmed_ = std::move(peers); }
  void handle_confirmed(const actor_node& peer, instant now) {
    if (stop_waiting_for(peer)) restart_silence(now);
  }
  /// Stops waiting for this peer's confirmation. Returns whether the confirmation was still outstanding.
  bool stop_waiting_for(const actor_node& peer) { return unconfirmed_ && unconfirmed_->erase(peer) != 0; }
  void handle_sent(instant now) { restart_silence(now); }
  /// Records an incoming request, which restarts the quiet time. It does not count as a possibly lost message
  /// (`has_late_message`), because a request that comes too late fails with an error that is safe to retry.
  void handle_request(instant now) { restart_silence(now); }
  void handle_received(instant now) {
    restart_silence(now);
    has_late_message_ = quiet_after(now) > timeout_at_;
  }

  [[nodiscard]] bool is_over(instant now) const noexcept { return now >= deadline(); }
  [[nodiscard]] instant deadline() const noexcept { return awaits_confirmation() ? timeout_at_ : quiet_at_; }
  [[nodiscard]] bool awaits_confirmation() const noexcept { return unconfirmed_ && !unconfirmed_->empty(); }
  /// Whether messages were still arriving shortly before the timeout.
  [[nodiscard]] bool has_late_message() const noexcept { return has_late_message_; }
  /// The names of the peers whose confirmation is missing.
  [[nodiscard]] std::vector<std::string> awaited_names() const {
    std::vector<std::string> names;
    if (!unconfirmed_) return names;
    for (const actor_node& peer : *unconfirmed_) names.push_back(peer.name);
    return names;
  }

 private:
  [[nodiscard]] instant quiet_after(instant message) const noexcept {
    return actor_kernel::deadline_after(message, quiet_);
  }
  void restart_silence(instant now) { quiet_at_ = std::min(timeout_at_, quiet_after(now)); }

  duration quiet_;
  instant timeout_at_;
  instant quiet_at_;
  bool has_late_message_{false};  // a message has arrived within `quiet_` of the timeout
  std::optional<std::set<actor_node>> unconfirmed_;
};

}  // namespace muster::cluster
