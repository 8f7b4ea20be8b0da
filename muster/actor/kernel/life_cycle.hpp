#pragma once

#include <cstdint>

namespace muster::actor_kernel {

/// The life of an actor, as a pure state machine. `life_driver` feeds it, and life_cycle.test.cpp has its whole table.
/// The *instance* is the object of the user's class. A restart, a retirement and a renewal each replace it:
///
///     starting -> loading -> running -> stop_due -> stopping -> finishing     then the actor ends, or is renewed
///        ^                    |   ^
///        +--- backing_off <---+   +--> retired                                after an exception
///
/// A running actor that has been told to stop gracefully is *draining*: it finishes its open work, and begins no other.
/// docs/reference/actor-guarantees.md describes the stages for users.

enum class life_stage : std::uint8_t {
  backing_off,  ///< no instance; waiting for the backoff timer
  starting,     ///< no instance; waiting for the previous instance's children to stop
  loading,      ///< the constructor, `on_start` or a coroutine of `on_start` runs
  running,
  retired,    ///< the instance has failed and gets no more messages, but its coroutines continue; not yet replaced
  stop_due,   ///< the actor will stop after the current handler
  stopping,   ///< waiting for the children to stop
  finishing,  ///< `on_stop` runs; then there is no instance, and the actor waits for the blocking calls of `on_stop`
};

/// How urgently the actor has been asked to stop. The urgency only rises, until a new instance replaces the stopped one
/// (`life_event::renew`).
enum class stop_order : std::uint8_t {
  none,
  drained,          ///< wait for the coroutines and the callbacks
  overdue,          ///< the time for callbacks and promises is over; wait only for the coroutines
  without_waiting,  ///< handle the queued messages up to the first wait
  now,
};

/// How the last instance ended. This affects whether another instance may start.
enum class last_act : std::uint8_t { none, quit, failed_start };

enum class life_event : std::uint8_t {
  backoff_ends,
  start,
  coroutines_end,  ///< the actor has no unfinished coroutine
  work_ends,       ///< the actor has no open work that its `stop_order` waits for
  // The four reactions to an exception:
  restart,
  back_off,
  retire,
  fail,
  quit,  ///< the instance calls `self.stop()`
  halt,  ///< the actor must stop for any other reason, such as a lost lease
  begin_stop,
  finish,
  renew,
};

struct life_cycle {
  life_stage stage{life_stage::starting};
  stop_order order{stop_order::none};
  last_act act{last_act::none};

  /// Returns the next state. An event that does not apply to the current stage changes nothing.
  [[nodiscard]] constexpr life_cycle after(life_event event) const noexcept {
    using enum life_stage;
    switch (event) {
      case life_event::backoff_ends: return at(stage == backing_off ? starting : stage);
      case life_event::start:
        if (stage == starting) return {loading, order};
        return stage == retired && order == stop_order::none ? life_cycle{running} : *this;
      case life_event::coroutines_end: return at(stage == loading ? running : stage);
      case life_event::work_ends: return order != stop_order::none ? halted() : *this;
      case life_event::restart: return failed(starting);
      case life_event::back_off: return failed(backing_off);
      case life_event::retire: return failed(retired);
      case life_event::fail: return failed(stop_due).halted();
      case life_event::quit: return {halted().stage, order, last_act::quit};
      case life_event::halt: return halted();
      case life_event::begin_stop: return at(stage == stop_due ? stopping : stage);
      case life_event::finish: return at(stage == stopping ? finishing : stage);
      case life_event::renew: return stage == finishing && order != stop_order::now ? life_cycle{} : *this;
    }
    return *this;
  }
  [[nodiscard]] constexpr life_cycle after(stop_order given) const noexcept {
    const life_cycle ordered{stage, given > order ? given : order, act};
    return given > stop_order::overdue ? ordered.halted() : ordered;
  }

  [[nodiscard]] constexpr bool takes_messages() const noexcept {
    return stage == life_stage::loading || stage == life_stage::running;
  }
  /// True if the actor begins new work, because it takes messages and is not draining.
  [[nodiscard]] constexpr bool is_open() const noexcept { return takes_messages() && order == stop_order::none; }
  /// True if the actor's coroutines and the callbacks of its asks may still run.
  [[nodiscard]] constexpr bool is_alive() const noexcept {
    return stage >= life_stage::loading && stage < life_stage::stopping;
  }
  [[nodiscard]] constexpr bool is_ending() const noexcept { return stage >= life_stage::stop_due; }

  friend constexpr bool operator==(const life_cycle&, const life_cycle&) = default;

 private:
  [[nodiscard]] constexpr life_cycle at(life_stage next) const noexcept { return {next, order, act}; }
  [[nodiscard]] constexpr life_cycle halted() const noexcept { return at(is_ending() ? stage : life_stage::stop_due); }
  [[nodiscard]] constexpr life_cycle failed(life_stage next) const noexcept {
    if (!takes_messages()) return *this;
    return {next, order, stage == life_stage::loading ? last_act::failed_start : act};
  }
};

}  // namespace muster::actor_kernel
