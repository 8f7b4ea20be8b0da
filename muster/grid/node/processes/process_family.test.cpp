#include "muster/grid/node/processes/process_family.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include <gtest/gtest.h>

namespace muster::grid::node::processes {
namespace {

/// A child of this process that waits until it is killed.
struct waiting_child {
  waiting_child() {
    while (pid == 0) ::pause();
  }
  waiting_child(const waiting_child&) = delete;
  waiting_child& operator=(const waiting_child&) = delete;
  ~waiting_child() {
    if (pid > 0 && ::kill(pid, SIGKILL) == 0) ::waitpid(pid, nullptr, 0);
  }

  const pid_t pid{::fork()};
};

TEST(process_family, reads_neither_other_servers_nor_foreign_processes) {
  ASSERT_TRUE(child_reaper::start());
  child_reaper reaper;
  const waiting_child own;
  const waiting_child orphan;
  const waiting_child other_server;
  const auto other_claim = reaper.claim_exit(other_server.pid);
  const process_family family{process::open(own.pid).value(), /*server=*/{}, reaper};
  const auto listed = family.list();
  const auto is_listed = [&](pid_t pid) { return std::ranges::contains(listed, pid, &listed_process::pid); };
  EXPECT_TRUE(is_listed(own.pid));
  EXPECT_TRUE(is_listed(orphan.pid));
  EXPECT_FALSE(is_listed(other_server.pid));
  EXPECT_FALSE(is_listed(::getpid()));
}

}  // namespace
}  // namespace muster::grid::node::processes
