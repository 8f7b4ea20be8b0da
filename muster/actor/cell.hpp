#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/actor_meter.hpp"
#include "muster/actor/actor_ref.hpp"
#include "muster/actor/admission.hpp"
#include "muster/actor/cell_list.hpp"
#include "muster/actor/executor.hpp"
#include "muster/actor/lease.hpp"
#include "muster/actor/mailbox.hpp"
#include "muster/actor/spawn_options.hpp"
#include "muster/actor/stop_schedule.hpp"
#include "muster/actor/supervisor.hpp"
#include "muster/actor/timer_key.hpp"
#include "muster/actor/watcher_set.hpp"
#include "muster/base/event.hpp"

namespace muster {

/// Identifies a timer for `cancel`. The default value matches no timer.
using timer_id = strong<struct timer_id_tag, std::uint64_t>;

namespace actor_kernel {

class coroutine_set;

/// Creates a T and returns it as a pointer to Base. `make_unique` would instantiate a `unique_ptr` for every T, and
/// those instantiations would take a third of the compile time of code that spawns actors.
template <typename Base, typename T, typename... Args>
[[nodiscard]] std::unique_ptr<Base> make_as(Args&&... args) {
  return std::unique_ptr<Base>{new T(std::forward<Args>(args)...)};
}
template <typename Envelope, typename... Args>
[[nodiscard]] std::unique_ptr<envelope> make_envelope(Args&&... args) {
  return make_as<envelope, Envelope>(std::forward<Args>(args)...);
}

/// The run-time state of one actor: its mailbox, timers, watches, children and instance. The *instance* is the object
/// of the user's actor class; a restart replaces it. `typed_cell` adds the parts that depend on the message type.
///
/// A *turn* is one call of `run`, which handles a batch of messages. `mailbox` ensures that one turn runs at a time.
/// The actor system keeps the cell alive until the actor has stopped, so the executor needs no reference of its own.
/// The mailbox holds *envelopes*. Each contains a message or a *signal*: an internal notice, such as a stop request.
///
/// An actor stops in these steps: destroy the waiting coroutines, stop the children, call `on_stop`, destroy the
/// instance, turn queued messages into dead letters, free the name, notify the watchers, notify the parent.
class cell : public endpoint, public runnable {
 public:
  enum class level : std::uint8_t {
    user,    ///< /user/...
    system,  ///< /system/...
    child,   ///< a child of another actor
  };
  struct init_args {
    std::shared_ptr<kernel_state> kernel;
    boost::intrusive_ptr<cell> parent;  ///< null unless this actor is a child
    level tree_level{level::user};
    std::string path;
    actor_incarnation incarnation;
    spawn_options options;
    std::string_view actor_type;               ///< for the log
    std::shared_ptr<const lease> run_lease{};  ///< the actor stops when this expires; may be null
    /// If the actor stops itself while an envelope that `outlives_instance` waits, a new instance takes over.
    bool renews{false};
    std::shared_ptr<handler_history> history{};  ///< of all actors of its kind; null if it has none to share
    work_figures* figures{nullptr};              ///< see `actor_meter`
  };

  ~cell() override;

  // The `endpoint` interface. Any thread may call these functions.
  [[nodiscard]] actor_node node() const final;
  [[nodiscard]] const kernel_state& kernel() const noexcept final { return *kernel_; }
  [[nodiscard]] bool is_stopped() const noexcept final { return mailbox_.closed(); }
  [[nodiscard]] tell_outcome offer_undecoded(std::unique_ptr<undecoded_message>& message, cell& spare) final;
  [[nodiscard]] endpoint_ptr mailbox_owner() final { return this; }
  [[nodiscard]] bool has_room() const final {
    return capacity_ == 0 || queued_count_.load(std::memory_order_relaxed) < capacity_ || is_stopped();
  }
  [[nodiscard]] std::string_view measured_key() const noexcept final;
  void add_watcher(const endpoint_ptr& watcher) final;
  void remove_watcher(const endpoint_ptr& watcher) final;
  void handle_stop(stop_when stop_mode) final;
  void handle_terminated(const endpoint_ptr& stopped) final;
  void handle_timer(std::uint64_t number) final;

  /// Schedules the first turn, which creates the instance. Call it once.
  void begin() { executor_.execute_first(*this); }
  /// Queues a signal, even if the mailbox is full. A closed mailbox drops the signal. Any thread may call this.
  void signal(std::unique_ptr<envelope> item);
  /// Queues a message that is already in an envelope. The cell takes ownership of `item` only if the outcome is
  /// `accepted`. It makes no dead letter, and runs no user code. Any thread may call this.
  [[nodiscard]] tell_outcome offer(envelope& item);
  /// Closes the mailbox because the actor system's shutdown has timed out. The actor stops as soon as it can run. Any
  /// thread may call this.
  void give_up();
  /// Like `stop_when::drained`, but the actor stops as soon as it would have to wait for a coroutine. Any thread may
  /// call this.
  void stop_without_waiting();
  /// After `times.patient_until`, stops the actor if all its coroutines have stalled. Any thread may call this.
  void stop_when_stalled(const stop_schedule& times);
  /// Makes a singleton or an entity stop as soon as it has neither a coroutine nor an envelope that
  /// `outlives_instance`. It handles its queued messages, but of the later ones only those. Any thread may call this.
  void wind_down();
  /// While the actor winds down, its coroutines may need it to serve the asks of this depth and deeper ones. The result
  /// is 0 if they need none. Any thread may call this.
  [[nodiscard]] std::uint8_t needed_depth() const noexcept { return needed_depth_.load(std::memory_order_relaxed); }
  /// How many coroutines of a singleton or an entity, and of its children, were destroyed because it had to leave this
  /// node. Any thread may call this.
  [[nodiscard]] std::size_t lost_coroutines() const noexcept { return lost_coroutines_; }
  /// False if the actor has neither messages nor a turn. It may still have coroutines. Any thread may call these two.
  [[nodiscard]] bool is_busy() const noexcept { return !mailbox_.is_idle(); }
  [[nodiscard]] bool may_have_coroutines() const noexcept { return has_coroutines_; }
  /// Any thread may call these two.
  [[nodiscard]] actor_meter& meter() noexcept { return meter_; }
  [[nodiscard]] std::uint32_t queued_calls() const noexcept { return admission_.queued_count(); }
  /// True for singletons, entities and their children.
  [[nodiscard]] bool is_leased() const noexcept { return lease_ != nullptr; }

  void run() noexcept final;
  /// True if the current turn runs on the thread of the sender (the *teller*), inside `tell`. `suits_tellers` says
  /// whether this actor may run there at all.
  [[nodiscard]] bool is_at_teller() const noexcept { return suits_tellers() && executor_.is_at_teller(); }

  /// The actor whose turn runs on this thread, or 0.
  [[nodiscard]] static actor_incarnation running_here() noexcept;
  /// The mailbox's capacity, or 0 if it has none.
  [[nodiscard]] std::size_t capacity() const noexcept { return capacity_; }
  [[nodiscard]] level tree_level() const noexcept { return tree_level_; }
  [[nodiscard]] const std::shared_ptr<kernel_state>& shared_kernel() const noexcept { return kernel_; }
  [[nodiscard]] instant now() const { return executor_.now(); }
  /// Writes to the actor system's log.
  void write(const event& entry) const;

  // `actor_context` calls these functions during the actor's turn.
  void stop_self() noexcept { stop_requested_ = is_stopping_itself_ = true; }
  /// Requests one call of the instance's `on_drained`, when the mailbox is empty. A busy actor's mailbox may never be
  /// empty, so the call comes after `on_drained_messages_max` messages at the latest.
  void call_when_drained() noexcept {
    if (on_drained_countdown_ == 0) on_drained_countdown_ = on_drained_messages_max;
  }
  [[nodiscard]] bool accepts_children() const noexcept { return phase_ == phase::running && !stop_requested_; }
  void add_child(cell& child) noexcept;
  /// If `notification` is not null, it is delivered instead of `terminated`.
  void watch(const any_ref& target, std::unique_ptr<envelope> notification);
  void unwatch(const any_ref& target);
  /// A timer with a zero `period` fires once.
  timer_id set_timer(duration delay, duration period, std::unique_ptr<envelope> item);
  bool cancel_timer(timer_id id);
  [[nodiscard]] coroutine_set& coroutines();
  [[nodiscard]] bool has_open_coroutines() const noexcept;
  /// Returns false for a call that has expired or probably would, and makes it a dead letter.
  [[nodiscard]] bool admit_call(const request_time& time, const message_type& type, const any_ref& reply_to);
  void handle_blocking_call() {
    is_in_on_start_ ? admission_.handle_blocking_start() : admission_.handle_blocking_call(work_);
  }
  /// Returns the `call_reply::queued_time` of the current request.
  duration handle_answered(request_outcome outcome) {
    work_.finish_run(outcome);
    return admission_.handle_answered(work_, executor_);
  }
  [[nodiscard]] ask_origin origin_of_asks() { return admission_.origin_of_asks(work_); }
  [[nodiscard]] work_context& work() noexcept { return work_; }
  /// False if that instance has ended, so that the answers meant for it are dropped.
  [[nodiscard]] bool has_generation(std::uint64_t generation) const noexcept;
  /// Returns false if that context's instance has ended.
  [[nodiscard]] bool try_continue(const work_context& origin) noexcept;
  [[nodiscard]] bool is_in_on_start() const noexcept { return is_in_on_start_; }

  // Envelopes call these functions during the actor's turn.
  void deliver_stop();
  void deliver_stop_without_waiting();
  void deliver_wind_down();
  void deliver_end_of_retirement(std::uint64_t generation);
  void deliver_child_stopped(const endpoint_ptr& stopped);
  void deliver_terminated(const endpoint_ptr& stopped);
  void deliver_timer(std::uint64_t number);
  [[nodiscard]] bool timer_overtakes(std::uint64_t number) const noexcept;
  /// Decodes the message for `receiver`. What that sends to this actor comes next, in the place of the current
  /// envelope.
  void decode_in_turn(undecoded_message& message, endpoint& receiver) noexcept;
  [[nodiscard]] bool is_running() const noexcept { return phase_ == phase::running; }
  /// Whether the last instance's constructor or `on_start` has thrown. Call it in a turn, or after the actor's end.
  [[nodiscard]] bool has_failed_to_start() const noexcept { return has_failed_to_start_; }

 protected:
  explicit cell(init_args&& args);

  /// Queues a message. Any thread may call this.
  template <typename Envelope, typename... Args>
  [[nodiscard]] tell_outcome post(const message_type& type, send_mode mode, Args&&... args) {
    const bool comes_next = is_decoding_here();
    if (capacity_ != 0 && queued_count_.fetch_add(1, std::memory_order_relaxed) >= capacity_ && !comes_next) {
      return refuse_full(type, mode.refusal);
    }
    auto item = make_envelope<Envelope>(std::forward<Args>(args)...);
    if (mode.request != nullptr) {
      item->request = mode.request;
      if (!try_enter(*mode.request)) return refuse_overloaded(*item);
    }
    if (comes_next) {
      put_next(std::move(item));
      return tell_outcome::accepted;
    }
    item->trace = trace_here();
    meter_.handle_entering(*item, *this);
    // Read the message's type before the push: afterwards another thread may own the envelope.
    const bool may_run_inline = suits_tellers() && item->type()->may_run_inline;
    switch (mailbox_.push(*item)) {
      case mailbox::push_result::queued: (void)item.release(); return tell_outcome::accepted;
      case mailbox::push_result::wake:
        (void)item.release();
        may_run_inline ? executor_.execute_here(*this) : executor_.execute(*this);
        return tell_outcome::accepted;
      case mailbox::push_result::closed: break;
    }
    meter_.handle_left(*item);
    // If the message is a variant, the dead letter names the alternative that it holds.
    const message_type* const item_type = item->type();
    return refuse_stopped(item_type != nullptr ? *item_type : type, mode.refusal);
  }

  void publish_unhandled(const message_type& type);

 private:
  friend class cell_list;

  static constexpr std::size_t on_drained_messages_max = 1000;

  enum class phase : std::uint8_t {
    starting,  ///< has no instance yet; on a restart, waits until the backoff is over and all children have stopped
    running,   ///< an instance handles messages
    stopping,  ///< waits for the children to stop
  };
  struct activities;

  // Implemented by `typed_cell` and called during a turn. Those without `noexcept` propagate exceptions from user code.
  virtual void make_instance() = 0;  ///< also calls `on_start`
  virtual void call_on_stop() = 0;
  virtual void call_on_drained() = 0;
  virtual void call_on_terminated(terminated notice) = 0;
  virtual void drop_instance() noexcept = 0;
  [[nodiscard]] virtual std::shared_ptr<void> release_instance() = 0;
  /// Drops the constructor arguments that were kept for restarts. They may hold a ref to this actor, which would form a
  /// reference cycle.
  virtual void drop_factory() noexcept = 0;
  [[nodiscard]] virtual bool has_instance() const noexcept = 0;

  [[nodiscard]] static const void* this_thread() noexcept;
  [[nodiscard]] bool is_decoding_here() const noexcept {
    const void* const thread = decoding_thread_.load(std::memory_order_relaxed);
    return thread != nullptr && thread == this_thread();
  }
  /// The link in `inbox_` to the envelope that comes next.
  [[nodiscard]] envelope*& next_link() noexcept;
  void put_next(std::unique_ptr<envelope> item) noexcept;

  [[nodiscard]] bool try_enter(request_record& request);
  tell_outcome refuse_full(const message_type& type, on_refusal refusal_mode);
  tell_outcome refuse_stopped(const message_type& type, on_refusal refusal_mode);

  /// The ask fails with the reason, so its sender has nothing left to do.
  tell_outcome refuse_overloaded(const envelope& item);
  /// Makes the message the current work, unless its caller has withdrawn it.
  [[nodiscard]] bool try_begin(envelope& item);

  // In supervision.cpp.
  /// Returns true if the actor's coroutines run on.
  [[nodiscard]] bool handle_failure(const message_type& operation, std::string_view cause);
  void retire_instance();
  /// After `retire_instance`, makes the next instance as soon as the names of the children are free.
  void try_replace_instance();
  void unstash() noexcept;
  /// Ends the timers and children of the retired instances that have no coroutine left.
  void end_retired_instances();

  /// Calls `function`, and resumes the coroutines that it has woken. If one of them throws, logs the failure and
  /// restarts or stops the actor. `operation` says for the log what the actor does; it need not be a message.
  template <typename Function>
  void run_supervised(const message_type& operation, Function&& function) noexcept;
  /// One attempt of `run_supervised`. Returns true after an exception that the coroutines have survived.
  template <typename Function>
  [[nodiscard]] bool is_interrupted(const message_type* operation, Function&& function) noexcept;
  void resume_coroutines(const message_type*& operation);
  void reset_work() noexcept {
    work_.run.reset();
    work_.trace.reset();
    work_.request.reset();
    work_.generation = generation_;
    work_.ask_depth = is_leased() ? 1 : 0;
  }
  /// Calls `on_drained` if the actor requested it, and returns whether it did.
  bool notify_drained() noexcept;
  /// True if the actor is running, no stop is requested, and the next message (if any) may be handled inside `tell`.
  [[nodiscard]] bool may_run_on_sender() const noexcept {
    return phase_ == phase::running && !stop_requested_ && !stop_now_.load(std::memory_order_relaxed) &&
           !has_coroutines_ && (inbox_ == nullptr || (inbox_->type() != nullptr && inbox_->type()->may_run_inline));
  }
  [[nodiscard]] bool may_start() const noexcept {
    return phase_ == phase::starting && children_.empty() && backoff_timer_ == timer_key{};
  }
  [[nodiscard]] bool has_lost_lease() const;
  void start() noexcept;
  void handle(std::unique_ptr<envelope> item) noexcept;
  [[nodiscard]] activities& ensure_activities();
  /// Ends the instance's coroutines, timers and watches, and asks its children to stop.
  void cancel_activities() noexcept;
  void begin_stop() noexcept;
  void report_lost_coroutines() noexcept;
  void end_instance() noexcept;
  [[nodiscard]] bool may_renew() const;
  /// See `init_args::renews`. If no such envelope waits, closes the mailbox.
  [[nodiscard]] bool try_renew() noexcept;
  void finish_stop() noexcept;
  /// Turns undelivered messages into dead letters.
  void discard_all(envelope* list) noexcept;
  void discard(std::unique_ptr<envelope> item) noexcept;

  const std::shared_ptr<kernel_state> kernel_;
  actor_executor& executor_;
  const boost::intrusive_ptr<cell> parent_;
  const std::shared_ptr<const lease> lease_;  // null for most actors; children share their parent's
  const level tree_level_;
  const bool renews_;

  const std::uint32_t coroutines_max_;
  const std::size_t capacity_;
  const std::size_t batch_max_;
  const std::string_view actor_type_;
  const std::uint64_t parent_generation_;

  // Any thread may use these members.
  actor_meter meter_;
  mailbox mailbox_;
  std::atomic<std::size_t> queued_count_{0};           // queued messages; counted only if there is a capacity
  std::atomic<const void*> decoding_thread_{nullptr};  // set during `decode_in_turn`
  std::atomic<bool> stop_now_{false};
  std::atomic<std::uint8_t> needed_depth_{0};
  std::atomic<std::uint32_t> lost_coroutines_{0};
  admission admission_;
  watcher_set watchers_;

  // Used by the parent's turns or, for a top-level actor, under the lock of the actor system's directory.
  cell_list::links siblings_;

  // Used only during a turn.
  envelope* inbox_{nullptr};  // envelopes already taken from the mailbox, oldest first
  phase phase_{phase::starting};
  bool stop_requested_{false};
  bool is_stopping_itself_{false};
  bool was_asked_to_stop_{false};
  bool is_winding_down_{false};
  bool lacks_instance_{false};       // it runs, but only the coroutines of retired instances
  bool has_handled_message_{false};  // the current instance
  bool has_failed_to_start_{false};
  bool is_in_on_start_{false};  // or in the constructor; lasts until the coroutines of `on_start` have ended
  std::atomic<bool> has_coroutines_{false};  // the current instance has used `coroutines()`
  // Each of these requests goes to the children only once, however often this actor gets it.
  bool has_passed_on_stop_now_{false};
  bool has_passed_on_stop_without_waiting_{false};
  std::uint64_t generation_{0};  // of the newest instance
  work_context work_;

  std::vector<std::unique_ptr<envelope>> stash_;  // messages that wait for the next instance
  cell_list children_;
  std::unique_ptr<activities> activities_;  // null until the first watch, timer or coroutine; many actors have none
  supervisor supervisor_;
  timer_key backoff_timer_{};
  std::size_t on_drained_countdown_{0};  // messages left until `on_drained` must be called; 0: not requested
};

}  // namespace actor_kernel
}  // namespace muster
