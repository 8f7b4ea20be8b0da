#include "muster/os/signals.hpp"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/os/file.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::os {
namespace {

template <typename Signals>
sigset_t set_of(const Signals& signals) noexcept {
  sigset_t out;
  sigemptyset(&out);
  for (const int number : signals) {
    sigaddset(&out, number);
  }
  return out;
}

void dispatch_signals(int signal_fd, int stop_fd, const std::function<void(int)>& on_signal) {
  std::array<pollfd, 2> poll_fds{pollfd{signal_fd, POLLIN, 0}, pollfd{stop_fd, POLLIN, 0}};
  while (true) {
    if (::poll(poll_fds.data(), poll_fds.size(), -1) < 0) {
      MUSTER_INVARIANT(errno == EINTR, "poll fails only when it is interrupted");
      continue;
    }
    if ((poll_fds[1].revents & POLLIN) != 0) return;
    signalfd_siginfo info{};
    if (::read(signal_fd, &info, sizeof info) == static_cast<ssize_t>(sizeof info)) {
      on_signal(static_cast<int>(info.ssi_signo));
    }
  }
}

}  // namespace

void block_signals(std::initializer_list<int> signals) noexcept {
  const sigset_t set = set_of(signals);
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

void ignore_write_signals() noexcept {
  ::signal(SIGPIPE, SIG_IGN);
  ::signal(SIGXFSZ, SIG_IGN);
}

result<signal_listener> signal_listener::start(const std::vector<int>& signals, std::function<void(int)> on_signal) {
  signal_listener out;
  const sigset_t set = set_of(signals);
  out.signal_fd_ = ::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
  out.stop_fd_ = ::eventfd(0, EFD_CLOEXEC);
  if (out.signal_fd_ < 0 || out.stop_fd_ < 0) {
    return fail(errc::io_error, "cannot wait for signals: {}", system_message(errno));
  }
  out.thread_ =
      start_thread("signals", [signal_fd = out.signal_fd_, stop_fd = out.stop_fd_, on_signal = std::move(on_signal)] {
        dispatch_signals(signal_fd, stop_fd, on_signal);
      });
  return out;
}

signal_listener::signal_listener(signal_listener&& other) noexcept
    : signal_fd_{std::exchange(other.signal_fd_, -1)},
      stop_fd_{std::exchange(other.stop_fd_, -1)},
      thread_{std::move(other.thread_)} {}

signal_listener::~signal_listener() {
  if (thread_.joinable()) {
    const std::uint64_t increment = 1;
    MUSTER_INVARIANT(::write(stop_fd_, &increment, sizeof increment) == static_cast<ssize_t>(sizeof increment),
                     "the first write to an eventfd succeeds");
    thread_.join();
  }
  for (const int fd : {signal_fd_, stop_fd_}) {
    if (fd >= 0) ::close(fd);
  }
}

}  // namespace muster::os
