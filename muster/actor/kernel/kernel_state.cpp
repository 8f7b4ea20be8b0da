#include "muster/actor/kernel/kernel_state.hpp"

#include <algorithm>
#include <exception>
#include <set>
#include <utility>

#include "muster/actor/executor_metrics.hpp"
#include "muster/actor/kernel/user_exception.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/base/refused.hpp"

namespace muster::actor_kernel {

kernel_state::kernel_state(options settings, actor_executor& runs_on)
    : options_{std::move(settings)},
      executor_{runs_on},
      log_{std::make_shared<log_relay>(options_.log, runs_on)},
      dead_letters_{{.log = options_.log != nullptr ? log_.get() : nullptr,
                     .now = [&runs_on] { return runs_on.now(); },
                     .log_lines_max = options_.dead_letter_lines_max,
                     .log_window = options_.dead_letter_window}},
      timers_{std::make_shared<timer_queue>(runs_on)},
      instruments_{runs_on.clock_for_senders(), options_.hooks, overload_log{*this}},
      numbers_{/*is_parallel=*/runs_on.thread_metrics().shared.threads_max > 1} {
  set_node(options_.node);
}

std::shared_ptr<kernel_state> kernel_state::share() {
  const std::size_t slot = numbers_.own_slot();
  if (slot == thread_slots_max) return shared_from_this();
  std::shared_ptr<kernel_state> own = shares_[slot].pointer.lock();
  if (!own) {
    own = {std::make_shared<std::shared_ptr<kernel_state>>(shared_from_this()), this};
    shares_[slot].pointer = own;
  }
  return own;
}

actor_node kernel_state::node() const {
  return node_.with([](const actor_node& node) { return node; });
}

void kernel_state::set_node(actor_node node) {
  node_.with([&](actor_node& current) { current = std::move(node); });
}

std::shared_ptr<remote_route> kernel_state::route() const {
  return route_.with([](const auto& route) { return route; });
}

void kernel_state::set_route(std::shared_ptr<remote_route> route) {
  // Swap, so that the old route is destroyed outside the lock.
  route_.with([&](auto& current) { current.swap(route); });
}

// --- the actor table ---

result<void> kernel_state::add(const boost::intrusive_ptr<cell>& added_cell) {
  using enum actor_table::add_outcome;
  std::vector<actor_table::callback> observers;
  const auto add_system_actor = [&](shutdown_progress& locked) {
    const auto outcome = actor_table_.add(added_cell, observers);
    if (outcome == added) locked.system_actors.push_back(*added_cell);
    return outcome;
  };
  const auto outcome = added_cell->tree_level() == cell::level::system ? progress_.with(add_system_actor)
                                                                       : actor_table_.add(added_cell, observers);
  if (outcome == not_admitted) {
    return fail(errc::unavailable, "the actor system '{}' is stopping and accepts no new actors", options_.name);
  }
  if (outcome == path_taken) return fail(errc::already_exists, "an actor already exists at {}", added_cell->path());
  for (const auto& on_change : observers) on_change();
  return {};
}

void kernel_state::remove(const cell& stopped) { actor_table_.remove(stopped); }

void kernel_state::handle_ended(cell& stopped) {
  if (stopped.tree_level() == cell::level::child) return;
  if (stopped.tree_level() == cell::level::user) {
    // A shutdown sets the flag and then reads the actor table. This does the reverse, so one of the two sees that the
    // last user actor has ended.
    actor_table_.handle_user_actor_ended(stopped);
    if (!awaits_user_actors_) return;
  }
  apply(progress_.with([&](shutdown_progress& locked) {
    locked.system_actors.erase(stopped);
    return advance_shutdown(locked);
  }));
}

void kernel_state::handle_unreachable(const actor_node& unreachable_node) {
  const error cause{errc::unavailable, fmt::format("the node '{}' cannot be reached now", unreachable_node.name)};
  const auto targets_node = [&](const pending_ask& pending) { return pending.targets_node(unreachable_node); };
  for (const auto& pending : asks_.find_all(targets_node)) pending->fail_with(cause);
}

void kernel_state::add_mount(std::string prefix, std::weak_ptr<mount> handler) {
  mounts_.with([&](auto& mounts) { mounts.emplace_back(std::move(prefix), std::move(handler)); });
}

ref_target_ptr kernel_state::find(std::string_view path, actor_incarnation incarnation) const {
  if (path.starts_with(ask_path_prefix)) {
    if (auto ask = asks_.find(incarnation.value()); ask && ask->path() == path) return ask;
  }
  if (incarnation != any_incarnation) return actor_table_.find(path, incarnation);
  const auto mounted = mounts_.with([&](const auto& mounts) {
    const auto found = std::ranges::find_if(mounts, [&](const auto& each) { return path.starts_with(each.first); });
    return found != mounts.end() ? std::optional{std::pair{found->first.size(), found->second.lock()}} : std::nullopt;
  });
  if (!mounted) return find(path);
  const auto& [prefix_length, handler] = *mounted;
  return handler ? handler->find(path.substr(prefix_length)) : nullptr;
}

ref_target_ptr kernel_state::find(std::string_view path) const { return actor_table_.find(path, any_incarnation); }

std::size_t kernel_state::actor_count() const { return actor_table_.size(); }

void kernel_state::for_each_actor(const std::function<void(cell&)>& visit) const { actor_table_.for_each(visit); }

// --- shutdown ---

namespace {

/// The system whose steps this thread is running.
thread_local const kernel_state* preparing_here{nullptr};

}  // namespace

/// Runs the steps on the executor, if no thread waits for the shutdown.
class kernel_state::preparation final : public runnable {
 public:
  explicit preparation(std::shared_ptr<kernel_state> kernel) noexcept : kernel_{std::move(kernel)} {}
  void run() noexcept override { kernel_->prepare_and_leave(); }

 private:
  const std::shared_ptr<kernel_state> kernel_;
};

bool kernel_state::try_end(shutdown_progress& locked, phase ended) {
  if (locked.current_phase != ended) return false;
  locked.current_phase = phase{static_cast<std::uint8_t>(std::to_underlying(ended) + 1)};
  if (locked.current_phase < phase::stopping_user) return true;
  awaits_user_actors_ = true;
  actor_table_.admit_only(locked.current_phase == phase::stopped ? actor_table::admits::none
                                                                 : actor_table::admits::children);
  return true;
}

kernel_state::shutdown_effects kernel_state::advance_shutdown(shutdown_progress& locked) {
  if (locked.current_phase == phase::stopping_user && !actor_table_.has_user_actors()) {
    try_end(locked, phase::stopping_user);
    return {.targets = {}, .finishes_sends = true};
  }
  if (locked.current_phase != phase::stopping_system) return {};
  if (locked.system_actors.empty()) {
    if (actor_table_.has_user_actors()) return {};  // wait for user actors that did not stop in time
    return {.targets = {}, .is_finished = try_end(locked, phase::stopping_system)};
  }
  // Stop the newest system actor first, because it may depend on older ones.
  cell* const newest = locked.system_actors.newest();
  const auto number = newest->incarnation().value();
  if (std::exchange(locked.awaited_actor, number) == number) return {};  // already asked to stop
  return {.targets = {newest}, .stop_mode = locked.stop_mode};
}

void kernel_state::apply(const shutdown_effects& next) {
  for (const auto& target : next.targets) {
    target->handle_stop(next.stop_mode);
  }
  if (next.is_finished) finish();
  if (!next.finishes_sends) return;
  if (const auto cluster_route = route()) {
    return cluster_route->finish_sending([self = shared_from_this()] { self->stop_system_actors(); });
  }
  stop_system_actors();
}

std::vector<boost::intrusive_ptr<cell>> kernel_state::active_user_actors(placed_actors placed) const {
  return actor_table_.all([&](const cell& actor) {
    if (!actor.path().starts_with("/user/") || (placed == placed_actors::left_out && actor.life().is_leased())) {
      return false;
    }
    return actor.is_busy() || actor.actor_object().used_coroutines() != nullptr ||
           actor.life().has_postponed_messages();
  });
}

stop_schedule kernel_state::stop_times(std::optional<duration> timeout) const {
  const auto of_shutdown = progress_.with([](const shutdown_progress& locked) { return locked.stop_times; });
  return of_shutdown.value_or(stop_schedule{executor_.now(), timeout.value_or(options_.shutdown_timeout)});
}

bool kernel_state::can_wait() const noexcept { return preparing_here != this && !executor_.is_own_thread(); }

bool kernel_state::is_shutting_down() const {
  return is_inherited() ||
         progress_.with([](const shutdown_progress& locked) { return locked.current_phase != phase::running; });
}

error kernel_state::stopped_error() const {
  constexpr std::string_view forked =
      "was created before a fork, and cannot run in the child; create it after the fork";
  return {errc::unavailable, fmt::format("the actor system '{}' {}", name(), is_inherited() ? forked : "has stopped")};
}

void kernel_state::add_step(std::function<void()> step) {
  if (is_inherited()) throw refused{stopped_error()};
  progress_.with([&](shutdown_progress& locked) { locked.steps.push_back(std::move(step)); });
}

void kernel_state::discard_steps() {
  // Return the steps, so that they are destroyed outside the lock.
  (void)progress_.with([](shutdown_progress& locked) { return std::exchange(locked.steps, {}); });
}

void kernel_state::run_steps() {
  const exit_watch watched;
  const kernel_state* const outer = std::exchange(preparing_here, this);
  // Take one step at a time, because a step may add another.
  const auto take_newest = [](shutdown_progress& locked) -> std::optional<std::function<void()>> {
    if (locked.steps.empty()) return std::nullopt;
    auto newest = std::move(locked.steps.back());
    locked.steps.pop_back();
    return newest;
  };
  while (const auto step = progress_.with(take_newest)) {
    try {
      (*step)();
    } catch (...) {
      const std::string cause = text_of(std::current_exception());
      const auto failure = fail(errc::unavailable, "a step of the shutdown threw an exception: {}", printable(cause));
      progress_.with([&](shutdown_progress& locked) { locked.outcome = locked.outcome ? failure : locked.outcome; });
    }
  }
  preparing_here = outer;
}

void kernel_state::begin_shutdown() {
  if (has_stopped() || on_shutdown_()) return;
  if (progress_.with([](const shutdown_progress& locked) { return locked.steps.empty(); })) return prepare_and_leave();
  executor_.wake_at(executor_.now(), std::make_shared<preparation>(shared_from_this()));
}

void kernel_state::prepare_and_leave(std::optional<duration> timeout) {
  if (!progress_.with([&](shutdown_progress& locked) { return try_end(locked, phase::running); })) return;
  (void)on_shutdown_();
  run_steps();
  const stop_schedule times = stop_times(timeout);
  progress_.with([&](shutdown_progress& locked) {
    try_end(locked, phase::preparing);
    locked.stop_times = times;
  });
  has_prepared_ = true;
  executor_.notify();
  cancel_expired_requests(*this, times);
  auto drain_and_stop = [self = shared_from_this(), times] {
    cancel_expired_requests(*self, times);  // those that have arrived meanwhile
    drain_work(self, times, placed_actors::left_out, [self, times] { self->stop_user_actors(times); });
  };
  if (const auto cluster_route = route()) return cluster_route->begin_leave(std::move(drain_and_stop));
  drain_and_stop();
}

void kernel_state::stop_user_actors(const stop_schedule& times) {
  for (const auto& active : active_user_actors(placed_actors::left_out)) active->life().stop_when_stalled(times);
  apply(progress_.with([&](shutdown_progress& locked) {
    if (!try_end(locked, phase::leaving)) return shutdown_effects{};
    auto targets = actor_table_.all([](const cell& actor) { return actor.tree_level() == cell::level::user; });
    return targets.empty() ? advance_shutdown(locked) : shutdown_effects{.targets = std::move(targets)};
  }));
}

result<void> kernel_state::shutdown(std::optional<duration> timeout) {
  if (is_inherited()) return fail(stopped_error());
  if (!has_stopped() && !can_wait()) {
    begin_shutdown();
    return fail(errc::conflict,
                "the shutdown has begun, but an actor or a step of the shutdown cannot wait for it; call stop or "
                "begin_shutdown there");
  }
  prepare_and_leave(timeout);
  (void)executor_.wait(has_prepared_, instant_never);
  run_steps();  // those that were added too late for the phase `preparing`
  if (const duration limit = timeout.value_or(stop_times().total); !wait_until_stopped(limit)) {
    give_up(limit);
    // Give the log a moment to flush. If the log blocks for longer, the actor system's destructor waits for it.
    (void)executor_.wait(stopped_, deadline_after(executor_.now(), std::chrono::seconds{1}));
  }
  // Read the failure from the shared state, because another thread that waits for the shutdown, such as `node::run`,
  // may have timed out first and stored it.
  return progress_.with([](const shutdown_progress& locked) { return locked.outcome; });
}

bool kernel_state::wait_until_stopped(duration timeout) {
  const instant start_time = executor_.now();
  if (executor_.wait(stopped_, stop_schedule{start_time, timeout}.drained_by)) return true;
  stop_draining();
  if (executor_.wait(stopped_, deadline_after(start_time, timeout / 20 * 19))) return true;
  stop_system_actors();
  return executor_.wait(stopped_, deadline_after(start_time, timeout));
}

void kernel_state::stop_system_actors() {
  apply(progress_.with([&](shutdown_progress& locked) {
    try_end(locked, phase::stopping_user);
    try_end(locked, phase::finishing_sends);
    return advance_shutdown(locked);
  }));
}

void kernel_state::stop_draining() {
  handle_cut_off();
  apply(progress_.with([&](shutdown_progress& locked) {
    locked.stop_mode = stop_when::now;
    try_end(locked, phase::leaving);
    try_end(locked, phase::finishing_sends);
    const std::string_view path_prefix = locked.current_phase == phase::stopping_user ? "/user/" : "/";
    return shutdown_effects{actor_table_.all([&](const cell& actor) { return actor.path().starts_with(path_prefix); }),
                            stop_when::now};
  }));
}

void kernel_state::give_up(duration timeout) {
  std::multiset<std::string> busy;
  for_each_actor([&](const cell& actor) { busy.insert(actor.path()); });
  const std::string names = list_of_paths(busy);
  const bool has_finished_meanwhile = progress_.with([&](shutdown_progress& locked) {
    if (locked.current_phase == phase::stopped) return true;
    locked.outcome =
        fail(errc::timed_out, "in the actor system '{}', {} of the actors did not stop within {} ms: {}", name(),
             busy.size(), std::chrono::duration_cast<std::chrono::milliseconds>(timeout).count(), names);
    while (locked.current_phase != phase::stopped) try_end(locked, locked.current_phase);
    return false;
  });
  if (has_finished_meanwhile) return;
  write(event{severity::error, "actors_given_up"}
            .with("system", options_.name)
            .with("actors", names)
            .with("message",
                  "these actors did not stop within the shutdown timeout, so their queued messages are dropped; look "
                  "for a blocked handler"));
  // Read the actor table again, because it has admitted children until now.
  for (const auto& target : actor_table_.all([](const cell&) { return true; })) target->life().give_up();
  finish();
}

void kernel_state::finish() {
  timers_->close();
  for (const auto& pending : asks_.close()) pending->handle_system_stopped();
  set_route(nullptr);
  dead_letters_.close();
  // The program owns the log and may destroy it once the system has stopped. So the system counts as stopped only after
  // the last write to the log.
  log_->close([self = shared_from_this()] {
    self->stopped_.store(true, std::memory_order_release);
    self->executor_.notify();
  });
}

std::uint64_t kernel_state::lost_message_count() const noexcept {
  using enum dead_letter_reason;
  return dead_letters_.count(stopped) + dead_letters_.count(unreachable) + dead_letters_.count(may_have_arrived);
}

void kernel_state::handle_cut_off() {
  progress_.with([&](shutdown_progress& locked) {
    if (locked.stop_times && !locked.lost_before_cut_off) locked.lost_before_cut_off = lost_message_count();
  });
}

void kernel_state::handle_dropped(std::size_t count) {
  progress_.with([&](shutdown_progress& locked) { locked.dropped_count += locked.lost_before_cut_off ? count : 0; });
}

result<void> kernel_state::check_nothing_dropped() const {
  return progress_.with([&](const shutdown_progress& locked) -> result<void> {
    const std::uint64_t messages = locked.lost_before_cut_off ? lost_message_count() - *locked.lost_before_cut_off : 0;
    if (messages == 0 && locked.dropped_count == 0) return {};
    return fail(errc::timed_out,
                "the shutdown has dropped work (messages: {}; requests, coroutines and blocking calls: {}); end such "
                "work before the node leaves, look for exceptions in the log, or raise shutdown_timeout and, for "
                "singletons and entities, handover_timeout",
                messages, locked.dropped_count);
  });
}

void kernel_state::wait_for_log() { (void)executor_.wait(stopped_, instant_never); }

}  // namespace muster::actor_kernel
