#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/base/event.hpp"

namespace muster::actor_kernel {

/// A queue in front of the program's log. That log is user code: it may send messages, block or throw. To shield the
/// callers of `write`, the relay calls the log later, from a separate task on the executor (a *turn*), and without a
/// lock. Events stay in order. If the queue is full, the relay drops new events and logs their count. Any thread may
/// use the relay.
class log_relay final : public event_log, public runnable, public std::enable_shared_from_this<log_relay> {
 public:
  /// `sink` may be null: then nothing is logged.
  log_relay(event_log* sink, actor_executor& runs_on) noexcept : sink_{sink}, executor_{runs_on} {}

  [[nodiscard]] bool wants(severity) const noexcept override { return sink_ != nullptr; }
  void write(const event& entry) override;

  /// Stops accepting events. Calls `on_closed` after the last queued event is written, or immediately if all events are
  /// already written. Call `close` only once.
  void close(std::function<void()> on_closed);

  void run() noexcept override;

 private:
  struct state {
    std::deque<event> queue;
    std::uint64_t lost_count{0};
    bool has_turn{false};  ///< a turn is running or scheduled
    bool is_closed{false};
    std::function<void()> on_closed;
  };

  /// Takes the next event to write, or returns null if there is none.
  [[nodiscard]] std::unique_ptr<event> pop_event();
  void write_to_log(const event& entry) const noexcept;

  event_log* const sink_;
  actor_executor& executor_;
  guarded<state> state_;
};

}  // namespace muster::actor_kernel
