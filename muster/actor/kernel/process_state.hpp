#pragma once

#include <atomic>
#include <cstdint>

namespace muster::actor_kernel {

/// How many calls of `fork` lie between the process that made the first pool and this process. A child has none of its
/// parent's threads, so a pool that was made at a lower count cannot run anything.
inline std::atomic<std::uint32_t> fork_count{0};

/// True once a handler or a shutdown step has called `std::exit`. Its thread then runs the destructors of the program's
/// static objects, and never returns to the library.
inline std::atomic<bool> is_exit_in_progress{false};

/// Sets `is_exit_in_progress` if its thread calls `std::exit` while this object exists. That function does not unwind
/// the stack, but destroys the thread's thread-local objects before any static object ([support.start.term]).
class exit_watch {
 public:
  exit_watch() noexcept;
  ~exit_watch();
};

}  // namespace muster::actor_kernel
