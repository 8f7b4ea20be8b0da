#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "muster/actor/executor.hpp"
#include "muster/actor/guarded.hpp"
#include "muster/base/event.hpp"

namespace muster::actor_kernel {

/// A queue in front of the program's log. That log is user code, which may send messages, block or throw. So the relay
/// calls the log later, from a separate task on the executor (a *turn*). The relay passes the events in order, and
/// holds no lock during the call. If the log falls behind, the relay drops events and logs their count. Any thread may
/// use the relay.
class log_relay final : public event_log, public runnable, public std::enable_shared_from_this<log_relay> {
 public:
  /// `to` may be null: then nothing is logged.
  log_relay(event_log* to, actor_executor& runs_on) noexcept : to_{to}, executor_{runs_on} {}

  [[nodiscard]] bool wants(severity) const noexcept override { return to_ != nullptr; }
  void write(const event& entry) override;

  /// Stops accepting events. Calls `then` after the last queued event is written. If no event is queued, that happens
  /// inside this call. Call it once.
  void close(std::function<void()> then);

  void run() noexcept override;

 private:
  struct state {
    std::deque<event> waiting;
    std::uint64_t lost{0};
    bool has_turn{false};  ///< a turn is running or scheduled
    bool is_closed{false};
    std::function<void()> when_done;
  };

  /// Returns null if nothing is left to write.
  [[nodiscard]] std::unique_ptr<event> next();
  void write_to_log(const event& entry) const noexcept;

  event_log* const to_;
  actor_executor& executor_;
  guarded<state> state_;
};

}  // namespace muster::actor_kernel
