#include "muster/os/turn_threads.hpp"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "muster/actor/kernel/block_cache.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/turn_chain.hpp"

namespace muster::os {
namespace {

using slot = turn_schedule::slot;

/// How often `check_threads` looks for long turns while other turns wait for a *slot*, the permission to run user code
/// (see `turn_schedule`). A turn that is blocked and was already in progress at the previous check *lends* its slot: a
/// waiting turn starts on another thread.
constexpr duration check_interval{std::chrono::milliseconds{10}};
/// After any turn has lent its slot, `check_threads` uses this shorter interval for the next `quick_checks` checks,
/// because blocked turns tend to come in bursts.
constexpr duration quick_check_interval{std::chrono::milliseconds{1}};
constexpr int quick_checks = 20;
/// After this many checks in which no other turn got a shared slot, a CPU-bound turn gives its slot to a waiting turn.
/// It gets more time than a blocked turn, because extra threads do not speed up computation. But it cannot keep the
/// slot forever, because it may be busy-waiting for a queued turn.
constexpr std::size_t checks_without_new_turn_max = 10;
/// The maximum number of threads that one call of `check_threads` inspects.
constexpr std::size_t checked_threads_max = 32;
/// The length of a *nap*, a short sleep after which one idle thread looks for work by itself (see `turn_threads`).
/// Linux adds 50 microseconds of timer slack. If an actor sends a message while turns are rapid, and then blocks, the
/// receiver may wait this long.
constexpr duration nap_length{std::chrono::microseconds{50}};
/// The most *followers* (see `turn_threads`) that a thread runs in a row. It then updates the count of turns, and polls
/// the sockets if no other thread does.
constexpr std::uint64_t followers_max = 31;

/// Takes the schedule's lock, and spins briefly before it blocks. The lock is held for far less time than a thread
/// needs to sleep and wake up.
void lock_eagerly(std::unique_lock<std::mutex>& lock) {
  constexpr int attempts_max = 32;
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    if (lock.try_lock()) return;
#if defined(__x86_64__)
    __builtin_ia32_pause();
#endif
  }
  lock.lock();
}

/// True if the thread is blocked, for example on a lock, a socket or a disk (proc(5), /proc/pid/stat).
bool is_thread_blocked(pid_t thread) {
  std::ifstream file{fmt::format("/proc/self/task/{}/stat", thread)};
  std::string text;
  std::getline(file, text);
  const auto name_end = text.rfind(')');
  // If /proc is unreadable, assume that the thread is blocked: an extra thread costs less than a stall.
  return name_end == std::string::npos || name_end + 2 >= text.size() || text[name_end + 2] != 'R';
}

}  // namespace

inline turn_threads::worker*& turn_threads::this_worker() noexcept {
  thread_local worker* current{nullptr};
  return current;
}

turn_threads::turn_threads(options settings, const void* pool, std::function<void()> wake_monitor)
    : pool_{pool},
      watch_{settings.watch},
      spin_{settings.spin},
      idle_timeout_{settings.idle_timeout},
      wake_monitor_{std::move(wake_monitor)},
      schedule_{settings.shared, settings.blocking},
      threads_{std::move(settings.name)} {
  std::unique_lock lock{mutex_};
  while (schedule_.lacks_threads() && start_thread(lock)) {
  }
}

turn_threads::~turn_threads() {
  {
    const std::lock_guard lock{mutex_};
    is_stopping_ = true;
    while (idle_workers_ != nullptr) thread_parker::wake(release_idle_thread());
    if (poller_) poller_->interrupt();
  }
  threads_.join();
}

void turn_threads::drain() {
  std::unique_lock lock{mutex_};
  became_idle_.wait(lock, [&] { return schedule_.is_idle(); });
}

void turn_threads::execute(runnable& turn, urgency turn_urgency) {
  worker* const self = this_worker();
  const bool may_follow = self != nullptr && self->keeps_followers_of == this && turn.turns() == turn_kind::plain &&
                          allows_followers_ && self->follower == nullptr;
  if (may_follow) {
    // Keep the turn, to run it next on this thread. This races with `park`, which clears `allows_followers_` and then
    // reads `follower`. This thread sets `follower` and then reads `allows_followers_`, so at least one of the two sees
    // the other's write.
    self->follower = &turn;
    if (allows_followers_ || self->follower.exchange(nullptr) == nullptr) return;
  }
  enqueue(turn, turn_urgency);
}

void turn_threads::queue_follower(worker& keeper) {
  if (keeper.follower == nullptr) return;
  if (runnable* const follower = keeper.follower.exchange(nullptr)) schedule_.push(*follower);
}

void turn_threads::update_allows_followers() {
  const bool allows = (is_napping_ || waking_ != 0) && !schedule_.has_waiting_turns();
  if (allows != allows_followers_) allows_followers_ = allows;
}

void turn_threads::enqueue(runnable& turn, urgency turn_urgency) {
  wake_up wake;
  {
    std::unique_lock lock{mutex_, std::defer_lock};
    lock_eagerly(lock);
    const bool is_in_shared_slot = this_worker() != nullptr && this_worker()->keeps_followers_of == this;
    if (is_in_shared_slot) queue_follower(*this_worker());
    schedule_.push(turn);
    update_allows_followers();
    // If the sender sends in rapid succession, the receiver's turn may be delayed to batch the messages. Allow that
    // only if the sender is a pool thread in a shared slot, which can run the turn itself when it has finished sending.
    const bool is_streamed = turn_urgency == urgency::streamed && is_in_shared_slot;
    has_stream_ = has_stream_ || is_streamed;
    if (is_napping_ && (is_streamed || turn_urgency == urgency::may_gather || schedule_.has_only_a_follower())) {
      return wake_monitor_if_needed();
    }
    wake = on_schedule_changed();
  }
  // Touch no member from here on: the turn may have run, and the pool may be destroyed.
  wake();
}

duration turn_threads::blocking_delay() {
  std::unique_lock lock{mutex_, std::defer_lock};
  lock_eagerly(lock);
  return blocking_pace_.delay(schedule_.blocking_backlog(), schedule_.blocking_slots(), now());
}

actor_kernel::executor_figures turn_threads::figures() {
  const std::lock_guard lock{mutex_};
  return schedule_.figures();
}

const thread_parker* turn_threads::release_idle_thread() {
  worker& idle = *std::exchange(idle_workers_, idle_workers_->next_idle);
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
    if (idle_workers_ != nullptr) {
      wake.parker = release_idle_thread();
    } else if (polling_ != 0 && !std::exchange(is_interrupting_, true)) {
      wake.poller = poller_;
    }
  }
  wake_monitor_if_needed();
  return wake;
}

void turn_threads::wake_monitor_if_needed() {
  const monitor_state needed = schedule_.lacks_threads() ? monitor_state::wake_requested
                               : schedule_.lacks_slots() ? monitor_state::check_scheduled
                                                         : monitor_state::idle;
  if (needed > monitor_state_) {
    monitor_state_ = monitor_state::wake_requested;
    wake_monitor_();
  }
}

void turn_threads::work() noexcept {
  std::optional<actor_kernel::turn_watch::watched_thread> watched;
  if (watch_ != nullptr) watched.emplace(*watch_);
  actor_kernel::block_cache blocks;
  worker self;
  this_worker() = &self;
  self.thread = gettid();
  runnable* successor = nullptr;
  int chain_length = 0;
  std::unique_lock lock{mutex_};
  workers_.push_back(&self);
  while (true) {
    runnable* const turn = schedule_.start_turn(self.current_slot);
    if (turn == nullptr) {
      // If turns are queued but none can start, wake the monitor thread. Blocked turns may be holding all the slots,
      // and only the monitor can free those.
      if (schedule_.has_waiting_turns()) wake_monitor_if_needed();
      if (sleep(self, lock)) continue;
      break;
    }
    // `chain_length` limits how many turns in a row may schedule each other ahead of the queue. Reset it, unless this
    // turn continues the thread's last chain: `successor` is the turn that this chain had to queue (see below).
    if (turn != successor) chain_length = 0;
    ++self.turn_count;
    const auto blocking_since = self.current_slot == slot::blocking ? std::optional{now()} : std::nullopt;
    if (blocking_since) blocking_pace_.handle_started(*blocking_since);
    successor = run(self, *turn, chain_length, lock);
    if (blocking_since) blocking_pace_.handle_ended(now() - *blocking_since);
    // If no idle thread polls the sockets, poll them between turns. Otherwise a busy node would not answer the failure
    // detector's probes.
    if (poller_ && polling_ == 0) poll(lock, /*spin=*/duration{0}, /*timeout=*/duration{0});
    schedule_.finish_turn(std::exchange(self.current_slot, slot::none));
    if (std::exchange(self.lent_while_computing, false)) --lending_.computing_lenders;
    if (successor != nullptr && chain_length < turn_chain::length_max) {
      schedule_.push_next(*successor);
    } else if (successor != nullptr) {
      schedule_.push(*std::exchange(successor, nullptr));
    } else if (schedule_.is_idle()) {
      became_idle_.notify_all();
    }
  }
  this_worker() = nullptr;
  std::erase(workers_, &self);
  schedule_.remove_thread();
  if (is_stopping_ && poller_) poller_->interrupt();  // wake the next polling thread, so that it exits too
}

runnable* turn_threads::run(worker& self, runnable& first, int& chain_length, std::unique_lock<std::mutex>& lock) {
  const wake_up wake = on_schedule_changed();
  update_allows_followers();
  const auto kind =
      self.current_slot == slot::system ? turn_chain::thread_kind::system_slot : turn_chain::thread_kind::user_slot;
  self.keeps_followers_of = self.current_slot == slot::shared ? this : nullptr;
  lock.unlock();
  wake();
  runnable* successor = turn_chain::run(pool_, first, kind, chain_length);
  std::uint64_t count = 0;
  for (; successor == nullptr && count < followers_max && self.follower != nullptr; ++count) {
    chain_length = 0;
    if (runnable* const next = self.follower.exchange(nullptr)) {
      successor = turn_chain::run(pool_, *next, kind, chain_length);
    }
  }
  lock_eagerly(lock);
  self.keeps_followers_of = nullptr;
  schedule_.count_followers(count);
  queue_follower(self);
  return successor;
}

bool turn_threads::sleep(worker& self, std::unique_lock<std::mutex>& lock) {
  if (is_stopping_) return false;
  turn_chain::record_pause();
  if (should_nap()) {
    is_napping_ = true;
    park(self, lock, nap_length);
    is_napping_ = false;
    return true;
  }
  const auto timeout = schedule_.has_spare_threads() ? std::optional{idle_timeout_} : std::nullopt;
  if (poller_) return poll(lock, spin_, timeout) || !schedule_.has_spare_threads();
  return park(self, lock, timeout) || !schedule_.has_spare_threads() || schedule_.startable() != 0;
}

bool turn_threads::should_nap() {
  const bool is_streaming = std::exchange(has_stream_, false) && schedule_.running_shared() != 0;
  // A thread does not poll the sockets during a nap (a short, timed sleep). So if the pool has a poller, nap only while
  // another thread polls.
  if (is_napping_ || spin_ != duration{0} || (poller_ && polling_ == 0)) return false;
  return is_streaming || pace_.judge_rapid(schedule_.started_shared(), schedule_.running_shared(), now());
}

bool turn_threads::park(worker& self, std::unique_lock<std::mutex>& lock, std::optional<duration> timeout) {
  self.parker.prepare();
  self.next_idle = std::exchange(idle_workers_, &self);
  lock.unlock();
  self.parker.spin(spin_);
  self.parker.sleep(timeout);
  lock.lock();
  // Busy threads may each have kept a turn to run next (a *follower*), relying on this thread to wake up soon. Move
  // those turns to the queue, so that they are not stuck behind long turns.
  allows_followers_ = false;
  for (worker* const other : workers_) queue_follower(*other);
  wake_monitor_if_needed();
  if (self.parker.is_released()) {
    --waking_;
    return true;
  }
  // The sleep timed out, so no other thread has removed this one from `idle_workers_`. Remove it here.
  worker** link = &idle_workers_;
  while (*link != &self) link = &(*link)->next_idle;
  *link = self.next_idle;
  return false;
}

// --- sockets ---

result<std::shared_ptr<socket_poller>> turn_threads::poller() {
  const std::lock_guard lock{mutex_};
  if (poller_) return poller_;
  auto made = socket_poller::make();
  if (!made) return made;
  poller_ = *made;
  while (idle_workers_ != nullptr) thread_parker::wake(release_idle_thread());
  return made;
}

bool turn_threads::poll(std::unique_lock<std::mutex>& lock, duration spin, std::optional<duration> timeout) {
  ++polling_;
  lock.unlock();
  socket_poller::events found;
  if (spin != duration{0}) {
    const instant deadline = now() + spin;
    while ((found = poller_->wait(duration{0})).empty() && now() < deadline) sched_yield();
  }
  if (found.empty()) found = poller_->wait(timeout);
  lock.lock();
  --polling_;
  if (found.empty()) return false;
  if (found.was_interrupted) is_interrupting_ = false;
  while (!found.turns.empty()) schedule_.push(found.turns.pop());
  return true;
}

// --- starting threads and lending slots ---

bool turn_threads::start_thread(std::unique_lock<std::mutex>& lock) {
  // Count the thread before unlocking, so that the schedule does not ask for the same thread twice.
  schedule_.add_thread();
  lock.unlock();
  const bool has_started = threads_.start([this] { work(); });
  lock.lock();
  if (!has_started) schedule_.remove_thread();
  return has_started;
}

instant turn_threads::check_threads() {
  std::unique_lock lock{mutex_};
  const instant now = os::now();
  if (!schedule_.lacks_slots()) {
    lending_.checks_without_new_turn = 0;
  } else if (now >= lending_.next_check) {
    if (lend_slots(lock)) lending_.quick_checks_left = quick_checks;
    lending_.next_check = now + (lending_.quick_checks_left > 0 ? quick_check_interval : check_interval);
    lending_.quick_checks_left = std::max(0, lending_.quick_checks_left - 1);
  }
  if (schedule_.lacks_threads()) {
    const bool has_started = start_thread(lock);
    monitor_state_ = monitor_state::wake_requested;
    return has_started ? now : now + check_interval;
  }
  monitor_state_ = schedule_.lacks_slots() ? monitor_state::check_scheduled : monitor_state::idle;
  return monitor_state_ == monitor_state::idle ? instant_never : lending_.next_check;
}

bool turn_threads::lend_slots(std::unique_lock<std::mutex>& lock) {
  struct long_turn {
    pid_t thread;
    std::uint64_t turn_count;
    bool is_blocked;
  };
  std::vector<long_turn> long_turns;
  for (worker* const candidate : workers_) {
    if (candidate->current_slot != slot::shared || long_turns.size() == checked_threads_max) continue;
    if (std::exchange(candidate->turns_at_last_check, candidate->turn_count) == candidate->turn_count) {
      long_turns.push_back({candidate->thread, candidate->turn_count, /*is_blocked=*/false});
    }
  }
  const bool no_turn_started =
      std::exchange(lending_.shared_turns_at_last_check, schedule_.started_shared()) == schedule_.started_shared();
  lending_.checks_without_new_turn = no_turn_started ? lending_.checks_without_new_turn + 1 : 0;
  if (long_turns.empty()) return false;

  lock.unlock();
  for (auto& entry : long_turns) entry.is_blocked = is_thread_blocked(entry.thread);
  lock.lock();

  bool has_lent = false;
  for (worker* const candidate : workers_) {
    const auto match = std::find_if(long_turns.begin(), long_turns.end(), [&](const long_turn& turn) {
      return turn.thread == candidate->thread && turn.turn_count == candidate->turn_count;
    });
    if (match == long_turns.end() || candidate->current_slot != slot::shared || !schedule_.lacks_slots()) continue;
    if (!match->is_blocked) {
      // This turn is using the CPU and is not blocked, so wait longer before giving its slot to a waiting turn. The
      // wait grows with the number of CPU-bound turns that have already given up their slots.
      if (lending_.checks_without_new_turn < checks_without_new_turn_max * (1 + lending_.computing_lenders)) continue;
      lending_.checks_without_new_turn = 0;
      candidate->lent_while_computing = true;
      ++lending_.computing_lenders;
    }
    candidate->current_slot = slot::lent;
    schedule_.lend();
    has_lent = true;
    on_schedule_changed()();
  }
  return has_lent;
}

}  // namespace muster::os
