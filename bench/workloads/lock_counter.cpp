#include "bench/workloads/lock_counter.hpp"

#include <dlfcn.h>
#include <pthread.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <cstring>

namespace muster::bench::workloads {
namespace {

/// The history of one mutex, which the mutex itself protects. It is stored inside the mutex, in a field that starts as
/// zero and that glibc uses only for robust mutexes, of which Muster has none. A table by address would be wrong: it
/// would take the mutexes of many short-lived objects for a single hot one, because their memory is reused.
struct mutex_history {
  number acquisitions;
  std::uint32_t last_thread;
  std::uint16_t period;
  bool is_shared;
};
static_assert(sizeof(mutex_history) <= sizeof(pthread_mutex_t{}.__data.__list));

/// Each thread counts in its own cache lines, so that the counting does not make threads wait for each other.
struct alignas(128) thread_counts {
  std::atomic<number> locks;
  std::atomic<number> moved_locks;
  std::atomic<number> hottest_shared_locks;
};

/// The length exceeds the most threads that a pool can have, so the threads of one run do not share an element.
std::array<thread_counts, 4096> counts_by_thread;
std::atomic<std::uint32_t> thread_count{0};
/// The number of the current period of counting, or 0 between two periods.
std::atomic<std::uint16_t> current_period{0};

/// Must be called while this thread holds the mutex.
void count_acquisition(pthread_mutex_t& mutex) {
  const auto period = current_period.load();
  if (period == 0) return;
  thread_local const std::uint32_t own_thread = thread_count++;
  thread_counts& counts = counts_by_thread[own_thread % counts_by_thread.size()];

  mutex_history history{};
  std::memcpy(&history, &mutex.__data.__list, sizeof history);
  if (history.period != period) history = {0, own_thread, period, false};
  ++history.acquisitions;
  ++counts.locks;
  if (history.last_thread != own_thread) {
    history.last_thread = own_thread;
    history.is_shared = true;
    ++counts.moved_locks;
  }
  if (history.is_shared && history.acquisitions > counts.hottest_shared_locks) {
    counts.hottest_shared_locks.store(history.acquisitions, std::memory_order_relaxed);
  }
  std::memcpy(&mutex.__data.__list, &history, sizeof history);
}

void start_counting() {
  static std::uint16_t last_period = 0;
  for (thread_counts& counts : counts_by_thread) counts.locks = counts.moved_locks = counts.hottest_shared_locks = 0;
  current_period = ++last_period;
}

named_counts stop_counting() {
  current_period = 0;
  number locks = 0;
  number moved_locks = 0;
  number hottest_shared_locks = 0;
  for (const thread_counts& counts : counts_by_thread) {
    locks += counts.locks;
    moved_locks += counts.moved_locks;
    hottest_shared_locks = std::max(hottest_shared_locks, counts.hottest_shared_locks.load());
  }
  return {{"locks", locks}, {"hottest_shared_locks", hottest_shared_locks}, {"moved_locks", moved_locks}};
}

using lock_function = int (*)(pthread_mutex_t*);

lock_function find_in_glibc(const char* name) { return reinterpret_cast<lock_function>(::dlsym(RTLD_NEXT, name)); }

int acquire_and_count(lock_function acquire, pthread_mutex_t* mutex) {
  const int error_number = acquire(mutex);
  if (error_number == 0) count_acquisition(*mutex);
  return error_number;
}

}  // namespace

probe lock_counter() { return {start_counting, stop_counting}; }

extern "C" int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  static const lock_function original = find_in_glibc("pthread_mutex_lock");
  return acquire_and_count(original, mutex);
}

extern "C" int pthread_mutex_trylock(pthread_mutex_t* mutex) noexcept {
  static const lock_function original = find_in_glibc("pthread_mutex_trylock");
  return acquire_and_count(original, mutex);
}

}  // namespace muster::bench::workloads
