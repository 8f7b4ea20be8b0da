#include "muster/os/signals.hpp"

#include <gtest/gtest.h>

#include <unistd.h>

#include <array>
#include <csignal>

#include "muster/os/run_in_child.test.hpp"

namespace muster::os {
namespace {

/// Runs in a separate process, so that its signals affect no other test.
result<void> receive_signals() {
  // If a signal is lost, the alarm ends this process and the test fails.
  ::alarm(60);
  block_signals({SIGTERM, SIGHUP, SIGINT});
  std::array<int, 2> ends{};
  if (::pipe(ends.data()) != 0) return fail(errc::io_error, "no pipe");
  const auto listener = signal_listener::start({SIGTERM, SIGHUP, SIGINT}, [write_end = ends[1]](int number) {
    EXPECT_EQ(::write(write_end, &number, sizeof number), static_cast<ssize_t>(sizeof number));
  });
  if (!listener) return fail(listener.error());
  for (const int sent : {SIGTERM, SIGHUP, SIGINT, SIGTERM}) {
    int received = 0;
    ::kill(::getpid(), sent);
    if (::read(ends[0], &received, sizeof received) != static_cast<ssize_t>(sizeof received) || received != sent) {
      return fail(errc::conflict, "signal {} was sent and {} received", sent, received);
    }
  }
  return {};
}

TEST(signal_listener, passes_each_signal_to_its_callback_and_stops_when_destroyed) {
  const auto outcome = run_in_child("receiving signals", receive_signals);
  EXPECT_TRUE(outcome) << outcome.error().message;
}

TEST(a_write, to_a_closed_pipe_returns_epipe_after_ignore_write_signals) {
  const auto outcome = run_in_child("writing to a closed pipe", []() -> result<void> {
    ignore_write_signals();
    std::array<int, 2> ends{};
    if (::pipe(ends.data()) != 0) return fail(errc::io_error, "no pipe");
    ::close(ends[0]);
    return ::write(ends[1], "x", 1) < 0 && errno == EPIPE ? result<void>{} : fail(errc::conflict, "it was written");
  });
  EXPECT_TRUE(outcome) << outcome.error().message;
}

}  // namespace
}  // namespace muster::os
