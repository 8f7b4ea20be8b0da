#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "muster/actor/dead_letters.hpp"
#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/actor_table.hpp"
#include "muster/actor/kernel/ask.hpp"
#include "muster/actor/kernel/ask_table.hpp"
#include "muster/actor/kernel/backoff_table.hpp"
#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/instruments.hpp"
#include "muster/actor/kernel/log_relay.hpp"
#include "muster/actor/kernel/mount.hpp"
#include "muster/actor/kernel/number_source.hpp"
#include "muster/actor/kernel/owed_answers.hpp"
#include "muster/actor/kernel/process_state.hpp"
#include "muster/actor/kernel/timer_queue.hpp"
#include "muster/actor/kernel/wait_table.hpp"
#include "muster/actor/kernel/work_drain.hpp"
#include "muster/actor/remote.hpp"
#include "muster/base/event.hpp"

namespace muster {
class actor_system;
}

namespace muster::actor_kernel {

/// The state that all actors of an actor system share: the table of actors by path, timers, dead letters and the
/// progress of the shutdown. Any thread may use it. Refs to the actors keep this object alive after shutdown, but it
/// then no longer uses the executor or the log.
class kernel_state : public std::enable_shared_from_this<kernel_state> {
 public:
  struct options {
    std::string name;
    actor_node node;
    event_log* log{nullptr};
    std::size_t batch_max{64};
    std::size_t dead_letter_lines_max{10};
    duration dead_letter_window{std::chrono::seconds{10}};
    duration shutdown_timeout{std::chrono::seconds{10}};
    trace_hooks hooks;
    actor_system* owner{nullptr};
  };
  kernel_state(options settings, actor_executor& runs_on);
  kernel_state(const kernel_state&) = delete;
  kernel_state& operator=(const kernel_state&) = delete;
  ~kernel_state() = default;

  [[nodiscard]] const std::string& name() const noexcept { return options_.name; }
  /// The actor system that owns this state. The reference is valid only until the system has stopped.
  [[nodiscard]] actor_system& owner() const noexcept { return *options_.owner; }
  [[nodiscard]] std::size_t batch_max() const noexcept { return options_.batch_max; }
  [[nodiscard]] actor_executor& executor() noexcept { return executor_; }
  [[nodiscard]] dead_letters& dead_letter_sink() noexcept { return dead_letters_; }
  [[nodiscard]] timer_queue& timers() noexcept { return *timers_; }
  [[nodiscard]] actor_kernel::instruments& instruments() noexcept { return instruments_; }
  [[nodiscard]] ask_table& asks() noexcept { return asks_; }
  [[nodiscard]] number_source& numbers() noexcept { return numbers_; }
  /// Returns a number that no other actor, timer or `pending_ask` has. It is the first of `count` reserved numbers.
  [[nodiscard]] std::uint64_t next_unique_number(std::uint64_t count = 1) noexcept { return numbers_.next(count); }
  /// Like `shared_from_this`, but each thread gets a reference count of its own, so that threads which spawn or ask do
  /// not compete for one. Do not make a `weak_ptr` from the result, because it could expire while this object lives.
  [[nodiscard]] std::shared_ptr<kernel_state> share();
  /// The round-robin counters that all routers of this system share, indexed by the hash of their key or path. Their
  /// number is fixed to bound memory, because a program may create any number of keys.
  [[nodiscard]] auto& routing_counters() noexcept { return routing_counters_; }
  void write(const event& entry) { log_->write(entry); }

  [[nodiscard]] actor_node node() const;
  /// Changes the name and incarnation of the local node. The addresses of existing local refs change too.
  void set_node(actor_node node);
  [[nodiscard]] std::shared_ptr<remote_route> route() const;
  void set_route(std::shared_ptr<remote_route> route);

  /// Adds a cell (the kernel's object for one actor) under its path. Fails with `already_exists` if the path is taken.
  /// Fails with `unavailable` for a top-level actor once the shutdown begins to stop actors, and for a child actor once
  /// the shutdown has ended.
  [[nodiscard]] result<void> add(const boost::intrusive_ptr<cell>& added_cell);
  /// Frees the cell's path and drops the actor table's reference to it.
  void remove(const cell& stopped);
  /// Called when an actor has stopped and its watchers were notified. If a shutdown is in progress, starts its next
  /// step.
  void handle_ended(cell& stopped);
  /// Fails all asks to actors on that node.
  void handle_unreachable(const actor_node& unreachable_node);
  /// Lets `handler` supply the ref targets for all paths that begin with `prefix`. For example, with the prefix
  /// "/system/entities/cart/", `find("/system/entities/cart/42", any_incarnation)` returns `handler`'s `find("42")`.
  /// A search for a specific incarnation ignores mounts.
  void add_mount(std::string prefix, std::weak_ptr<mount> handler);
  /// The live actor or ask with this path and incarnation, or null. `any_incarnation` matches any actor at the path. If
  /// a handler from `add_mount` is responsible for the address, that handler supplies the result.
  [[nodiscard]] ref_target_ptr find(std::string_view path, actor_incarnation incarnation) const;
  /// The actor that is currently at that path, or null.
  [[nodiscard]] ref_target_ptr find(std::string_view path) const;
  [[nodiscard]] std::size_t actor_count() const;
  /// Calls `visit` for each actor, without holding a lock. If actors start or stop meanwhile, some actors may be missed
  /// or visited twice.
  void for_each_actor(const std::function<void(cell&)>& visit) const;

  // The following members are used by `drain_work`.
  /// The actors below /user that have messages or may have coroutines, in the order of their incarnations.
  [[nodiscard]] std::vector<boost::intrusive_ptr<cell>> active_user_actors(placed_actors placed) const;
  /// True while a graceful stop (`drain_work`) waits for accepted work to finish. Other nodes' new requests to paths
  /// below /user are then rejected, so that they go to another instance of the service.
  [[nodiscard]] bool is_draining() const noexcept { return drainers.load(std::memory_order_relaxed) != 0; }
  /// Returns the deadlines of the shutdown in progress. If there is none, returns those of a shutdown that would start
  /// now.
  [[nodiscard]] stop_schedule stop_times(std::optional<duration> timeout = {}) const;
  std::atomic<std::size_t> drainers{0};
  actor_kernel::owed_answers owed_answers;

  backoff_table backoffs;   ///< the actors that routers pass over
  wait_table waits{*this};  ///< the senders that wait for room, and the asks that wait for an actor

  /// Adds a step to the phase `preparing`. The step that was added last runs first.
  void add_step(std::function<void()> step);
  /// Forgets the steps that have not begun. Destructors call this, because the objects that a step uses may be gone.
  void discard_steps();
  /// Starts the shutdown and returns immediately. If there are steps, they run on the executor.
  void begin_shutdown();
  /// Sets a function that is called, perhaps several times, when a shutdown is requested. If it returns true, a thread
  /// is about to call `shutdown`, so `begin_shutdown` leaves the steps to that thread. Set it before any other thread
  /// uses the system.
  void on_shutdown(std::function<bool()> callback) { on_shutdown_ = std::move(callback); }
  /// Begins the shutdown if necessary, with its steps on this thread, and waits for it. The timeout begins after the
  /// steps, and defaults to that of `stop_times`. After 95% of it, the system actors (those made by `spawn_system`)
  /// stop even if user actors are busy; stopping them makes the node leave its cluster. After the timeout, the call
  /// stops waiting and names the busy actors in a `timed_out` error. It also fails if a step has thrown an exception.
  /// Unless `can_wait`, it only begins the shutdown, and fails.
  [[nodiscard]] result<void> shutdown(std::optional<duration> timeout = {});
  /// False on a thread of the executor and in a step, because the shutdown would wait for the caller.
  [[nodiscard]] bool can_wait() const noexcept;
  [[nodiscard]] bool is_shutting_down() const;
  [[nodiscard]] bool has_stopped() const noexcept { return stopped_.load(std::memory_order_acquire) || is_inherited(); }
  /// True in the child of a `fork`, which has none of the executor's threads. They may have held any lock, and the
  /// parent still uses the sockets. So the system counts as stopped there.
  [[nodiscard]] bool is_inherited() const noexcept {
    return forks_at_start_ < fork_count.load(std::memory_order_relaxed);
  }
  /// True if the system must be left as it is until the process ends, because its shutdown could not finish.
  [[nodiscard]] bool is_abandoned() const noexcept { return is_inherited() || is_exit_in_progress; }
  /// The error for any use of a system that `has_stopped`. It is not marked as safe to retry, because a retry would
  /// fail in the same way.
  [[nodiscard]] error stopped_error() const;

  /// Records that the shutdown has stopped waiting for unfinished work. From then on, lost messages and the counts of
  /// `handle_dropped` are *dropped work*. Has no effect before the steps have ended.
  void handle_cut_off();
  /// Records that requests, coroutines or blocking calls were cancelled.
  void handle_dropped(std::size_t count);
  /// Fails if the shutdown has dropped work.
  [[nodiscard]] result<void> check_nothing_dropped() const;
  /// After a shutdown, waits for the last write to the log. The log may then be destroyed.
  void wait_for_log();

 private:
  friend class path_observation;

  /// The shutdown's state machine. Whichever call begins a shutdown, it passes through the phases in this order, and
  /// only a timeout skips the remaining ones. A phase ends when its work is done, or at its share of the timeout:
  ///
  ///     running -> preparing -> leaving -> stopping_user -> finishing_sends -> stopping_system -> stopped
  ///                no limit     90%        95%              90%                100%
  enum class phase : std::uint8_t {
    running,
    preparing,  ///< one thread runs the steps, while the actors work as usual
    leaving,    ///< actors run until other nodes stop sending and the wait for accepted work (`drain_work`) has ended
    stopping_user,
    finishing_sends,  ///< the user actors' last messages are on their way to other nodes
    stopping_system,
    stopped,
  };
  struct shutdown_progress {
    cell_list system_actors;  // only the top-level ones
    phase current_phase{phase::running};
    std::vector<std::function<void()>> steps;
    std::optional<stop_schedule> stop_times;  // set when the steps have ended
    result<void> outcome;  // fails if a step has thrown an exception, or if the shutdown has timed out
    std::optional<std::uint64_t> lost_before_cut_off;  // `lost_message_count` at the first `handle_cut_off`
    std::size_t dropped_count{0};
    std::uint64_t awaited_actor{0};  // the incarnation of the system actor that was last asked to stop
    stop_when stop_mode{stop_when::drained};
  };

  class preparation;
  struct shutdown_effects {
    std::vector<boost::intrusive_ptr<cell>> targets;
    stop_when stop_mode{stop_when::drained};
    bool finishes_sends{false};
    bool is_finished{false};
  };

  /// Enters the next phase if the current one is `ended`. Also tells the actor table which new actors that phase
  /// admits.
  bool try_end(shutdown_progress& locked, phase ended);
  /// Runs the steps and begins to leave, unless another call has done so or is doing so.
  void prepare_and_leave(std::optional<duration> timeout = {});
  void run_steps();
  /// Returns what the shutdown does next. That is nothing while it waits for an actor to stop.
  [[nodiscard]] shutdown_effects advance_shutdown(shutdown_progress& locked);
  void apply(const shutdown_effects& next);
  void stop_user_actors(const stop_schedule& times);
  /// Makes actors stop after their current message, so that their queued messages become dead letters.
  void stop_draining();
  /// Begins to stop the system actors, even if user actors are still busy or their messages are on their way.
  void stop_system_actors();
  [[nodiscard]] bool wait_until_stopped(duration timeout);
  void give_up(duration timeout);
  void finish();
  [[nodiscard]] std::uint64_t lost_message_count() const noexcept;

  const options options_;
  actor_executor& executor_;
  const std::uint32_t forks_at_start_{executor_.forks_at_start()};
  const std::shared_ptr<log_relay> log_;
  dead_letters dead_letters_;
  const std::shared_ptr<timer_queue> timers_;
  ask_table asks_{*this};
  std::function<bool()> on_shutdown_{[] { return false; }};
  std::atomic<bool> has_prepared_{false};
  std::atomic<bool> stopped_{false};
  actor_kernel::instruments instruments_;
  number_source numbers_;
  struct alignas(cache_line_bytes) thread_share {
    std::weak_ptr<kernel_state> pointer;
  };
  std::array<thread_share, thread_slots_max> shares_;  // by `this_thread_slot`
  actor_table actor_table_;
  guarded<shutdown_progress> progress_;
  // True from the phase `stopping_user` on. Until then, a user actor that ends need not take the lock of `progress_`.
  std::atomic<bool> awaits_user_actors_{false};
  guarded<std::vector<std::pair<std::string, std::weak_ptr<mount>>>> mounts_;
  std::array<std::atomic<std::size_t>, 1024> routing_counters_{};
  guarded<actor_node> node_;
  guarded<std::shared_ptr<remote_route>> route_;
};

}  // namespace muster::actor_kernel
