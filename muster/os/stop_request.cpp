#include "muster/os/stop_request.hpp"

#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>

#include "muster/base/invariant.hpp"
#include "muster/base/refused.hpp"

namespace muster::os {
namespace {

std::atomic<stop_request*> awaited_request{nullptr};  // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

void handle_stop_signal(int /*number*/) {
  const int saved_errno = errno;
  if (auto* const request = awaited_request.load()) request->make();
  errno = saved_errno;
}

void exit_at_signal(int number) {
  constexpr int status_base = 128;  // as a shell reports a signal
  ::_exit(status_base + number);
}

}  // namespace

bool obey_stop_signals_as_process_one() noexcept {
  if (::getpid() != 1) return false;
  for (const int number : {SIGINT, SIGTERM}) {
    struct sigaction action{};
    if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_handler = exit_at_signal;
    ::sigaction(number, &action, nullptr);
  }
  return true;
}

stop_request::stop_request() noexcept { ::sem_init(&requests_, /*pshared=*/0, /*value=*/0); }
stop_request::~stop_request() { ::sem_destroy(&requests_); }

void stop_request::make() noexcept { ::sem_post(&requests_); }

void stop_request::wait(const std::function<void()>& on_ready) {
  if (stop_request* none = nullptr; !awaited_request.compare_exchange_strong(none, this)) {
    throw refused{{errc::conflict, "another thread already waits for SIGINT and SIGTERM; call run() on only one node"}};
  }
  struct sigaction action{};
  action.sa_handler = handle_stop_signal;
  action.sa_flags = SA_RESTART;
  struct sigaction on_interrupt{};
  struct sigaction on_termination{};
  ::sigaction(SIGINT, &action, &on_interrupt);
  ::sigaction(SIGTERM, &action, &on_termination);
  sigset_t both;
  sigemptyset(&both);
  sigaddset(&both, SIGINT);
  sigaddset(&both, SIGTERM);
  sigset_t mask;
  ::pthread_sigmask(SIG_UNBLOCK, &both, &mask);

  wait_without_signals(on_ready);

  ::pthread_sigmask(SIG_SETMASK, &mask, nullptr);
  ::sigaction(SIGINT, &on_interrupt, nullptr);
  ::sigaction(SIGTERM, &on_termination, nullptr);
  awaited_request = nullptr;
}

void stop_request::wait_without_signals(const std::function<void()>& on_ready) {
  on_ready();
  while (::sem_wait(&requests_) != 0) MUSTER_INVARIANT(errno == EINTR, "a wait fails only when it is interrupted");
}

}  // namespace muster::os
