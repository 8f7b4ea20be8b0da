#pragma once

#include "bench/workloads/run.hpp"

namespace muster::bench::workloads {

/// Counts how all threads of the process acquire mutexes, without any support from the code that uses them. A program
/// that links lock_counter.cpp gets its `pthread_mutex_lock` and `pthread_mutex_trylock` in place of those of glibc.
/// The probe reports these counts:
///
///     locks                 all acquisitions
///     hottest_shared_locks  those of the mutex that was acquired most often, among those that several threads acquired
///     moved_locks           those for which the previous holder of the mutex was another thread
///
/// It does not see spin locks, reader-writer locks, the locks inside `malloc`, or the acquisition at the end of a wait
/// for a condition variable.
[[nodiscard]] probe lock_counter();

}  // namespace muster::bench::workloads
