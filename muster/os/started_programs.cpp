#include "muster/os/started_programs.hpp"

#include <pthread.h>
#include <signal.h>

#include <utility>

namespace muster::os {
namespace {

thread_local bool unblocks_for_children = false;

void unblock_signals_after_fork() noexcept {
  // Clear the flag in the child, so that any signal mask that the child sets later is passed on to its own children.
  if (!std::exchange(unblocks_for_children, false)) return;
  sigset_t no_signals;
  sigemptyset(&no_signals);
  pthread_sigmask(SIG_SETMASK, &no_signals, nullptr);
}

}  // namespace

void unblock_signals_in_started_programs() noexcept {
  // Unlike the guard of a static variable, `pthread_once` also works in a process that was forked during the call.
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, [] { pthread_atfork(/*prepare=*/nullptr, /*parent=*/nullptr, &unblock_signals_after_fork); });
  unblocks_for_children = true;
}

bool unblocks_signals_in_started_programs() noexcept { return unblocks_for_children; }

}  // namespace muster::os
