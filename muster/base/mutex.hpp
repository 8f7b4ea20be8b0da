#pragma once

#include <mutex>
#include <shared_mutex>

// Annotations for clang's thread safety analysis, which tools/lint runs. They generate no code.
// See https://clang.llvm.org/docs/ThreadSafetyAnalysis.html.
#ifdef __clang__
#define MUSTER_THREAD_ANNOTATION(annotation) __attribute__((annotation))
#else
#define MUSTER_THREAD_ANNOTATION(annotation)
#endif

/// After a variable's name: it is used only while the mutex is held. Constructors and destructors are not checked.
#define MUSTER_GUARDED_BY(mutex) MUSTER_THREAD_ANNOTATION(guarded_by(mutex))
/// After a function's parameters: its caller holds the mutex. A lambda that runs under a lock, such as the predicate of
/// a wait, needs this too, because the analysis does not know where it is called.
#define MUSTER_REQUIRES(...) MUSTER_THREAD_ANNOTATION(requires_capability(__VA_ARGS__))
/// After a function's parameters: it locks the mutex for its caller.
#define MUSTER_ACQUIRES(...) MUSTER_THREAD_ANNOTATION(acquire_capability(__VA_ARGS__))
/// After a function's parameters: it unlocks the mutex, which its caller has locked.
#define MUSTER_RELEASES(...) MUSTER_THREAD_ANNOTATION(release_capability(__VA_ARGS__))
/// After a function's parameters: the analysis skips this function. Say why beside it.
#define MUSTER_UNCHECKED MUSTER_THREAD_ANNOTATION(no_thread_safety_analysis)

namespace muster {

/// A mutex that the annotations can name. Prefer the scoped locks below to its own functions.
template <typename Mutex>
class MUSTER_THREAD_ANNOTATION(capability("mutex")) basic_checked_mutex {
 public:
  void lock() MUSTER_ACQUIRES() { mutex_.lock(); }
  void unlock() MUSTER_RELEASES() { mutex_.unlock(); }
  [[nodiscard]] bool try_lock() MUSTER_THREAD_ANNOTATION(try_acquire_capability(true)) { return mutex_.try_lock(); }

 private:
  friend class mutex_lock;
  friend class reader_lock;

  Mutex mutex_;
};

using checked_mutex = basic_checked_mutex<std::mutex>;
using checked_shared_mutex = basic_checked_mutex<std::shared_mutex>;

/// A `std::lock_guard` that the analysis follows.
template <typename CheckedMutex>
class MUSTER_THREAD_ANNOTATION(scoped_lockable) mutex_guard {
 public:
  explicit mutex_guard(CheckedMutex& mutex) MUSTER_ACQUIRES(mutex) : guard_{mutex} {}
  mutex_guard(CheckedMutex& mutex, std::adopt_lock_t adopt) MUSTER_REQUIRES(mutex) : guard_{mutex, adopt} {}
  ~mutex_guard() MUSTER_RELEASES() = default;

 private:
  std::lock_guard<CheckedMutex> guard_;
};

/// A `std::unique_lock` that the analysis follows. A `std::condition_variable` can wait with it.
class MUSTER_THREAD_ANNOTATION(scoped_lockable) mutex_lock : public std::unique_lock<std::mutex> {
 public:
  explicit mutex_lock(checked_mutex& mutex) MUSTER_ACQUIRES(mutex) : unique_lock{mutex.mutex_} {}
  ~mutex_lock() MUSTER_RELEASES() = default;

  void lock() MUSTER_ACQUIRES() { unique_lock::lock(); }
  void unlock() MUSTER_RELEASES() { unique_lock::unlock(); }
};

/// Shares a mutex with other readers. Its owner may read the guarded variables, but not change them.
class MUSTER_THREAD_ANNOTATION(scoped_lockable) reader_lock {
 public:
  explicit reader_lock(checked_shared_mutex& mutex) MUSTER_THREAD_ANNOTATION(acquire_shared_capability(mutex))
      : lock_{mutex.mutex_} {}
  ~reader_lock() MUSTER_RELEASES() = default;

 private:
  std::shared_lock<std::shared_mutex> lock_;
};

}  // namespace muster
