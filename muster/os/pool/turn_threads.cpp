#include "muster/os/pool/turn_threads.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <mutex>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "muster/base/invariant.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/pool/next_slot.hpp"

namespace muster::os {
namespace {

/// How often `check_threads` looks for long turns while all workers are busy and other turns wait. A turn is long if it
/// was already running at the previous check.
constexpr duration check_interval{std::chrono::milliseconds{10}};
/// After it has detached a thread, `check_threads` uses this shorter interval for the next `quick_checks` checks,
/// because blocked turns tend to come in bursts.
constexpr duration quick_check_interval{std::chrono::milliseconds{1}};
constexpr int quick_checks = 20;
/// After this many checks in which no worker has started a turn, a thread that computes is detached. It gets more time
/// than a blocked thread, because extra threads do not speed up computation. But it cannot keep its worker forever,
/// because it may be busy-waiting for a queued turn.
constexpr std::size_t checks_without_new_turn_max = 10;
/// The maximum number of threads whose state one call of `check_threads` reads from /proc.
constexpr std::size_t checked_threads_max = 32;
/// How often a worker that has run out of turns tries to steal before it becomes idle. The attempts take about as long
/// as waking a thread.
constexpr int steal_attempts = 8;
/// A worker reads the clock after this many turns, to see whether a sample for `consolidation` is due.
constexpr std::uint64_t turns_per_clock_read = 64;
/// The length of `turn_threads::pause`, to which Linux adds 50 microseconds of timer slack. If an actor sends a message
/// while a thread pauses, and then blocks or computes, the receiver may wait this long.
constexpr duration pause_length{std::chrono::microseconds{10}};

/// True if the thread is blocked, for example on a lock, a socket or a disk (proc(5), /proc/pid/stat).
bool is_thread_blocked(pid_t thread) {
  std::ifstream file{fmt::format("/proc/self/task/{}/stat", thread)};
  std::string text;
  std::getline(file, text);
  const auto name_end = text.rfind(')');
  // If /proc is unreadable, assume that the thread is blocked: an extra thread costs less than a stall.
  return name_end == std::string::npos || name_end + 2 >= text.size() || text[name_end + 2] != 'R';
}

/// Writes only if the value changes, because a write takes the cache line away from all readers.
template <typename T>
void publish(std::atomic<T>& copy, T value) noexcept {
  if (copy.load(std::memory_order_relaxed) != value) copy.store(value, std::memory_order_relaxed);
}

bool needs_worker(const runnable& turn) noexcept {
  return turn.turns() == turn_kind::plain || turn.turns() == turn_kind::brief;
}

}  // namespace

inline turn_threads::thread_state*& turn_threads::this_thread() noexcept {
  thread_local thread_state* current{nullptr};
  return current;
}

void turn_threads::lock_eagerly() {
  constexpr int attempts_max = 32;
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    if (mutex_.try_lock()) return;
#if defined(__x86_64__)
    __builtin_ia32_pause();
#endif
  }
  mutex_.lock();
}

turn_threads::turn_threads(options settings, const void* pool, std::function<void()> wake_monitor)
    : pool_{pool},
      watch_{settings.watch},
      spin_{settings.spin},
      idle_timeout_{settings.idle_timeout},
      wake_monitor_{std::move(wake_monitor)},
      workers_(settings.workers),
      schedule_{settings.workers, settings.blocking},
      consolidation_{settings.workers},
      threads_{std::move(settings.name)} {
  const mutex_guard lock{mutex_};
  for (worker& each : workers_) idle_workers_.push_back(&each);
  while (schedule_.lacks_threads() && start_thread()) {
  }
}

turn_threads::~turn_threads() {
  {
    const mutex_guard lock{mutex_};
    is_stopping_ = true;
    while (idle_threads_ != nullptr) thread_parker::wake(release_idle_thread());
    if (poller_) poller_->interrupt();
  }
  threads_.join();
}

void turn_threads::drain() {
  mutex_lock lock{mutex_};
  while (!schedule_.is_idle()) became_idle_.wait(lock);
}

duration turn_threads::blocking_delay() {
  lock_eagerly();
  const mutex_guard lock{mutex_, std::adopt_lock};
  return blocking_estimate_.delay(schedule_.blocking_backlog(), schedule_.blocking_max(), now());
}

actor_kernel::executor_metrics turn_threads::metrics() {
  const mutex_guard lock{mutex_};
  actor_kernel::executor_metrics out = schedule_.metrics();
  out.shared.started_turns = started_turns();
  for (const worker& each : workers_) out.shared.waiting_turns += each.size();
  return out;
}

std::uint64_t turn_threads::started_turns() const {
  std::uint64_t sum = 0;
  for (const worker& each : workers_) sum += each.turn_count();
  return sum;
}

// --- scheduling a turn ---

void turn_threads::execute(runnable& turn, cause turn_cause) {
  thread_state* const self = this_thread();
  const bool is_on_worker = self != nullptr && self->pool == this && self->last_worker != nullptr;
  if (turn_cause == cause::spawn && needs_worker(turn)) {
    turn.spawn_depth = run_queue::depth_below(is_on_worker ? self->spawn_depth : 0);
  }
  // Spawns from outside count as a stream. Messages count only if a worker sends them, because the worker runs their
  // receiver itself when it has finished sending.
  if (!is_on_worker) return push_global(turn, /*is_stream=*/turn_cause == cause::spawn && needs_worker(turn));
  if (!needs_worker(turn)) return push_global(turn, /*is_stream=*/turn_cause == cause::stream);
  push_local(*self, turn);
}

inline void turn_threads::push_local(thread_state& self, runnable& turn) {
  if (!self.last_worker->try_push(&self, turn)) return push_global(turn, /*is_stream=*/false);
  ensure_search();
}

void turn_threads::adopt(thread_state& self, const std::vector<runnable*>& turns) {
  if (turns.empty()) return;
  if (self.last_worker->try_give(turns)) return ensure_search();
  for (runnable* const turn : turns) push_global(*turn, /*is_stream=*/false);
}

inline void turn_threads::ensure_search() {
  // This races with `try_end_search`, which clears the flag and then looks into the queue. The queue's lock orders the
  // two threads, so at least one of them sees the other's write.
  if (has_search_.load(std::memory_order_relaxed)) return;
  mutex_.lock();
  if (schedule_.search() == search_state::none) schedule_.set_search(search_state::requested);
  unlock_and_wake();
}

void turn_threads::push_global(runnable& turn, bool is_stream) {
  lock_eagerly();
  schedule_.push(turn);
  // A stream may wait for the end of a pause, so that one wake-up serves many messages or new actors. That matters most
  // for the cluster's node, which writes its messages to a socket with one system call.
  has_stream_ = has_stream_ || is_stream;
  if (!is_stream || pausing_ == 0) return unlock_and_wake();
  publish_schedule();
  mutex_.unlock();
}

void turn_threads::unlock_and_wake() {
  const wake_up wake = on_schedule_changed();
  mutex_.unlock();
  // Touch no member from here on: the turn that was scheduled may have run, and the pool may be destroyed.
  wake();
}

const thread_parker* turn_threads::release_idle_thread() {
  thread_state& idle = *std::exchange(idle_threads_, idle_threads_->next_idle);
  idle.parker.release();
  ++waking_;
  return &idle.parker;
}

void turn_threads::wake_up::operator()() const noexcept {
  if (parker != nullptr) thread_parker::wake(parker);
  if (poller) poller->interrupt();
}

turn_threads::wake_up turn_threads::on_schedule_changed() {
  // Waking one thread is enough, because that thread calls this function again when it starts a turn.
  wake_up wake;
  if (waking_ < schedule_.startable()) {
    if (idle_threads_ != nullptr) {
      wake.parker = release_idle_thread();
    } else if (polling_ != 0 && !std::exchange(is_interrupting_, true)) {
      wake.poller = poller_;
    }
  }
  publish_schedule();
  return wake;
}

void turn_threads::publish_schedule() {
  publish(has_search_, schedule_.search() != search_state::none);
  publish(has_global_turns_, schedule_.has_turns_for_workers());
  const monitor_state needed = schedule_.lacks_threads()   ? monitor_state::wake_requested
                               : schedule_.lacks_workers() ? monitor_state::check_scheduled
                                                           : monitor_state::idle;
  if (needed > monitor_state_) {
    monitor_state_ = monitor_state::wake_requested;
    wake_monitor_();
  }
}

// --- running turns ---

void turn_threads::work() noexcept {
  thread_state self{.pool = this, .id = gettid()};
  if (watch_ != nullptr) self.watched.emplace(*watch_);
  this_thread() = &self;
  const mutex_guard lock{mutex_};
  all_threads_.push_back(&self);
  while (true) {
    const auto [thread_role, turn] = schedule_.start();
    self.current_role = thread_role;
    if (thread_role == role::worker) {
      run_with_worker(self, turn);
    } else if (thread_role != role::none) {
      run_without_worker(self, *turn);
    } else if (!sleep(self)) {
      break;
    }
  }
  this_thread() = nullptr;
  std::erase(all_threads_, &self);
  schedule_.remove_thread();
  if (is_stopping_ && poller_) poller_->interrupt();  // wake the next polling thread, so that it exits too
}

void turn_threads::run_without_worker(thread_state& self, runnable& turn) {
  const auto blocking_since = self.current_role == role::blocking ? std::optional{now()} : std::nullopt;
  if (blocking_since) blocking_estimate_.handle_started(*blocking_since);
  unlock_and_wake();
  const auto kind = blocking_since ? next_slot::thread_kind::user : next_slot::thread_kind::system;
  runnable* const left = next_slot::run(pool_, turn, kind);
  lock_eagerly();
  if (blocking_since) blocking_estimate_.handle_ended(now() - *blocking_since);
  // If no idle thread polls the sockets, poll them between turns. Otherwise a busy node would not answer the failure
  // detector's probes.
  if (poller_ && polling_ == 0) poll(/*spin=*/duration{0}, /*timeout=*/duration{0});
  if (left != nullptr) schedule_.push_next(*left);
  finish(self);
}

void turn_threads::run_with_worker(thread_state& self, runnable* first) {
  MUSTER_INVARIANT(!idle_workers_.empty(), "the schedule counts the idle workers");
  worker& own = *idle_workers_.back();
  idle_workers_.pop_back();
  own.set_owner(&self);
  self.last_worker = &own;
  self.turns_at_last_check.reset();
  if (self.watched) self.watched->count_messages_in(&own.message_count);
  unlock_and_wake();

  steal_result found;
  if (first == nullptr) {
    if (own.size() == 0) found = steal(workers_, own, consolidates_until_);
    lock_eagerly();
    if (found.turns.empty() && own.size() == 0) {
      finish(self);
      if (!found.saw_progress && try_end_search()) return;
      pause(self);
      return schedule_.set_search(search_state::requested);
    }
    // There may be more to steal, so pass the search on to the next idle worker.
    schedule_.set_search(search_state::requested);
    unlock_and_wake();
  }
  adopt(self, found.turns);
  run_worker(self, first != nullptr ? first : own.pop(&self));
  lock_eagerly();
  finish(self);
}

void turn_threads::run_worker(thread_state& self, runnable* first) {
  worker& own = *self.last_worker;
  bool is_global = false;
  for (runnable* next = first; next != nullptr;) {
    if (needs_worker(*next)) own.count_turn();
    self.spawn_depth = std::exchange(next->spawn_depth, 0);
    runnable* const left = next_slot::run(pool_, *next, next_slot::thread_kind::user);
    if (!own.is_owned_by(&self)) return left != nullptr ? push_global(*left, /*is_stream=*/false) : void();
    if (own.turn_count() % turns_per_clock_read == 0) balance(self);

    // Global turns and the worker's own alternate, so that neither starve. A global turn runs at once: in the worker's
    // queue it could be sent back because of a long turn, again and again.
    const bool owes_own_turn = is_global && (left != nullptr || own.size() != 0);
    next = has_global_turns_.load(std::memory_order_relaxed) && !owes_own_turn ? take_global() : nullptr;
    is_global = next != nullptr;
    if (left != nullptr && next == nullptr && own.size() == 0 && needs_worker(*left)) {
      next = left;  // no other turn waits, so skip the queue, where this one would cause a search
    } else if (left != nullptr) {
      execute(*left);
    }
    if (next == nullptr) next = own.pop(&self);
    for (int attempt = 0; next == nullptr && attempt < steal_attempts && has_search_ && !has_global_turns_; ++attempt) {
      adopt(self, steal(workers_, own, consolidates_until_).turns);
      next = own.pop(&self);
    }
  }
}

runnable* turn_threads::take_global() {
  lock_eagerly();
  const mutex_guard lock{mutex_, std::adopt_lock};
  runnable* const turn = schedule_.take_for_worker();
  publish_schedule();
  return turn;
}

void turn_threads::balance(thread_state& self) {
  const instant time = now();
  if (time < self.next_sample || workers_.size() == 1) return;
  self.next_sample = time + consolidation::sample_interval;
  worker& own = *self.last_worker;
  consolidation::sample latest{.time = time, .own_steps = own.step_count()};
  for (const worker& each : workers_) latest.all_steps += each.step_count();
  lock_eagerly();
  const auto target = consolidation_.handle_sample(static_cast<std::size_t>(&own - workers_.data()), latest);
  publish(consolidates_until_, consolidation_.end());
  const bool lacks_searcher = schedule_.lacks_workers();
  mutex_.unlock();
  if (target) {
    const std::vector<runnable*> turns = own.take(worker::portion::all);
    workers_[*target].try_give(turns) ? ensure_search() : adopt(self, turns);
  } else if (lacks_searcher) {
    // Steal only from a worker that is stuck, as during a consolidation.
    adopt(self, steal(workers_, own, /*consolidates_until=*/instant_never).turns);
  }
}

void turn_threads::finish(thread_state& self) {
  if (self.current_role == role::worker) make_idle(*self.last_worker);
  self.last_worker = nullptr;
  if (self.watched) self.watched->count_messages_in(nullptr);
  if (std::exchange(self.was_detached_while_computing, false)) --checks_.computing_detached;
  schedule_.finish(std::exchange(self.current_role, role::none));
  if (schedule_.is_idle()) became_idle_.notify_all();
}

void turn_threads::make_idle(worker& released) {
  released.set_owner(nullptr);
  idle_workers_.push_back(&released);
}

bool turn_threads::try_end_search() {
  publish(has_search_, false);
  const bool has_turns = std::ranges::any_of(workers_, [](worker& each) { return each.has_turns(); });
  has_turns ? publish(has_search_, true) : schedule_.set_search(search_state::none);
  if (schedule_.is_idle()) became_idle_.notify_all();
  return !has_turns;
}

// --- idle threads ---

bool turn_threads::sleep(thread_state& self) {
  if (is_stopping_) return false;
  // Turns may be queued although none can start. Then blocked threads may hold all workers, and the monitor must act.
  publish_schedule();
  next_slot::record_pause();
  const bool is_streaming = std::exchange(has_stream_, false) && idle_workers_.size() < workers_.size();
  // A thread reads no sockets during a pause, so another one must.
  if (is_streaming && pausing_ == 0 && (!poller_ || polling_ != 0)) {
    pause(self);
    return true;
  }
  const auto timeout = schedule_.has_spare_threads() ? std::optional{idle_timeout_} : std::nullopt;
  if (poller_) return poll(spin_, timeout) || !schedule_.has_spare_threads();
  return park(self, timeout) || !schedule_.has_spare_threads() || schedule_.startable() != 0;
}

void turn_threads::pause(thread_state& self) {
  if (schedule_.startable() != 0) return;
  if (spin_ != duration{0}) {
    // The program has chosen low latency over CPU time.
    mutex_.unlock();
    sched_yield();
    return mutex_.lock();
  }
  ++pausing_;
  park(self, pause_length);
  --pausing_;
}

bool turn_threads::park(thread_state& self, std::optional<duration> timeout) {
  self.parker.prepare();
  self.next_idle = std::exchange(idle_threads_, &self);
  mutex_.unlock();
  self.parker.spin(spin_);
  self.parker.sleep(timeout);
  mutex_.lock();
  if (self.parker.is_released()) {
    --waking_;
    return true;
  }
  // The sleep timed out, so no other thread has removed this one from `idle_threads_`. Remove it here.
  thread_state** link = &idle_threads_;
  while (*link != &self) link = &(*link)->next_idle;
  *link = self.next_idle;
  return false;
}

result<std::shared_ptr<socket_poller>> turn_threads::poller() {
  const mutex_guard lock{mutex_};
  if (poller_) return poller_;
  auto made = socket_poller::make();
  if (!made) return made;
  poller_ = *made;
  while (idle_threads_ != nullptr) thread_parker::wake(release_idle_thread());
  return made;
}

bool turn_threads::poll(duration spin, std::optional<duration> timeout) {
  ++polling_;
  socket_poller& sockets = *poller_;
  mutex_.unlock();
  socket_poller::events found;
  if (spin != duration{0}) {
    const instant deadline = now() + spin;
    while ((found = sockets.wait(duration{0})).empty() && now() < deadline) sched_yield();
  }
  if (found.empty()) found = sockets.wait(timeout);
  mutex_.lock();
  --polling_;
  if (found.empty()) return false;
  if (found.was_interrupted) is_interrupting_ = false;
  while (!found.turns.empty()) schedule_.push(found.turns.pop());
  return true;
}

// --- for the monitor ---

bool turn_threads::start_thread() {
  // Count the thread before unlocking, so that the schedule does not ask for the same thread twice.
  schedule_.add_thread();
  mutex_.unlock();
  const bool has_started = threads_.start([this] { work(); }).has_value();
  mutex_.lock();
  if (!has_started) schedule_.remove_thread();
  return has_started;
}

instant turn_threads::check_threads() {
  const mutex_guard lock{mutex_};
  const instant now = os::now();
  // Once woken, stay for one more check. Workers may be lacking only for moments, and each would wake the monitor
  // again.
  const bool stays = monitor_state_ == monitor_state::wake_requested || now < checks_.next_check;
  if (now >= checks_.next_check) {
    if (!schedule_.lacks_workers()) {
      checks_.checks_without_new_turn = 0;
    } else if (check_long_turns()) {
      checks_.quick_checks_left = quick_checks;
    }
    checks_.next_check = now + (checks_.quick_checks_left > 0 ? quick_check_interval : check_interval);
    checks_.quick_checks_left = std::max(0, checks_.quick_checks_left - 1);
  }
  if (schedule_.lacks_threads()) {
    const bool has_started = start_thread();
    monitor_state_ = monitor_state::wake_requested;
    return has_started ? now : now + check_interval;
  }
  monitor_state_ = stays || schedule_.lacks_workers() ? monitor_state::check_scheduled : monitor_state::idle;
  return monitor_state_ == monitor_state::idle ? instant_never : checks_.next_check;
}

void turn_threads::relieve(worker& stalled) {
  // The global queue starts all its actors in order, so it would let a tree grow breadth first. Move only the oldest
  // actor of a tree, and leave the others to thieves or to the next check.
  std::vector<runnable*> kept;
  std::size_t tree_count = 0;
  for (runnable* const turn : stalled.take(worker::portion::all)) {
    run_queue::is_in_tree(*turn) && tree_count++ != 0 ? kept.push_back(turn) : schedule_.push(*turn);
  }
  const bool has_owner = stalled.try_give(kept);
  MUSTER_INVARIANT(has_owner, "a worker loses its owner only under the pool's lock");
}

bool turn_threads::check_long_turns() {
  struct long_turn {
    pid_t thread;
    bool is_blocked;
  };
  const auto is_in_long_turn = [](const thread_state& thread) {
    return thread.current_role == role::worker && thread.turns_at_last_check == thread.last_worker->turn_count();
  };
  std::vector<long_turn> long_turns;
  for (thread_state* const thread : all_threads_) {
    if (is_in_long_turn(*thread)) {
      relieve(*thread->last_worker);
      if (long_turns.size() < checked_threads_max) long_turns.push_back({thread->id, /*is_blocked=*/false});
    } else if (thread->current_role == role::worker) {
      thread->turns_at_last_check = thread->last_worker->turn_count();
    }
  }
  const std::uint64_t started = started_turns();
  const bool no_turn_started = std::exchange(checks_.turns_at_last_check, started) == started;
  checks_.checks_without_new_turn = no_turn_started ? checks_.checks_without_new_turn + 1 : 0;
  // No worker is idle for a requested search, so find out here whether it is still needed.
  if (schedule_.search() == search_state::requested) static_cast<void>(try_end_search());
  if (!schedule_.may_detach()) long_turns.clear();

  unlock_and_wake();
  for (auto& entry : long_turns) entry.is_blocked = is_thread_blocked(entry.thread);
  mutex_.lock();

  bool has_detached = false;
  for (thread_state* const thread : all_threads_) {
    const auto match = std::ranges::find(long_turns, thread->id, &long_turn::thread);
    if (match == long_turns.end() || !is_in_long_turn(*thread) || !schedule_.may_detach()) continue;
    if (!match->is_blocked) {
      // The wait grows with the number of computing threads that are already detached.
      if (checks_.checks_without_new_turn < checks_without_new_turn_max * (1 + checks_.computing_detached)) continue;
      checks_.checks_without_new_turn = 0;
      thread->was_detached_while_computing = true;
      ++checks_.computing_detached;
    }
    thread->current_role = role::detached;
    make_idle(*thread->last_worker);
    schedule_.detach();
    has_detached = true;
    on_schedule_changed()();
  }
  return has_detached;
}

}  // namespace muster::os
