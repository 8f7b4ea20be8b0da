#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>

#include "muster/base/instant.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::apps {

/// How long a command waits for a peer that hangs.
struct command_timeouts {
  /// Reads `Muster.Command.Timeout`.
  [[nodiscard]] static result<command_timeouts> of(const config::property_map& properties);

  duration silence{std::chrono::seconds{30}};  ///< until the command gives up

  /// How long a peer may be silent before the command tries another replica.
  [[nodiscard]] duration failover() const { return std::min<duration>(std::chrono::seconds{3}, silence / 3); }
  /// How long the command waits before it says for what.
  [[nodiscard]] duration notice() const { return std::min<duration>(std::chrono::seconds{5}, silence / 2); }
  /// When the command gives up, unless a peer shows that it works.
  [[nodiscard]] instant deadline() const;
};

/// Records whether the command's peer has just shown that it works, or has yet to show it. This state belongs to the
/// whole process, so that reconnecting does not restart `command_timeouts::deadline`.
void set_peer_works(bool works);

/// Waits for the answers on one connection, for as long as the peer shows that it works. An open connection does not
/// show that, and neither does the answer to a read: a replica whose disk hangs still answers reads from memory. So the
/// watch probes the peer while the connection is in use. It is thread-safe.
class peer_watch {
 public:
  /// Returns whether the peer has shown within the timeout that it works. It must return soon after a stop request.
  using probe = std::function<bool(duration timeout, const std::stop_token&)>;
  enum class request_kind : std::uint8_t {
    change,
    read,
    hasty_read,  ///< fails after `command_timeouts::failover`, because the caller can ask elsewhere
  };

  /// `peer` is its name in messages, such as "the registry".
  peer_watch(std::string peer, command_timeouts timeouts);
  peer_watch(const peer_watch&) = delete;
  peer_watch& operator=(const peer_watch&) = delete;
  ~peer_watch();

  /// Runs `call` on another thread, and returns its result. If the peer stays silent, it stops `call` through its
  /// `std::stop_token`, and fails with `outcome_unknown`. After the deadline, all later calls fail at once.
  template <typename Call>
  [[nodiscard]] std::invoke_result_t<Call, std::stop_token> await(request_kind kind, const probe& ask,
                                                                  const Call& call) {
    if (has_given_up_) return fail(silence());
    const std::stop_source interruption;
    auto pending = os::start_call("request", std::bind_front(call, interruption.get_token()));
    const auto is_answered = [&](duration time) { return pending.wait_for(time) == std::future_status::ready; };
    if (watch(kind, ask, is_answered)) return pending.get();
    interruption.request_stop();
    return fail(silence());
  }
  [[nodiscard]] bool has_given_up() const noexcept { return has_given_up_; }

 private:
  [[nodiscard]] bool watch(request_kind kind, const probe& ask, const std::function<bool(duration)>& is_answered);
  void keep_probing(const probe& ask);
  [[nodiscard]] error silence() const;

  const std::string peer_;
  const command_timeouts timeouts_;
  std::atomic<bool> has_given_up_{false};
  std::stop_source end_;
  checked_mutex mutex_;
  instant next_probe_at_ MUSTER_GUARDED_BY(mutex_);
  os::pending_call<void> probe_ MUSTER_GUARDED_BY(mutex_);
};

/// If the outcome of a change is unknown, adds how to find it out. `resource` is the first segment of the change's
/// route below `/api/v1/`.
[[nodiscard]] error with_advice_on_outcome(std::string_view resource, error cause);

}  // namespace muster::apps
