#include "muster/actor/kernel_state.hpp"

#include <algorithm>
#include <utility>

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
      instruments_{runs_on.clock_for_senders(), options_.hooks, overload_log{*this}} {
  set_node(options_.node);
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

cell* kernel_state::directory::find(std::string_view path, actor_incarnation incarnation) const {
  for (auto [next, end] = by_path.equal_range(path); next != end; ++next) {
    cell& found = *next->second;
    if (incarnation == any_incarnation ? !found.life().is_superseded() : found.incarnation() == incarnation) {
      return &found;
    }
  }
  return nullptr;
}

result<void> kernel_state::add(const boost::intrusive_ptr<cell>& added_cell) {
  std::vector<std::function<void()>> observers;
  auto added = directory_.with([&](directory& locked) -> result<void> {
    const bool accepts_top_level = locked.current_phase == phase::running || locked.current_phase == phase::leaving;
    if (locked.current_phase == phase::stopped ||
        (!accepts_top_level && added_cell->tree_level() != cell::level::child)) {
      return fail(errc::unavailable, "the actor system '{}' is stopping and accepts no new actors", options_.name);
    }
    if (added_cell->has_chosen_name() && locked.find(added_cell->path(), any_incarnation) != nullptr &&
        !added_cell->life().is_superseded()) {
      return fail(errc::already_exists, "an actor already exists at {}", added_cell->path());
    }
    locked.by_path.emplace(added_cell->path(), added_cell);
    if (added_cell->tree_level() == cell::level::user) locked.user_actors.push_back(*added_cell);
    if (added_cell->tree_level() == cell::level::system) locked.system_actors.push_back(*added_cell);
    if (!locked.observers.empty()) observers = observers_of(locked, added_cell->path());
    return {};
  });
  for (const auto& on_change : observers) on_change();
  return added;
}

void kernel_state::remove(const cell& stopped) {
  const auto observers = directory_.with([&](directory& locked) {
    const auto [first, last] = locked.by_path.equal_range(stopped.path());
    locked.by_path.erase(std::find_if(first, last, [&](const auto& entry) { return entry.second == &stopped; }));
    return observers_of(locked, stopped.path());
  });
  for (const auto& on_change : observers) on_change();
}

void kernel_state::add_observer(observer_key key, std::function<void()> on_change) {
  directory_.with([&](directory& locked) { locked.observers.emplace(key, std::move(on_change)); });
}

void kernel_state::remove_observer(observer_key key) {
  // Return the extracted entry, so that its callback is destroyed outside the lock.
  (void)directory_.with([&](directory& locked) { return locked.observers.extract(key); });
}

std::vector<std::function<void()>> kernel_state::observers_of(const directory& locked, std::string_view path) {
  std::vector<std::function<void()>> callbacks;
  for (auto it = locked.observers.lower_bound({path, 0}); it != locked.observers.end() && it->first.first == path;
       ++it) {
    callbacks.push_back(it->second);
  }
  return callbacks;
}

void kernel_state::handle_ended(cell& stopped) {
  if (stopped.tree_level() == cell::level::child) return;
  run_step(directory_.with([&](directory& locked) {
    (stopped.tree_level() == cell::level::user ? locked.user_actors : locked.system_actors).erase(stopped);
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

void kernel_state::handle_unreadable(std::string_view key_path, std::string_view request_name) {
  fail_asks([&](const pending_ask& pending) { return pending.asks_key(key_path, request_name); },
            {errc::incompatible, fmt::format("the node that hosts {} cannot read a request '{}'; check that both nodes "
                                             "have compatible definitions of this type",
                                             key_path, request_name)});
}

void kernel_state::add_mount(std::string prefix, std::weak_ptr<mount> handler) {
  directory_.with([&](directory& locked) { locked.mounts.emplace_back(std::move(prefix), std::move(handler)); });
}

endpoint_ptr kernel_state::find(std::string_view path, actor_incarnation incarnation) const {
  if (path.starts_with(ask_path_prefix)) {
    if (auto ask = asks_.find(incarnation.value()); ask && ask->path() == path) return ask;
  }
  std::shared_ptr<mount> matching_mount;
  endpoint_ptr target = directory_.with([&](const directory& locked) -> endpoint_ptr {
    for (const auto& [prefix, handler] : locked.mounts) {
      if (incarnation != any_incarnation || !path.starts_with(prefix)) continue;
      matching_mount = handler.lock();
      path.remove_prefix(prefix.size());
      return nullptr;  // `mount::find` is called below, outside the lock
    }
    return locked.find(path, incarnation);
  });
  if (matching_mount) return matching_mount->find(path);
  return target;
}

endpoint_ptr kernel_state::find(std::string_view path) const {
  return directory_.with([&](const directory& locked) -> endpoint_ptr { return locked.find(path, any_incarnation); });
}

std::size_t kernel_state::actor_count() const {
  return directory_.with([](const directory& locked) { return locked.by_path.size(); });
}

void kernel_state::for_each_actor(const std::function<void(cell&)>& visit) const {
  // Visit the actors in slices, because holding the directory's lock for long would block every spawn.
  constexpr std::size_t slice_size = 1024;
  std::vector<boost::intrusive_ptr<cell>> slice;
  std::size_t bucket = 0;
  do {
    slice.clear();
    directory_.with([&](const directory& locked) {
      for (; bucket < locked.by_path.bucket_count() && slice.size() < slice_size; ++bucket) {
        std::for_each(locked.by_path.begin(bucket), locked.by_path.end(bucket),
                      [&](const auto& entry) { slice.push_back(entry.second); });
      }
    });
    for (const auto& actor : slice) visit(*actor);
  } while (!slice.empty());
}

// --- shutdown ---

kernel_state::shutdown_step kernel_state::advance_shutdown(directory& locked) {
  if (locked.current_phase == phase::stopping_user && locked.user_actors.empty()) {
    locked.current_phase = phase::finishing_sends;
    return {.targets = {}, .finishes_sends = true};
  }
  if (locked.current_phase != phase::stopping_system) return {};
  if (locked.system_actors.empty()) {
    if (!locked.user_actors.empty()) return {};  // wait for user actors that did not stop in time
    locked.current_phase = phase::stopped;
    return {.targets = {}, .is_finished = true};
  }
  // Stop the newest system actor first, because it may depend on older ones.
  cell* const newest = locked.system_actors.newest();
  const auto number = newest->incarnation().value();
  if (std::exchange(locked.awaited_actor, number) == number) return {};  // already asked to stop
  return {.targets = {endpoint_ptr{newest}}, .stop_mode = locked.stop_mode};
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
  std::vector<boost::intrusive_ptr<cell>> active;
  directory_.with([&](const directory& locked) {
    for (const auto& [path, target] : locked.by_path) {
      if (!path.starts_with("/user/") || (placed == placed_actors::left_out && target->life().is_leased())) continue;
      if (target->is_busy() || target->instance().used_coroutines() != nullptr) active.push_back(target);
    }
  });
  std::ranges::sort(active, {}, [](const auto& target) { return target->incarnation(); });
  return active;
}

stop_schedule kernel_state::stop_times(std::optional<duration> timeout) const {
  const auto of_shutdown = directory_.with([](const directory& locked) { return locked.stop_times; });
  return of_shutdown.value_or(stop_schedule{executor_.now(), timeout.value_or(options_.shutdown_timeout)});
}

void kernel_state::begin_shutdown(std::optional<duration> timeout) {
  const stop_schedule times = stop_times(timeout);
  const bool is_first = directory_.with([&](directory& locked) {
    if (locked.current_phase != phase::running) return false;
    locked.current_phase = phase::leaving;
    locked.stop_times = times;
    return true;
  });
  if (!is_first) return;
  if (on_shutdown_) on_shutdown_();
  auto settle_and_stop = [self = shared_from_this(), times] {
    settle(self, times, placed_actors::left_out, [self, times] { self->stop_user_actors(times); });
  };
  if (const auto cluster_route = route()) return cluster_route->begin_leave(std::move(settle_and_stop));
  settle_and_stop();
}

void kernel_state::stop_user_actors(const stop_schedule& times) {
  for (const auto& active : active_user_actors(placed_actors::left_out)) active->life().stop_when_stalled(times);
  run_step(directory_.with([](directory& locked) {
    if (locked.current_phase != phase::leaving) return shutdown_step{};
    locked.current_phase = phase::stopping_user;
    if (locked.user_actors.empty()) return advance_shutdown(locked);
    shutdown_step next;
    for (cell* const target : locked.user_actors) {
      next.targets.emplace_back(target);
    }
    return next;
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
  auto failure = directory_.with([](const directory& locked) { return locked.stop_failure; });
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
  run_step(directory_.with([](directory& locked) {
    if (locked.current_phase == phase::stopping_user || locked.current_phase == phase::finishing_sends) {
      locked.current_phase = phase::stopping_system;
    }
    return advance_shutdown(locked);
  }));
}

void kernel_state::stop_draining() {
  run_step(directory_.with([](directory& locked) {
    locked.stop_mode = stop_when::now;
    if (locked.current_phase == phase::leaving) locked.current_phase = phase::stopping_user;
    if (locked.current_phase == phase::finishing_sends) locked.current_phase = phase::stopping_system;
    const std::string_view path_prefix = locked.current_phase == phase::stopping_user ? "/user/" : "/";
    shutdown_step next{.targets = {}, .stop_mode = stop_when::now};
    for (const auto& [path, target] : locked.by_path) {
      if (path.starts_with(path_prefix)) next.targets.emplace_back(target);
    }
    return next;
  }));
}

void kernel_state::give_up(duration timeout) {
  bool finished_meanwhile = false;
  std::vector<boost::intrusive_ptr<cell>> busy;
  directory_.with([&](directory& locked) {
    finished_meanwhile = std::exchange(locked.current_phase, phase::stopped) == phase::stopped;
    for (const auto& [path, target] : locked.by_path) {
      busy.push_back(target);
    }
  });
  if (finished_meanwhile) return;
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
  directory_.with([&](directory& locked) { locked.stop_failure = std::move(timeout_error); });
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
