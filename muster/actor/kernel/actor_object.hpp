#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/cancellation.hpp"
#include "muster/actor/kernel/cell_list.hpp"
#include "muster/actor/kernel/mailbox.hpp"
#include "muster/actor/kernel/stop_schedule.hpp"
#include "muster/actor/kernel/work_context.hpp"
#include "muster/base/strong.hpp"

namespace muster {

/// Identifies a timer for `cancel`. The default value matches no timer.
using timer_id = strong<struct timer_id_tag, std::uint64_t>;

}  // namespace muster

namespace muster::actor_kernel {

class coroutine_set;
class work_state;

/// Owns the object of the user's class, with its timers, watches, children and coroutines. A restart creates a new
/// object with the next *generation* number. Each timer, watch, child and coroutine records its generation, so a
/// replaced object can be cleaned up without affecting its successor. Only the actor's turns use this class, unless a
/// comment says otherwise.
class actor_object {
 public:
  using object_ptr = std::unique_ptr<void, void (*)(void*)>;

  actor_object(cell& owner, std::uint32_t coroutines_max) noexcept;
  ~actor_object();

  // --- the object ---

  [[nodiscard]] void* object() const noexcept { return object_.get(); }
  void set_object(object_ptr made) noexcept { object_ = std::move(made); }
  /// Destroys the coroutines, cancels the timers and watches, and asks the children to stop. If `retired` is set, this
  /// applies only to the replaced actor object with that generation number. Returns the number of coroutines and
  /// callbacks that will not run.
  std::size_t clean_up(std::optional<std::uint64_t> retired = {}) noexcept;
  /// Calls `clean_up`, and then destroys the user's actor object.
  void end() noexcept;
  /// Retires the user's actor object: it gets no more messages, and is destroyed when its last coroutine ends.
  void retire();
  void end_idle_retired() noexcept;
  /// Increments the generation, which numbers the actor's successive objects. Call it before creating the next object.
  void next_generation() noexcept;
  /// The sequence number of the actor's newest object, which grows with each restart. Any thread may call this.
  [[nodiscard]] std::uint64_t generation() const noexcept { return generation_.load(std::memory_order_relaxed); }
  /// True while the actor object with this generation number is alive. Once it is gone, the answers to its asks are
  /// dropped.
  [[nodiscard]] bool has_generation(std::uint64_t wanted) const noexcept;
  /// Counts a callback as open work, and returns the context to save with it.
  [[nodiscard]] work_context expect_callback() noexcept;
  /// Restores the context from `expect_callback`. Returns false if the actor object that saved it no longer exists.
  [[nodiscard]] bool try_continue(const work_context& origin) noexcept;

  // --- the object's timers, watches, children and coroutines ---

  /// Delivers `item` after `delay`, and then after each `period`. With a zero `period`, the timer fires only once.
  timer_id set_timer(duration delay, duration period, std::unique_ptr<envelope> item);
  bool cancel_timer(timer_id id);
  /// Returns a function that makes a pending one-shot timer fire early. Any thread may call that function, at any time.
  [[nodiscard]] std::function<void()> trigger_of(timer_id id) const;
  [[nodiscard]] bool timer_overtakes(std::uint64_t number) const noexcept;
  void deliver_timer(std::uint64_t number);

  /// Watches `target`. When it stops, this actor gets `notification`, or `terminated` if `notification` is null.
  void watch(const any_ref& target, std::unique_ptr<envelope> notification);
  void unwatch(const any_ref& target);
  void deliver_terminated(const ref_target_ptr& stopped);

  [[nodiscard]] cell_list& children() noexcept { return children_; }
  [[nodiscard]] actor_kernel::cancellation& cancellation() noexcept { return cancellation_; }

  [[nodiscard]] coroutine_set& coroutines() {
    return used_coroutines() != nullptr ? *used_coroutines() : make_coroutines();
  }
  /// The coroutine set, or null until `coroutines` is first called. Other threads may only compare the pointer with
  /// null.
  [[nodiscard]] coroutine_set* used_coroutines() const noexcept { return coroutines_.load(std::memory_order_acquire); }
  [[nodiscard]] bool has_open_coroutines() const noexcept;
  [[nodiscard]] bool has_open_callbacks() const noexcept { return callback_count_ != 0; }
  /// True if new messages and callbacks must wait for coroutines to end.
  [[nodiscard]] bool holds_back() const noexcept;

  /// A promise is *open* until the actor has learnt of its outcome.
  void add_promise(std::shared_ptr<work_state> promise);
  void remove_promise(const work_state& promise);
  [[nodiscard]] bool has_open_promises() const noexcept;
  /// Fails the open promises that have stalled, and returns their number.
  std::size_t fail_stalled_promises(const stop_schedule& times);

 private:
  struct activities;

  [[nodiscard]] activities& ensure_activities();
  [[nodiscard]] coroutine_set& make_coroutines();

  cell& owner_;
  object_ptr object_{nullptr, nullptr};
  std::atomic<std::uint64_t> generation_{0};
  std::unique_ptr<activities> activities_;  // null until the first watch, timer or coroutine; many actors have none
  std::atomic<coroutine_set*> coroutines_{nullptr};  // owned by `activities_`
  cell_list children_;
  actor_kernel::cancellation cancellation_;
  const std::uint32_t coroutines_max_;
  std::uint32_t callback_count_{0};  // only those of the newest object
};

}  // namespace muster::actor_kernel
