// Tests the signals of programs with actors, and of the programs that their actors start. Each test runs in a child
// process, so that its signals affect no other test.
#include <gtest/gtest.h>

#include <fcntl.h>
#include <spawn.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <future>
#include <string>
#include <thread>

#include "muster/actor/coroutine.hpp"
#include "muster/os/actor_pool.test.hpp"
#include "muster/os/run_in_child.test.hpp"
#include "muster/os/signals.hpp"

namespace muster::os {
namespace {

void expect_in_child(const std::function<void()>& test) {
  const auto outcome = run_in_child("the test", [&]() -> result<void> {
    // If a signal is lost, the alarm ends this process and the test fails.
    ::alarm(60);
    test();
    std::fflush(stdout);
    if (::testing::Test::HasFailure()) return fail(errc::conflict, "an expectation has failed in the child");
    return {};
  });
  EXPECT_TRUE(outcome) << outcome.error().message;
}

enum class call_site : std::uint8_t { shared_thread, blocking_thread, own_thread, run_blocking };

/// An actor system in which a test can call functions.
class calling_actors {
 public:
  int call(const std::function<int()>& function, call_site site = call_site::shared_thread) {
    const auto threads = site == call_site::own_thread        ? actor_threads::own
                         : site == call_site::blocking_thread ? actor_threads::blocking
                                                              : actor_threads::shared;
    const auto target = system_.spawn<caller>({.threads = threads}, function, site);
    return system_.ask(target, request{}, test_timeout).get().value();
  }

 private:
  struct caller : actor<request> {
    caller(std::function<int()> function, call_site site) : function_{std::move(function)}, site_{site} {}
    void receive(context& self, request message) override {
      if (site_ == call_site::run_blocking) {
        auto returned = self.run_blocking([](const std::function<int()>& function) { return function(); }, function_);
        co_await returned;
        message.reply_to.tell(*returned);
      } else {
        message.reply_to.tell(function_());
      }
    }

   private:
    const std::function<int()> function_;
    const call_site site_;
  };

  actor_system system_{"test", {.runs_on = pool_of(2)}};
};

/// A shell that runs this command ends by SIGTERM, unless it blocks that signal. The command starts no further program,
/// because some shells clear their mask when they do.
constexpr const char* terminate_self = "kill -TERM $$";
constexpr int ended_by_sigterm = W_EXITCODE(0, SIGTERM);

int status_of(pid_t child) {
  int status = -1;
  EXPECT_EQ(::waitpid(child, &status, 0), child);
  return status;
}

int spawn_with(decltype(&posix_spawn) spawn, const char* shell, const posix_spawnattr_t* attributes = nullptr,
               const char* command = terminate_self) {
  const std::array<const char*, 4> arguments{"sh", "-c", command, nullptr};
  pid_t child = 0;
  const int failure = spawn(&child, shell, nullptr, attributes, const_cast<char* const*>(arguments.data()), environ);
  return failure == 0 ? status_of(child) : -1;
}

int fork_and_exec() {
  const pid_t child = ::fork();
  if (child != 0) return status_of(child);
  ::execl("/bin/sh", "sh", "-c", terminate_self, nullptr);
  ::_exit(127);
}

/// Starts a program in each way, and expects that it ends with `status`.
void expect_status_of_programs(int status, const std::function<int(const std::function<int()>&)>& call) {
  EXPECT_EQ(call([] { return spawn_with(&posix_spawn, "/bin/sh"); }), status);
  EXPECT_EQ(call([] { return spawn_with(&posix_spawnp, "sh"); }), status);
  EXPECT_EQ(call([] { return std::system(terminate_self); }), status);
  EXPECT_EQ(call([] { return ::pclose(::popen(terminate_self, "r")); }), status);
  EXPECT_EQ(call(fork_and_exec), status);
}

void expect_programs_to_end_at_sigterm(calling_actors& actors) {
  for (const auto site :
       {call_site::shared_thread, call_site::blocking_thread, call_site::own_thread, call_site::run_blocking}) {
    SCOPED_TRACE(static_cast<int>(site));
    expect_status_of_programs(ended_by_sigterm, [&](const auto& start) { return actors.call(start, site); });
  }
}

sigset_t only_sigterm() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  return signals;
}

int wait_for_sigterm() {
  const sigset_t signals = only_sigterm();
  int received = 0;
  EXPECT_EQ(::sigwait(&signals, &received), 0);
  return received;
}

TEST(a_program_started_by_an_actor, does_not_ignore_sigterm) {
  expect_in_child([] {
    calling_actors actors;
    expect_programs_to_end_at_sigterm(actors);
  });
}

TEST(a_program_started_by_an_actor, keeps_the_attributes_and_the_mask_that_the_actor_gives_it) {
  expect_in_child([] {
    calling_actors actors;
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
    // Only the leader of a process group finds a group with its own id.
    EXPECT_EQ(actors.call([&] { return spawn_with(&posix_spawn, "/bin/sh", &attributes, "kill -s TERM -- -$$"); }),
              ended_by_sigterm);

    const sigset_t blocked = only_sigterm();
    posix_spawnattr_setsigmask(&attributes, &blocked);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    EXPECT_EQ(actors.call([&] { return spawn_with(&posix_spawn, "/bin/sh", &attributes); }), 0);
    posix_spawnattr_destroy(&attributes);
  });
}

TEST(a_program_started_by_another_thread, inherits_the_mask_of_that_thread) {
  expect_in_child([] {
    calling_actors actors;
    EXPECT_EQ(actors.call(fork_and_exec), ended_by_sigterm);
    block_signals({SIGTERM});
    expect_status_of_programs(0, [](const auto& start) { return start(); });
  });
}

TEST(a_command_of_an_actor, has_its_input_output_and_exit_status) {
  expect_in_child([] {
    calling_actors{}.call([] {
      EXPECT_NE(std::system(nullptr), 0);
      EXPECT_EQ(std::system("exit 3"), W_EXITCODE(3, 0));

      FILE* const output = ::popen("echo hello; exit 4", "re");
      std::array<char, 16> line{};
      EXPECT_STREQ(std::fgets(line.data(), line.size(), output), "hello\n");
      EXPECT_EQ(::pclose(output), W_EXITCODE(4, 0));

      FILE* const input = ::popen("read status; exit $status", "w");
      std::fputs("5\n", input);
      EXPECT_EQ(::pclose(input), W_EXITCODE(5, 0));

      EXPECT_EQ(::popen("true", "rw"), nullptr);
      EXPECT_EQ(errno, EINVAL);
      return 0;
    });
  });
}

TEST(a_command_of_popen, does_not_keep_the_pipe_of_an_earlier_command_open) {
  expect_in_child([] {
    calling_actors actors;
    // The main thread and an actor take turns. A `cat` ends only when no later command holds its pipe.
    std::array<FILE*, 4> streams{};
    for (std::size_t i = 0; i < streams.size(); i += 2) {
      streams.at(i) = ::popen("cat", "w");
      actors.call([&] { return ::fileno(streams.at(i + 1) = ::popen("cat", "w")); });
    }
    for (FILE* const stream : streams) EXPECT_EQ(::pclose(stream), 0);
  });
}

TEST(a_program_with_actors, that_blocks_sigterm_before_it_makes_the_pool_gets_it_in_sigwait) {
  expect_in_child([] {
    block_signals({SIGTERM});
    calling_actors actors;
    ::kill(::getpid(), SIGTERM);
    expect_programs_to_end_at_sigterm(actors);
    EXPECT_EQ(wait_for_sigterm(), SIGTERM);
  });
}

TEST(a_program_with_actors, that_blocks_sigterm_after_it_makes_the_pool_gets_it_in_sigwait_on_any_thread) {
  expect_in_child([] {
    calling_actors actors;
    block_signals({SIGTERM});
    ::kill(::getpid(), SIGTERM);
    expect_programs_to_end_at_sigterm(actors);
    EXPECT_EQ(wait_for_sigterm(), SIGTERM);
    ::kill(::getpid(), SIGTERM);
    EXPECT_EQ(std::async(std::launch::async, wait_for_sigterm).get(), SIGTERM);
  });
}

TEST(a_program_with_actors, that_blocks_sigterm_after_it_makes_the_pool_gets_it_from_a_signalfd) {
  expect_in_child([] {
    calling_actors actors;
    block_signals({SIGTERM});
    const sigset_t signals = only_sigterm();
    const int source = ::signalfd(-1, &signals, SFD_CLOEXEC);
    ::kill(::getpid(), SIGTERM);
    expect_programs_to_end_at_sigterm(actors);
    signalfd_siginfo received{};
    EXPECT_EQ(::read(source, &received, sizeof received), static_cast<ssize_t>(sizeof received));
    EXPECT_EQ(received.ssi_signo, static_cast<std::uint32_t>(SIGTERM));
  });
}

TEST(a_program_with_actors, does_not_run_its_signal_handler_on_a_thread_of_the_pool) {
  expect_in_child([] {
    static std::atomic<pid_t> handling_thread{0};
    calling_actors actors;
    std::signal(SIGTERM, [](int) { handling_thread = ::gettid(); });
    // While the main thread blocks the signal, any thread that does not would get it.
    block_signals({SIGTERM});
    ::kill(::getpid(), SIGTERM);
    expect_programs_to_end_at_sigterm(actors);
    EXPECT_EQ(handling_thread, 0);
    sigset_t no_signals;
    sigemptyset(&no_signals);
    ::sigsuspend(&no_signals);
    EXPECT_EQ(handling_thread, ::gettid());
  });
}

TEST(a_program_with_actors, survives_when_an_actor_writes_to_a_closed_pipe) {
  expect_in_child([] {
    std::signal(SIGPIPE, SIG_DFL);
    std::array<int, 2> ends{};
    ASSERT_EQ(::pipe2(ends.data(), O_CLOEXEC), 0);
    ::close(ends[0]);
    EXPECT_EQ(calling_actors{}.call([&] { return ::write(ends[1], "x", 1) < 0 ? errno : 0; }), EPIPE);
  });
}

}  // namespace
}  // namespace muster::os
