#include "muster/os/actor_pool.hpp"

#include <pthread.h>

#include <algorithm>
#include <condition_variable>
#include <thread>
#include <utility>

#include "muster/actor/kernel/process_state.hpp"
#include "muster/actor/kernel/turn_watch.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/refused.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/metrics_clock.hpp"
#include "muster/os/pool/next_slot.hpp"
#include "muster/os/pool/own_threads.hpp"
#include "muster/os/pool/pool_monitor.hpp"
#include "muster/os/pool/turn_threads.hpp"
#include "muster/os/processors.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::os {
namespace {

constexpr std::size_t threads_max = 1024;
constexpr std::chrono::microseconds spin_max{1'000'000};

/// Returns `fork_count`, and makes sure that each later `fork` raises it in the child.
std::uint32_t count_forks() {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once,
               [] { pthread_atfork(/*prepare=*/nullptr, /*parent=*/nullptr, [] { ++actor_kernel::fork_count; }); });
  return actor_kernel::fork_count;
}

/// The deleter of a pool. Its destructor joins the threads, which is impossible on one of them or in the child of a
/// `fork`.
void destroy_pool(const actor_pool* pool) {
  if (pool->forks_at_start() < actor_kernel::fork_count || actor_kernel::is_exit_in_progress) return;
  if (!pool->is_own_thread()) return delete pool;
  if (auto thread = try_start_thread("actors-end", [pool] { delete pool; })) thread->detach();
}

}  // namespace

struct actor_pool::parts {
  parts(const actor_pool& pool, const options& settings)
      : watch{settings.slow_turn},
        shared{{.name = settings.name,
                .workers = pool.threads(),
                .blocking = settings.blocking_threads,
                .spin = settings.spin,
                .watch = &watch},
               &pool,
               [this] { monitor.request_check(); }},
        dedicated{settings.name + "-own", &pool, watch} {}

  actor_kernel::turn_watch watch;
  pool_monitor monitor;
  checked_mutex wait_mutex;
  std::condition_variable notified;
  turn_threads shared;
  own_threads dedicated;  ///< one thread for each runnable of `turn_kind::own_thread`
};

result<std::shared_ptr<actor_pool>> actor_pool::make(options settings) {
  if (settings.threads > threads_max) {
    return fail(errc::invalid_argument, "an actor pool can have at most {} threads, not {}", threads_max,
                settings.threads);
  }
  if (settings.blocking_threads == 0 || settings.blocking_threads > threads_max) {
    return fail(errc::invalid_argument, "an actor pool must have 1 to {} threads for blocking work, not {}",
                threads_max, settings.blocking_threads);
  }
  if (settings.spin < duration{0} || settings.spin > spin_max) {
    return fail(errc::invalid_argument, "an actor pool's spin must be 0 to {} microseconds, not {}", spin_max.count(),
                std::chrono::floor<std::chrono::microseconds>(settings.spin).count());
  }
  if (settings.slow_turn <= duration{0}) {
    return fail(errc::invalid_argument, "cannot create the actor pool: the option slow_turn must be above 0");
  }
  const std::size_t threads = settings.threads != 0 ? settings.threads : usable_processors();
  try {
    return std::shared_ptr<actor_pool>{new actor_pool{settings, threads}, destroy_pool};
  } catch (const refused& failure) {
    return fail(failure.cause());
  }
}

actor_pool::actor_pool(const options& settings, std::size_t threads)
    : thread_count_{threads},
      allows_inline_turns_{settings.tellers_help},
      forks_at_start_{count_forks()},
      parts_{std::make_unique<parts>(*this, settings)} {
  parts_->monitor.start(parts_->shared, parts_->watch, settings.name + "-time");
}

actor_pool::~actor_pool() {
  // Stop the monitor thread last. A running turn may be waiting for a timer or for an extra thread, and the monitor
  // provides both.
  parts_->dedicated.join();
  parts_->shared.drain();
  parts_->monitor.stop();
}

result<void> actor_pool::admit(runnable& turn) { return parts_->dedicated.admit(turn); }

void actor_pool::dismiss(runnable& turn) { parts_->dedicated.dismiss(turn); }

void actor_pool::submit(runnable& turn) {
  // In the child of a `fork`, no thread could run the turn, and one of the parent's may have held the queue's lock.
  if (forks_at_start_ < actor_kernel::fork_count.load(std::memory_order_relaxed)) return;
  turn.turns() == turn_kind::own_thread ? parts_->dedicated.execute(turn) : parts_->shared.execute(turn);
}

void actor_pool::execute(runnable& turn) {
  if (!next_slot::try_put(this, turn)) submit(turn);
}

void actor_pool::execute_first(runnable& turn) {
  if (turn.turns() == turn_kind::own_thread) return execute(turn);
  if (!next_slot::try_put(this, turn)) parts_->shared.execute(turn, turn_threads::cause::spawn);
}

void actor_pool::execute_here(runnable& turn) {
  if (!allows_inline_turns_) return execute(turn);
  if (!next_slot::record_send()) {
    if (!next_slot::try_put(this, turn)) parts_->shared.execute(turn, turn_threads::cause::stream);
    return;
  }
  if (runnable* const left = next_slot::run(this, turn, next_slot::thread_kind::sender)) submit(*left);
  // Touch no member from here on: once all turns have finished, another thread may destroy the pool.
  // Record the send again, so that the time spent in the inline turns is not mistaken for a pause between two sends.
  (void)next_slot::record_send();
}

bool actor_pool::is_at_teller() const noexcept { return next_slot::is_on_sender_thread(this); }

bool actor_pool::is_own_thread() const noexcept { return next_slot::is_in_turn(this); }

void actor_pool::hand_over() {
  if (runnable* const next = next_slot::take(this)) submit(*next);
}

result<std::shared_ptr<socket_poller>> actor_pool::poller() { return parts_->shared.poller(); }

instant actor_pool::now() const { return os::now(); }

std::function<instant()> actor_pool::clock_for_senders() const { return metrics_clock(); }

duration actor_pool::blocking_delay() const { return parts_->shared.blocking_delay(); }

actor_kernel::executor_metrics actor_pool::thread_metrics() const {
  actor_kernel::executor_metrics out = parts_->shared.metrics();
  out.slow_turns = parts_->watch.slow_count();
  out.slow_shared_turns = parts_->watch.slow_shared_count();
  out.handlers = parts_->watch.running_handlers(now());
  return out;
}

void actor_pool::set_slow_turn(any_duration limit) noexcept { parts_->watch.set_limit(limit); }

void actor_pool::wake_at(instant deadline, std::shared_ptr<runnable> turn) {
  parts_->monitor.wake_at(deadline, std::move(turn));
}

bool actor_pool::wait(const std::atomic<bool>& flag, instant deadline) {
  mutex_lock lock{parts_->wait_mutex};
  const auto is_set = [&] { return flag.load(std::memory_order_acquire); };
  // The standard library may convert the deadline to the wall clock, which overflows for one that is centuries away.
  if (deadline > now() + std::chrono::years{100}) {
    parts_->notified.wait(lock, is_set);
    return true;
  }
  return parts_->notified.wait_until(lock, to_steady(deadline), is_set);
}

void actor_pool::notify() {
  // Take the lock, so that a waiter cannot miss this notification between checking the flag and sleeping.
  {
    const mutex_guard lock{parts_->wait_mutex};
  }
  parts_->notified.notify_all();
}

}  // namespace muster::os
