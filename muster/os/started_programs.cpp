#include "muster/os/started_programs.hpp"

#include <pthread.h>
#include <signal.h>

#include <utility>

namespace muster::os {
namespace {

thread_local bool unblocks_for_children = false;

void unblock_signals_after_fork() noexcept {
  // This runs in the forked child. Clear the flag, so that signals are unblocked only once: if the child later blocks
  // signals itself, its own children should inherit that mask.
  if (!std::exchange(unblocks_for_children, false)) return;
  sigset_t no_signals;
  sigemptyset(&no_signals);
  pthread_sigmask(SIG_SETMASK, &no_signals, nullptr);
}

}  // namespace

void unblock_signals_in_started_programs() noexcept {
  // Use `pthread_once` instead of a static initialiser, because it also works in a process that was forked during the
  // call.
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, [] { pthread_atfork(/*prepare=*/nullptr, /*parent=*/nullptr, &unblock_signals_after_fork); });
  unblocks_for_children = true;
}

bool unblocks_signals_in_started_programs() noexcept { return unblocks_for_children; }

}  // namespace muster::os
