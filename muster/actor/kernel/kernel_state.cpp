#include "muster/actor/kernel/kernel_state.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/executor_figures.hpp"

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
      numbers_{/*is_parallel=*/runs_on.thread_figures().shared.threads_max > 1} {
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

// --- the directory ---

result<void> kernel_state::add(const boost::intrusive_ptr<cell>& added_cell) {
  using enum directory::add_outcome;
  std::vector<directory::callback> observers;
  const auto add_system_actor = [&](shutdown_progress& locked) {
    const auto outcome = directory_.add(added_cell, observers);
    if (outcome == added) locked.system_actors.push_back(*added_cell);
    return outcome;
  };
  const auto outcome = added_cell->tree_level() == cell::level::system ? progress_.with(add_system_actor)
                                                                       : directory_.add(added_cell, observers);
  if (outcome == not_admitted) {
    return fail(errc::unavailable, "the actor system '{}' is stopping and accepts no new actors", options_.name);
  }
  if (outcome == path_taken) return fail(errc::already_exists, "an actor already exists at {}", added_cell->path());
  for (const auto& on_change : observers) on_change();
  return {};
}

void kernel_state::remove(const cell& stopped) { directory_.remove(stopped); }

void kernel_state::handle_ended(cell& stopped) {
  if (stopped.tree_level() == cell::level::child) return;
  if (stopped.tree_level() == cell::level::user) {
    // A shutdown sets the flag and then reads the directory. This does the reverse, so one of the two sees that the
    // last user actor has ended.
    directory_.handle_user_actor_ended(stopped);
    if (!awaits_user_actors_) return;
  }
  run_step(progress_.with([&](shutdown_progress& locked) {
    locked.system_actors.erase(stopped);
    return advance_shutdown(locked);
  }));
}

void kernel_state::fail_asks(const std::function<bool(const pending_ask&)>& matches, const error& cause) {
  for (const auto& pending : asks_.find_all(matches)) pending->fail_with(cause);
}

void kernel_state::handle_unreachable(const actor_node& unreachable_node) {
  fail_asks([&](const pending_ask& pending) { return pending.targets_node(unreachable_node); },
            {errc::unavailable, fmt::format("the node '{}' cannot be reached now", unreachable_node.name)});
}

void kernel_state::add_mount(std::string prefix, std::weak_ptr<mount> handler) {
  mounts_.with([&](auto& mounts) { mounts.emplace_back(std::move(prefix), std::move(handler)); });
}

endpoint_ptr kernel_state::find(std::string_view path, actor_incarnation incarnation) const {
  if (path.starts_with(ask_path_prefix)) {
    if (auto ask = asks_.find(incarnation.value()); ask && ask->path() == path) return ask;
  }
  if (incarnation != any_incarnation) return directory_.find(path, incarnation);
  const auto mounted = mounts_.with([&](const auto& mounts) {
    const auto found = std::ranges::find_if(mounts, [&](const auto& each) { return path.starts_with(each.first); });
    return found != mounts.end() ? std::optional{std::pair{found->first.size(), found->second.lock()}} : std::nullopt;
  });
  if (!mounted) return find(path);
  const auto& [prefix_length, handler] = *mounted;
  return handler ? handler->find(path.substr(prefix_length)) : nullptr;
}

endpoint_ptr kernel_state::find(std::string_view path) const { return directory_.find(path, any_incarnation); }

std::size_t kernel_state::actor_count() const { return directory_.size(); }

void kernel_state::for_each_actor(const std::function<void(cell&)>& visit) const { directory_.for_each(visit); }

// --- shutdown ---

void kernel_state::enter(shutdown_progress& locked, phase next) {
  locked.current_phase = next;
  if (next < phase::stopping_user) return;
  awaits_user_actors_ = true;
  directory_.admit_only(next == phase::stopped ? directory::admits::none : directory::admits::children);
}

kernel_state::shutdown_step kernel_state::advance_shutdown(shutdown_progress& locked) {
  if (locked.current_phase == phase::stopping_user && !directory_.has_user_actors()) {
    enter(locked, phase::finishing_sends);
    return {.targets = {}, .finishes_sends = true};
  }
  if (locked.current_phase != phase::stopping_system) return {};
  if (locked.system_actors.empty()) {
    if (directory_.has_user_actors()) return {};  // wait for user actors that did not stop in time
    enter(locked, phase::stopped);
    return {.targets = {}, .is_finished = true};
  }
  // Stop the newest system actor first, because it may depend on older ones.
  cell* const newest = locked.system_actors.newest();
  const auto number = newest->incarnation().value();
  if (std::exchange(locked.awaited_actor, number) == number) return {};  // already asked to stop
  return {.targets = {newest}, .stop_mode = locked.stop_mode};
}

void kernel_state::run_step(const shutdown_step& next) {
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
  return directory_.all([&](const cell& actor) {
    if (!actor.path().starts_with("/user/") || (placed == placed_actors::left_out && actor.life().is_leased())) {
      return false;
    }
    return actor.is_busy() || actor.instance().used_coroutines() != nullptr || actor.life().has_postponed_messages();
  });
}

stop_schedule kernel_state::stop_times(std::optional<duration> timeout) const {
  const auto of_shutdown = progress_.with([](const shutdown_progress& locked) { return locked.stop_times; });
  return of_shutdown.value_or(stop_schedule{executor_.now(), timeout.value_or(options_.shutdown_timeout)});
}

void kernel_state::begin_shutdown(std::optional<duration> timeout) {
  const stop_schedule times = stop_times(timeout);
  const bool is_first = progress_.with([&](shutdown_progress& locked) {
    if (locked.current_phase != phase::running) return false;
    enter(locked, phase::leaving);
    locked.stop_times = times;
    return true;
  });
  if (!is_first) return;
  if (on_shutdown_) on_shutdown_();
  auto drain_and_stop = [self = shared_from_this(), times] {
    drain_work(self, times, placed_actors::left_out, [self, times] { self->stop_user_actors(times); });
  };
  if (const auto cluster_route = route()) return cluster_route->begin_leave(std::move(drain_and_stop));
  drain_and_stop();
}

void kernel_state::stop_user_actors(const stop_schedule& times) {
  for (const auto& active : active_user_actors(placed_actors::left_out)) active->life().stop_when_stalled(times);
  run_step(progress_.with([&](shutdown_progress& locked) {
    if (locked.current_phase != phase::leaving) return shutdown_step{};
    enter(locked, phase::stopping_user);
    auto targets = directory_.all([](const cell& actor) { return actor.tree_level() == cell::level::user; });
    return targets.empty() ? advance_shutdown(locked) : shutdown_step{.targets = std::move(targets)};
  }));
}

result<void> kernel_state::shutdown(duration timeout) {
  if (has_stopped()) return {};
  if (!wait_until_stopped(timeout)) {
    give_up(timeout);
    // Give the log a moment to flush. If the log blocks for longer, the actor system's destructor waits for it.
    (void)executor_.wait(stopped_, deadline_after(executor_.now(), std::chrono::seconds{1}));
  }
  // Read the failure from the shared state, because another thread that waits for the shutdown, such as `node::run`,
  // may have timed out first and stored it.
  auto failure = progress_.with([](const shutdown_progress& locked) { return locked.stop_failure; });
  if (failure) return fail(*std::move(failure));
  return {};
}

bool kernel_state::wait_until_stopped(duration timeout) {
  const instant start_time = executor_.now();
  begin_shutdown(timeout);
  if (executor_.wait(stopped_, stop_schedule{start_time, timeout}.drained_by)) return true;
  stop_draining();
  if (executor_.wait(stopped_, deadline_after(start_time, timeout / 20 * 19))) return true;
  stop_system_actors();
  return executor_.wait(stopped_, deadline_after(start_time, timeout));
}

void kernel_state::stop_system_actors() {
  run_step(progress_.with([&](shutdown_progress& locked) {
    if (locked.current_phase == phase::stopping_user || locked.current_phase == phase::finishing_sends) {
      enter(locked, phase::stopping_system);
    }
    return advance_shutdown(locked);
  }));
}

void kernel_state::stop_draining() {
  run_step(progress_.with([&](shutdown_progress& locked) {
    locked.stop_mode = stop_when::now;
    if (locked.current_phase == phase::leaving) enter(locked, phase::stopping_user);
    if (locked.current_phase == phase::finishing_sends) enter(locked, phase::stopping_system);
    const std::string_view path_prefix = locked.current_phase == phase::stopping_user ? "/user/" : "/";
    return shutdown_step{directory_.all([&](const cell& actor) { return actor.path().starts_with(path_prefix); }),
                         stop_when::now};
  }));
}

void kernel_state::give_up(duration timeout) {
  const bool has_finished_meanwhile = progress_.with([&](shutdown_progress& locked) {
    const phase former = locked.current_phase;
    enter(locked, phase::stopped);
    return former == phase::stopped;
  });
  if (has_finished_meanwhile) return;
  auto busy = directory_.all([](const cell&) { return true; });
  std::sort(busy.begin(), busy.end(), [](const auto& a, const auto& b) { return a->path() < b->path(); });
  std::string names;
  constexpr std::size_t names_max = 10;
  for (std::size_t i = 0; i < std::min(busy.size(), names_max); ++i) {
    names += (i == 0 ? "" : ", ") + busy[i]->path();
  }
  if (busy.size() > names_max) names += ", ...";
  error timeout_error{
      errc::timed_out,
      fmt::format("in the actor system '{}', {} of the actors did not stop within {} ms: {}", options_.name,
                  busy.size(), std::chrono::duration_cast<std::chrono::milliseconds>(timeout).count(), names)};
  progress_.with([&](shutdown_progress& locked) { locked.stop_failure = std::move(timeout_error); });
  write(event{severity::error, "actors_given_up"}
            .with("system", options_.name)
            .with("actors", names)
            .with("message",
                  "these actors did not stop within the shutdown timeout, so their queued messages are dropped; look "
                  "for a blocked handler"));
  for (const auto& target : busy) {
    target->life().give_up();
  }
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

void kernel_state::wait_for_log() { (void)executor_.wait(stopped_, instant_never); }

}  // namespace muster::actor_kernel
