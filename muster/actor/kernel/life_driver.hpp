#pragma once

#include <atomic>
#include <memory>
#include <string_view>

#include "muster/actor/kernel/actor_object.hpp"
#include "muster/actor/kernel/handoff_hooks.hpp"
#include "muster/actor/kernel/lease.hpp"
#include "muster/actor/kernel/life_cycle.hpp"
#include "muster/actor/kernel/ref_target.hpp"
#include "muster/actor/kernel/stop_schedule.hpp"
#include "muster/actor/kernel/supervisor.hpp"
#include "muster/actor/kernel/timer_key.hpp"

namespace muster::actor_kernel {

/// Starts, restarts and stops an actor: passes events to its `life_cycle` state machine, and carries out the
/// transitions. All user code runs through this class, because its exceptions are life cycle events.
///
/// An actor stops in these steps: finish the open work if the stop is graceful, destroy the remaining coroutines, stop
/// the children, call `on_stop`, destroy the instance, wait for the blocking calls of `on_stop`, turn queued messages
/// into dead letters, free the name, notify the watchers, notify the parent.
class life_driver {
 public:
  /// `parent`, `run_lease` and `rules` may be null. `actor_type` is for the log.
  life_driver(cell& owner, boost::intrusive_ptr<cell> parent, const supervision& on_failure,
              std::string_view actor_type, std::shared_ptr<const lease> run_lease,
              std::unique_ptr<handoff_hooks> rules) noexcept;
  ~life_driver();

  // --- from any thread ---

  /// Queues a request to stop. `now` takes effect after the current message, and `without_waiting` as soon as the actor
  /// would have to wait for a coroutine.
  void order_stop(stop_order order);
  /// Stops the actor if, after `times.stall_deadline`, all its coroutines have stalled, as `stop_schedule` defines it.
  void stop_when_stalled(const stop_schedule& times);
  /// Closes the mailbox because the actor system's shutdown has timed out. The actor stops as soon as it can run.
  void give_up();
  [[nodiscard]] bool must_stop_now() const noexcept { return must_stop_now_.load(std::memory_order_relaxed); }
  /// True if messages wait for the instance that starts after a backoff. The mailbox itself is then idle.
  [[nodiscard]] bool has_postponed_messages() const noexcept { return has_postponed_messages_; }
  /// True if the actor takes no messages until its children have stopped; see wait_cycles.hpp.
  [[nodiscard]] bool waits_for_children() const noexcept { return waits_for_children_; }
  /// True if the actor may run only while its lease is valid, as do singletons, entities and their children.
  [[nodiscard]] bool is_leased() const noexcept { return lease_ != nullptr; }
  [[nodiscard]] cell* parent() const noexcept { return parent_.get(); }
  [[nodiscard]] std::uint64_t parent_generation() const noexcept { return parent_generation_; }
  /// True if the parent instance that spawned this actor has been replaced, or if the parent is itself superseded.
  /// Another actor may then take this actor's name.
  [[nodiscard]] bool is_superseded() const noexcept;

  // --- from the actor's turns ---

  /// The current state. Other threads may read it only after the actor has stopped.
  [[nodiscard]] const life_cycle& cycle() const noexcept { return cycle_; }
  void quit() noexcept { apply(life_event::quit); }
  void handle_order(stop_order order);
  /// If `timer_number` is the timer that delays a restart, ends that backoff. Returns false for any other timer.
  [[nodiscard]] bool try_end_backoff(std::uint64_t timer_number) noexcept;

  /// True if the actor is running normally and has no lease to check, so that the caller can skip `advance`.
  [[nodiscard]] bool is_steady() const noexcept { return cycle_.is_open() && !must_stop_now() && !is_leased(); }
  enum class step : std::uint8_t { none, started, ended };
  /// Starts or stops the actor's instance if that is due. If the result is `step::ended`, the actor's cell may have
  /// been destroyed.
  [[nodiscard]] step advance() noexcept;
  /// Delivers an envelope to the actor. If the actor cannot take it now, keeps it for later, or discards it during a
  /// stop.
  void handle(std::unique_ptr<envelope> item) noexcept;
  /// Calls the actor's `on_drained` and returns true. Returns false if the actor is not running or has lost its lease.
  bool call_on_drained() noexcept;
  /// Called when the mailbox is empty. Stops a singleton or entity that should stop once it is idle, and then returns
  /// true.
  [[nodiscard]] bool stops_when_idle() noexcept { return handoff_hooks_ && try_wind_up(); }

 private:
  void apply(life_event event) noexcept {
    cycle_ = cycle_.after(event);
    if (is_passed_over_ ? cycle_.stage >= life_stage::running : cycle_.stage == life_stage::backing_off) tell_routers();
  }
  /// Adds the actor to the system's `backoff_table`, or removes it from there.
  void tell_routers() noexcept;
  [[nodiscard]] bool has_lost_lease() const;
  [[nodiscard]] bool may_renew() const;
  /// True if a graceful stop must still wait for coroutines or callbacks.
  [[nodiscard]] bool has_open_work() const noexcept;
  /// True if the actor is draining, but handles messages anyway, because its open work may depend on a promise that
  /// only a message will fulfil.
  [[nodiscard]] bool needs_messages() const noexcept;
  /// Limits the time for which a draining actor waits for callbacks and promises.
  void limit_drain();
  void advance_drain() noexcept;
  void set_waiting_for_children(bool waits) noexcept;
  [[nodiscard]] bool try_wind_up() noexcept;
  /// If the actor cannot take the envelope now, keeps it for later or discards it, and returns true. Returns false if
  /// the caller must deliver it.
  [[nodiscard]] bool try_set_aside(std::unique_ptr<envelope>& item) noexcept;
  /// If the envelope is a request whose asker the actor waits for, fails its ask and returns true.
  [[nodiscard]] bool try_fail_awaited_ask(const envelope& item) noexcept;
  void discard_held() noexcept;

  /// Calls `function`, and resumes the coroutines that it has woken. If one of them throws, logs the failure and
  /// restarts or stops the actor. `operation` names the message or other activity in the log.
  template <typename Function>
  void run_supervised(const message_type& operation, Function&& function) noexcept;
  /// Calls `function` and resumes the coroutines that it woke. Returns true if an exception interrupted this, but the
  /// remaining coroutines must still be resumed.
  template <typename Function>
  [[nodiscard]] bool is_interrupted(const message_type* operation, Function&& function) noexcept;
  void recover(const message_type& operation) noexcept;
  void resume_coroutines(const message_type*& operation);
  void reset_work() noexcept;
  /// Logs an exception and applies the supervision rules. Returns true if the actor's coroutines keep running.
  [[nodiscard]] bool handle_failure(const message_type& operation, std::string_view cause);

  void start() noexcept;
  /// Prepares to replace the actor's instance: advances the generation, applies `event`, and starts any restart
  /// backoff.
  void prepare_next_instance(life_event event) noexcept;
  void begin_stop() noexcept;
  void finish() noexcept;
  /// Counts cancelled coroutines, promises and callbacks for the result of a shutdown, and warns if a stop was forced.
  void report_lost_work(std::size_t count) const noexcept;
  /// Completes the stop. Returns false if a new instance takes over instead; see `handoff_hooks::renews`.
  [[nodiscard]] bool try_end() noexcept;

  cell& owner_;
  const boost::intrusive_ptr<cell> parent_;
  const std::uint64_t parent_generation_;
  const std::shared_ptr<const lease> lease_;  // children share their parent's lease
  const std::unique_ptr<handoff_hooks> handoff_hooks_;
  const std::string_view actor_type_;
  life_cycle cycle_;
  bool is_passed_over_{false};  // the actor is in the `backoff_table`
  // The starts that have failed since the actor was told to stop.
  std::uint8_t late_failed_starts_{0};
  // Set for `stop_order::now`. The actor checks this flag between messages, so it stops without handling its queued
  // messages.
  std::atomic<bool> must_stop_now_{false};
  std::atomic<bool> has_postponed_messages_{false};
  std::atomic<bool> waits_for_children_{false};
  supervisor supervisor_;
  timer_key backoff_timer_{};
  timer_id wait_cycle_timer_{};
};

}  // namespace muster::actor_kernel
