#include "muster/actor/kernel_state.hpp"

#include <algorithm>
#include <utility>

namespace muster::actor_kernel {

kernel_state::kernel_state(options settings, actor_executor& on)
    : options_{std::move(settings)},
      executor_{on},
      log_{std::make_shared<log_relay>(options_.log, on)},
      letters_{{.log = options_.log != nullptr ? log_.get() : nullptr,
                .now = [&on] { return on.now(); },
                .log_lines_max = options_.dead_letter_lines_max,
                .log_window = options_.dead_letter_window}},
      timers_{std::make_shared<timer_queue>(on)} {
  set_node(options_.node);
}

actor_node kernel_state::node() const {
  return node_.with([](const actor_node& node) { return node; });
}

void kernel_state::set_node(actor_node node) {
  node_.with([&](actor_node& present) { present = std::move(node); });
}

std::shared_ptr<remote_route> kernel_state::route() const {
  return route_.with([](const auto& route) { return route; });
}

void kernel_state::set_route(std::shared_ptr<remote_route> route) {
  // Swap, so that the old route is destroyed outside the lock.
  route_.with([&](auto& present) { present.swap(route); });
}

// --- the directory ---

result<void> kernel_state::add(const boost::intrusive_ptr<cell>& which) {
  std::vector<std::function<void()>> observers;
  auto added = directory_.with([&](directory& all) -> result<void> {
    const bool takes_all = all.now == phase::running || all.now == phase::leaving;
    if (all.now == phase::stopped || (!takes_all && which->at() != cell::level::child)) {
      return fail(errc::unavailable, "the actor system '{}' is stopping and takes no more actors", options_.name);
    }
    if (!all.by_path.emplace(which->path(), which).second) {
      return fail(errc::already_exists, "an actor lives at {} already", which->path());
    }
    const auto number = which->incarnation().value();
    if (which->at() == cell::level::user) all.user.emplace(number, which.get());
    if (which->at() == cell::level::system) all.system.emplace(number, which.get());
    observers = observers_of(all, which->path());
    return {};
  });
  for (const auto& on_change : observers) on_change();
  return added;
}

void kernel_state::forget(const cell& which) {
  const auto observers = directory_.with([&](directory& all) {
    all.by_path.erase(which.path());
    return observers_of(all, which.path());
  });
  for (const auto& on_change : observers) on_change();
}

void kernel_state::add_observer(observer_key key, std::function<void()> on_change) {
  directory_.with([&](directory& all) { all.observers.emplace(key, std::move(on_change)); });
}

void kernel_state::remove_observer(observer_key key) {
  // The function is destroyed outside the lock.
  (void)directory_.with([&](directory& all) { return all.observers.extract(key); });
}

std::vector<std::function<void()>> kernel_state::observers_of(const directory& all, std::string_view path) {
  std::vector<std::function<void()>> found;
  for (auto at = all.observers.lower_bound({path, 0}); at != all.observers.end() && at->first.first == path; ++at) {
    found.push_back(at->second);
  }
  return found;
}

void kernel_state::handle_ended(const cell& which) {
  if (which.at() == cell::level::child) return;
  take(directory_.with([&](directory& all) {
    const auto number = which.incarnation().value();
    all.user.erase(number);
    all.system.erase(number);
    return advance(all);
  }));
}

bool kernel_state::add_question(boost::intrusive_ptr<question> which) {
  return directory_.with([&](directory& all) {
    if (all.now == phase::stopped) return false;
    const auto number = which->incarnation().value();
    all.questions.emplace(number, std::move(which));
    return true;
  });
}

void kernel_state::forget_question(const endpoint& which) {
  boost::intrusive_ptr<question> forgotten;
  directory_.with([&](directory& all) {
    const auto found = all.questions.find(which.incarnation().value());
    if (found == all.questions.end()) return;
    forgotten = std::move(found->second);
    all.questions.erase(found);
  });
}

void kernel_state::handle_unreachable(const actor_node& which) {
  std::vector<boost::intrusive_ptr<question>> unanswered;
  directory_.with([&](const directory& all) {
    for (const auto& [number, one] : all.questions) {
      if (one->is_for(which)) unanswered.push_back(one);
    }
  });
  for (const auto& one : unanswered) {
    one->end_with({errc::unavailable, fmt::format("the node '{}' cannot be reached now", which.name)});
  }
}

void kernel_state::add_mount(std::string prefix, std::weak_ptr<mount> which) {
  directory_.with([&](directory& all) { all.mounts.emplace_back(std::move(prefix), std::move(which)); });
}

endpoint_ptr kernel_state::find(std::string_view path, actor_incarnation incarnation) const {
  std::shared_ptr<mount> mounted;
  endpoint_ptr listed = directory_.with([&](const directory& all) -> endpoint_ptr {
    for (const auto& [prefix, which] : all.mounts) {
      if (incarnation != any_incarnation || !path.starts_with(prefix)) continue;
      mounted = which.lock();
      path.remove_prefix(prefix.size());
      return nullptr;
    }
    if (const auto found = all.by_path.find(path); found != all.by_path.end()) {
      return incarnation == any_incarnation || found->second->incarnation() == incarnation ? found->second : nullptr;
    }
    const auto asked = all.questions.find(incarnation.value());
    return asked != all.questions.end() && asked->second->path() == path ? asked->second : nullptr;
  });
  if (mounted) return mounted->find(path);
  return listed;
}

endpoint_ptr kernel_state::find(std::string_view path) const {
  return directory_.with([&](const directory& all) -> endpoint_ptr {
    const auto found = all.by_path.find(path);
    return found != all.by_path.end() ? found->second : nullptr;
  });
}

std::size_t kernel_state::actor_count() const {
  return directory_.with([](const directory& all) { return all.by_path.size(); });
}

// --- shutdown ---

kernel_state::step kernel_state::advance(directory& all) {
  if (all.now == phase::stopping_user && all.user.empty()) all.now = phase::stopping_system;
  if (all.now != phase::stopping_system) return {};
  if (all.system.empty()) {
    if (!all.user.empty()) return {};  // some user actors are still busy
    all.now = phase::stopped;
    return {.stop = {}, .over = true};
  }
  // Newest first, because it may depend on older system actors.
  const auto& [number, newest] = *all.system.rbegin();
  if (std::exchange(all.awaited, number) == number) return {};
  return {.stop = {endpoint_ptr{newest}}, .when = all.manner};
}

void kernel_state::take(const step& next) {
  for (const auto& target : next.stop) {
    target->handle_stop(next.when);
  }
  if (next.over) finish();
}

void kernel_state::begin_shutdown() {
  const bool is_first = directory_.with([](directory& all) {
    if (all.now != phase::running) return false;
    all.now = phase::leaving;
    return true;
  });
  if (!is_first) return;
  if (const auto others = route()) return others->begin_leave([self = shared_from_this()] { self->stop_users(); });
  stop_users();
}

void kernel_state::stop_users() {
  take(directory_.with([](directory& all) {
    if (all.now != phase::leaving) return step{};
    all.now = phase::stopping_user;
    if (all.user.empty()) return advance(all);
    step next;
    for (const auto& [number, one] : all.user) {
      next.stop.emplace_back(one);
    }
    return next;
  }));
}

result<void> kernel_state::shutdown(duration bound) {
  const instant begin = executor_.now();
  begin_shutdown();
  if (executor_.wait(stopped_, due_after(begin, bound / 10 * 9))) return {};
  hurry();
  if (executor_.wait(stopped_, due_after(begin, bound / 20 * 19))) return {};
  skip_busy_users();
  if (executor_.wait(stopped_, due_after(begin, bound))) return {};
  return give_up(bound);
}

void kernel_state::skip_busy_users() {
  take(directory_.with([](directory& all) {
    if (all.now == phase::stopping_user) all.now = phase::stopping_system;
    return advance(all);
  }));
}

void kernel_state::hurry() {
  take(directory_.with([](directory& all) {
    all.manner = stop_when::now;
    if (all.now == phase::leaving) all.now = phase::stopping_user;
    const std::string_view under = all.now == phase::stopping_user ? "/user/" : "/";
    step next{.stop = {}, .when = stop_when::now};
    for (const auto& [path, one] : all.by_path) {
      if (path.starts_with(under)) next.stop.emplace_back(one);
    }
    return next;
  }));
}

result<void> kernel_state::give_up(duration bound) {
  bool finished_meanwhile = false;
  std::vector<boost::intrusive_ptr<cell>> busy;
  directory_.with([&](directory& all) {
    finished_meanwhile = std::exchange(all.now, phase::stopped) == phase::stopped;
    for (const auto& [path, one] : all.by_path) {
      busy.push_back(one);
    }
  });
  if (finished_meanwhile) return {};
  std::sort(busy.begin(), busy.end(), [](const auto& a, const auto& b) { return a->path() < b->path(); });
  std::string names;
  constexpr std::size_t named_max = 10;
  for (std::size_t i = 0; i < std::min(busy.size(), named_max); ++i) {
    names += (i == 0 ? "" : ", ") + busy[i]->path();
  }
  if (busy.size() > named_max) names += ", ...";
  error late{errc::timed_out,
             fmt::format("in the actor system '{}', {} of the actors did not stop within {} ms: {}", options_.name,
                         busy.size(), std::chrono::duration_cast<std::chrono::milliseconds>(bound).count(), names)};
  write(event{severity::error, "actors_given_up"}.with("system", options_.name).with("actors", names));
  for (const auto& one : busy) {
    one->give_up();
  }
  finish();
  // Give the log a moment to flush. If it blocks, the system's destructor waits for it.
  (void)executor_.wait(stopped_, due_after(executor_.now(), std::chrono::seconds{1}));
  return fail(std::move(late));
}

void kernel_state::finish() {
  timers_->close();
  std::map<std::uint64_t, boost::intrusive_ptr<question>> unanswered;
  directory_.with([&](directory& all) { unanswered.swap(all.questions); });
  for (const auto& [number, one] : unanswered) {
    one->handle_system_stopped();
  }
  set_route(nullptr);
  letters_.close();
  // The caller owns the log, so the system counts as stopped only after the last write.
  log_->close([self = shared_from_this()] {
    self->stopped_.store(true, std::memory_order_release);
    self->executor_.notify();
  });
}

void kernel_state::wait_for_log() { (void)executor_.wait(stopped_, instant_never); }

}  // namespace muster::actor_kernel
