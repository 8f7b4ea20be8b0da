#include "muster/os/base/actor_pool.hpp"

#include <algorithm>
#include <utility>

#include "muster/os/base/clock.hpp"
#include "muster/os/base/own_threads.hpp"
#include "muster/os/base/thread_start.hpp"
#include "muster/os/base/turn_chain.hpp"
#include "muster/os/base/turn_threads.hpp"

namespace muster::os {
namespace {

constexpr std::size_t threads_most = 1024;

/// If a thread sends again within this time, `execute_here` does not run the receiver on that thread. It leaves the
/// message to the pool, which then handles many messages in one turn.
constexpr duration teller_pause{std::chrono::microseconds{15}};
/// When this thread last entered or left `execute_here`.
thread_local instant last_send_time{};

/// Records a send, and returns whether this thread had paused for `teller_pause` before it.
bool has_paused() noexcept {
  const instant now = os::now();
  return std::exchange(last_send_time, now) <= now - teller_pause;
}

/// Keeps an alarm's runnable alive until it has run, then deletes itself.
class due_alarm final : public runnable {
 public:
  explicit due_alarm(std::shared_ptr<runnable> turn) : runnable{turn->turns()}, turn_{std::move(turn)} {}
  void run() noexcept override {
    const std::unique_ptr<due_alarm> self{this};
    turn_->run();
  }

 private:
  const std::shared_ptr<runnable> turn_;
};

}  // namespace

result<std::shared_ptr<actor_pool>> actor_pool::make(options settings) {
  if (settings.threads > threads_most) {
    return fail(errc::invalid_argument, "an actor pool has at most {} threads, not {}", threads_most, settings.threads);
  }
  if (settings.blocking_threads == 0 || settings.blocking_threads > threads_most) {
    return fail(errc::invalid_argument, "an actor pool has 1 to {} threads for blocking work, not {}", threads_most,
                settings.blocking_threads);
  }
  const std::size_t processors = std::max<std::size_t>(1, std::thread::hardware_concurrency());
  const signals_blocked while_threads_are_made;
  return std::shared_ptr<actor_pool>{new actor_pool{settings, settings.threads != 0 ? settings.threads : processors}};
}

actor_pool::actor_pool(const options& settings, std::size_t threads)
    : shared_threads_{threads},
      tellers_help_{settings.tellers_help},
      threads_{std::make_unique<turn_threads>(
          turn_threads::options{.name = settings.name, .shared = threads, .blocking = settings.blocking_threads}, this,
          [this] { call_keeper(); })},
      own_threads_{std::make_unique<own_threads>(settings.name + "-own", this)},
      keeper_{[this] { keep(); }} {
  set_name(keeper_, settings.name + "-time");
}

actor_pool::~actor_pool() {
  // Stop the keeper thread last. It fires the alarms and adds threads to the pool, and running turns may need either in
  // order to finish.
  own_threads_->join();
  threads_->drain();
  {
    const std::lock_guard lock{keeper_mutex_};
    stopping_ = true;
  }
  keeper_called_.notify_one();
  keeper_.join();
}

result<void> actor_pool::admit(runnable& turn) { return own_threads_->admit(turn); }

void actor_pool::dismiss(runnable& turn) { own_threads_->dismiss(turn); }

void actor_pool::submit(runnable& turn) {
  turn.turns() == turn_kind::own_thread ? own_threads_->execute(turn) : threads_->execute(turn);
}

void actor_pool::execute(runnable& turn) {
  if (!turn_chain::keep(this, turn)) submit(turn);
}

void actor_pool::execute_here(runnable& turn) {
  // Never run inline during a turn, so that turns do not nest on the stack.
  if (!tellers_help_ || turn_chain::is_running() || !has_paused()) return execute(turn);
  int length = 0;
  runnable* const left = turn_chain::run(this, turn, turn_chain::on::teller, length);
  if (left != nullptr) submit(*left);
  // Touch no member from here on: the pool may have been destroyed after that turn.
  last_send_time = os::now();
}

bool actor_pool::is_at_teller() const noexcept { return turn_chain::is_at_teller(this); }

void actor_pool::hand_over() {
  if (runnable* const kept = turn_chain::take_kept(this)) submit(*kept);
}

instant actor_pool::now() const { return os::now(); }

void actor_pool::wake_at(instant when, std::shared_ptr<runnable> turn) {
  // The replaced alarm may hold the last reference to its runnable, so destroy it outside the lock.
  std::multimap<instant, std::shared_ptr<runnable>>::node_type before;
  bool sooner = false;
  {
    const std::lock_guard lock{keeper_mutex_};
    // A linear search is enough: each system has one alarm.
    const auto set =
        std::find_if(alarms_.begin(), alarms_.end(), [&](const auto& alarm) { return alarm.second == turn; });
    if (set != alarms_.end()) before = alarms_.extract(set);
    if (when != instant_never) {
      const auto place = alarms_.emplace(when, std::move(turn));
      sooner = place == alarms_.begin();
    }
  }
  if (sooner) keeper_called_.notify_one();
}

void actor_pool::call_keeper() {
  const std::lock_guard lock{keeper_mutex_};
  needs_tending_ = true;
  keeper_called_.notify_one();
}

void actor_pool::keep() noexcept {
  instant tend_at = instant_never;
  std::unique_lock lock{keeper_mutex_};
  while (!stopping_) {
    const instant now = os::now();
    if (!alarms_.empty() && alarms_.begin()->first <= now) {
      auto turn = std::move(alarms_.extract(alarms_.begin()).mapped());
      lock.unlock();
      // Run the alarm on a pool thread, so that one system's many timers do not delay another's.
      submit(*std::make_unique<due_alarm>(std::move(turn)).release());
      lock.lock();
    } else if (needs_tending_ || tend_at <= now) {
      needs_tending_ = false;
      lock.unlock();
      tend_at = threads_->tend();
      lock.lock();
    } else if (const instant due = alarms_.empty() ? tend_at : std::min(tend_at, alarms_.begin()->first);
               due != instant_never) {
      keeper_called_.wait_until(lock, to_steady(due));
    } else {
      keeper_called_.wait(lock);
    }
  }
}

bool actor_pool::wait(const std::atomic<bool>& flag, instant deadline) {
  std::unique_lock lock{wait_mutex_};
  const auto is_set = [&] { return flag.load(std::memory_order_acquire); };
  if (deadline == instant_never) {
    notified_.wait(lock, is_set);
    return true;
  }
  return notified_.wait_until(lock, to_steady(deadline), is_set);
}

void actor_pool::notify() {
  // Take the lock, so that a waiter cannot miss this between checking the flag and sleeping.
  { const std::lock_guard lock{wait_mutex_}; }
  notified_.notify_all();
}

}  // namespace muster::os
