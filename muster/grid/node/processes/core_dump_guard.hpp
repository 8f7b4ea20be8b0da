#pragma once

#include <sys/prctl.h>

#include "muster/base/mutex.hpp"

namespace muster::grid::node::processes {

/// The kernel disables core dumps of this process when one of its threads changes its user id. The same happens when a
/// child process that shares this process's memory does so. Keep a guard alive during such a change. The destructor of
/// the last guard enables core dumps again if they were enabled before.
class core_dump_guard {
 public:
  core_dump_guard() {
    const mutex_guard lock{mutex};
    if (live_guards++ == 0) was_dumpable = ::prctl(PR_GET_DUMPABLE, 0, 0, 0, 0) == 1;
  }
  core_dump_guard(const core_dump_guard&) = delete;
  core_dump_guard& operator=(const core_dump_guard&) = delete;
  ~core_dump_guard() {
    const mutex_guard lock{mutex};
    if (--live_guards == 0 && was_dumpable) ::prctl(PR_SET_DUMPABLE, 1, 0, 0, 0);
  }

 private:
  static inline checked_mutex mutex;
  static inline int live_guards MUSTER_GUARDED_BY(mutex) = 0;
  static inline bool was_dumpable MUSTER_GUARDED_BY(mutex) = false;
};

}  // namespace muster::grid::node::processes
