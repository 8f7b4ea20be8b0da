#include "muster/grid/node/processes/server_host.hpp"

#include <fcntl.h>
#include <grp.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <csignal>

#include "muster/grid/node/processes/process.hpp"
#include "muster/grid/node/processes/server_host.test.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/signals.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::grid::node::processes {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

std::ptrdiff_t entries_in(const std::filesystem::path& path) {
  return std::distance(std::filesystem::directory_iterator{path}, {});
}

bool has_children() { return ::waitpid(-1, nullptr, WNOHANG) >= 0; }

class hosted_process : public host_fixture {
 public:
  /// Runs the server until it ends. Returns its standard output, or the reason why it did not start.
  std::string run(const catalog::descriptor::server_plan& plan) {
    remove(logs / "s.out");
    if (const auto done = start(plan); done.failure) return done.failure->message;
    wait_for_end();
    return text_of(logs / "s.out");
  }

  std::string run_as(const std::string& user, const std::string& command) {
    auto plan = shell(command);
    plan.user = user;
    EXPECT_EQ(install(plan), "");
    return run(plan);
  }

  const catalog::descriptor::server_plan sleeper = shell("exec sleep 300");
};

TEST_F(hosted_process, gets_its_configuration_environment_directory_and_output_files) {
  auto plan = shell("echo $0; echo $COPY; pwd; cat; echo complaint >&2");
  plan.environment = {"COPY=<$PATH>"};
  plan.working_directory = server_dir / "data";
  EXPECT_EQ(run(plan),
            fmt::format("--Ice.Config={0}/config/config\n<{1}>\n{0}/data\n", server_dir.string(), std::getenv("PATH")));
  run(plan);
  EXPECT_EQ(text_of(logs / "s.err"), "complaint\ncomplaint\n");
}

TEST_F(hosted_process, has_its_executable_looked_up_in_the_path_of_its_own_environment) {
  const auto script = scratch.path() / "own-program";
  put_file(script, "echo found");
  auto plan = shell("");
  plan.executable = "own-program";
  plan.environment = {"PATH=/missing:" + scratch.path().string() + ":$PATH"};
  EXPECT_THAT(run(plan), EndsWith("Permission denied"));
  ::chmod(script.c_str(), 0755);
  EXPECT_EQ(run(plan), "found\n");
}

TEST_F(hosted_process, inherits_no_files_signal_handling_or_process_group) {
  const os::file_descriptor low_fd{::open("/dev/null", O_RDONLY)};
  const os::file_descriptor high_fd{::fcntl(low_fd.get(), F_DUPFD, 200)};
  os::ignore_write_signals();
  // `; true` keeps the shell from replacing itself with `ls`. Otherwise `$$` would be the pid of `ls`, and the list
  // would include the file descriptor with which `ls` reads the directory.
  EXPECT_EQ(run(shell("ls /proc/$$/fd; true")), "0\n1\n2\n");
  // A shell would clear the signal mask itself, so `cat` runs without a shell.
  EXPECT_THAT(run({.id = "s", .executable = "cat", .options = {"--", "/proc/self/status"}, .communicators = {{}}}),
              HasSubstr("SigBlk:\t0000000000000000\nSigIgn:\t0000000000000000"));
  const pid_t pid = start(sleeper).pid;
  EXPECT_EQ(::getpgid(pid), pid);
}

TEST_F(hosted_process, keeps_the_original_limit_of_open_files_when_the_node_raises_its_own) {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = 100;
  ::setrlimit(RLIMIT_NOFILE, &limit);
  reopen();
  EXPECT_EQ(run(shell("ulimit -n")), "100\n");
  ::getrlimit(RLIMIT_NOFILE, &limit);
  EXPECT_EQ(limit.rlim_cur, limit.rlim_max);
}

TEST_F(hosted_process, switches_its_user_only_if_the_node_runs_as_root) {
  if (!is_root) {
    EXPECT_EQ(run_as("", "id -u"), fmt::format("{}\n", ::geteuid()));
    EXPECT_THAT(run_as("root", ""), EndsWith("the node does not run as root"));
    return;
  }
  const gid_t node_group = 12345;
  ASSERT_EQ(::setgroups(1, &node_group), 0);
  const std::string write_data_file = fmt::format("echo >>{}/data/file", server_dir.string());
  EXPECT_EQ(run_as("", write_data_file + " && id"), run_as("", "id nobody"));
  EXPECT_EQ(run_as("daemon", write_data_file + " && id -un"), "daemon\n");
  EXPECT_EQ(::prctl(PR_GET_DUMPABLE, 0, 0, 0, 0), 1);
  EXPECT_THAT(run_as("root", ""), HasSubstr("AllowRunningServersAsRoot"));
  reopen(/*allows_root=*/true);
  EXPECT_EQ(run_as("root", "id -un"), "root\n");
  EXPECT_EQ(run_as("", "id -un"), "nobody\n");
}

TEST_F(hosted_process, that_cannot_start_reports_the_reason_and_leaves_no_process_or_record) {
  const auto is_missing = EndsWith("No such file or directory");
  EXPECT_THAT(run({.id = "s", .executable = "missing"}), AllOf(StartsWith("cannot execute 'missing'"), is_missing));
  EXPECT_THAT(run({.id = "s", .executable = "sh", .working_directory = "/missing"}),
              AllOf(HasSubstr("working directory '/missing'"), is_missing));
  EXPECT_EQ(run_as("no-such-user", ""), "the user 'no-such-user' has no account on this machine");
  EXPECT_FALSE(has_children());
  EXPECT_TRUE(is_empty(data_dir / "muster/processes"));
}

TEST_F(hosted_process, counts_as_failed_after_a_nonzero_exit_code_or_a_crash) {
  const auto end_after = [&](const std::string& command) {
    start(shell(command));
    const auto end = wait_for_end();
    return (end.has_failed ? "failed: " : "") + end.cause;
  };
  EXPECT_EQ(end_after("true"), "exit code 0");
  EXPECT_EQ(end_after("exit 3"), "failed: exit code 3");
  EXPECT_EQ(end_after("kill $$"), "signal SIGTERM");
  EXPECT_EQ(end_after("ulimit -c 0; kill -SEGV $$"), "failed: signal SIGSEGV");
  ::chmod((server_dir / "config/config").c_str(), 0);
  EXPECT_THAT(end_after("exit 1"), StartsWith("failed: exit code 1 (its user cannot read '"));
}

TEST_F(hosted_process, accepts_signals_by_name_or_number) {
  for (const char* signal : {"SIGHUP", "HUP", "1"}) {
    start(sleeper);
    EXPECT_EQ(signal_and_wait(signal).cause, "signal SIGHUP");
  }
  for (const char* signal : {"", "SIG", "0", "-1", "999", "LOUD"}) {
    EXPECT_THAT(perform("s", signal_process{signal}), StartsWith("unknown signal"));
  }
  EXPECT_EQ(perform("s", signal_process{"TERM"}), "");
}

TEST_F(hosted_process, is_killed_together_with_the_program_that_it_wraps) {
  start(shell("sleep 300 & echo $!; wait"));
  ASSERT_TRUE(tests::eventually([&] { return text_of(logs / "s.out").ends_with('\n'); }));
  const process wrapped = process::open(std::stoi(text_of(logs / "s.out"))).value();
  signal_and_wait("KILL");
  EXPECT_TRUE(tests::eventually([&] { return wrapped.has_ended(); }));
}

TEST_F(hosted_process, is_found_and_watched_after_its_node_restarts) {
  auto plan = sleeper;
  plan.deactivation_timeout_s = 7;
  const pid_t pid = start(plan).pid;
  reopen();
  reopen();
  EXPECT_EQ(host->found_servers().at(0).pid, pid);
  EXPECT_EQ(host->found_servers().at(0).deactivation_timeout_s, 7);
  EXPECT_THAT(run(plan), EndsWith("is still running"));
  signal_and_wait("TERM");
  reopen();
  EXPECT_EQ(host->found_servers().at(0).pid, 0);
}

TEST_F(hosted_process, is_found_even_if_its_node_was_killed_while_starting_it) {
  // When the forked node below dies, its servers become children of this test process. The test then kills each server
  // that the restarted node finds. A server that the node has missed stays alive, and the last check fails.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
  host.reset();
  const pid_t node = ::fork();
  ASSERT_GE(node, 0);
  if (node == 0) {
    // The forked process plays the node. It kills itself as soon as the first of its four spawn actions is done.
    host = server_host::open({data_dir, logs}, {[](const auto&) { ::kill(::getpid(), SIGKILL); }, {}}).value();
    for (const char* id : {"a", "b", "c", "d"}) {
      post(id, spawn_process{configured(shell("exec sleep 300", id))});
    }
    while (true) ::pause();
  }
  ::waitpid(node, nullptr, 0);
  ::prctl(PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0);
  ASSERT_TRUE(has_children());
  // A forked server inherits the node's lock, and holds it until the server has recorded its pid in muster/processes.
  // Wait until all servers have done so.
  ::flock(os::file_descriptor{::open((data_dir / "muster/lock").c_str(), O_RDONLY)}.get(), LOCK_EX);
  reopen();
  for (const auto& found : host->found_servers()) {
    if (found.pid != 0) signal_and_wait("KILL", found.id);
  }
  EXPECT_FALSE(has_children());
}

TEST_F(hosted_process, is_not_started_by_a_job_that_has_missed_its_deadline) {
  EXPECT_THAT(perform("s", spawn_process{configured(sleeper), os::now()}), testing::HasSubstr("in time"));
  EXPECT_FALSE(has_children());
}

TEST_F(hosted_process, is_not_confused_with_another_that_had_its_pid) {
  const pid_t pid = start(sleeper).pid;
  const auto records = data_dir / "muster/processes";
  const std::string record = text_of(records / "s");
  const std::string init_stat = text_of("/proc/1/stat");
  // Add three bad records: with another boot id, with another start time, and without a pid.
  put_file(records / "other-boot", "x" + record);
  put_file(records / "other-time", record.substr(0, record.find('(')) + init_stat.substr(init_stat.find('(')));
  put_file(records / "never-started", record.substr(0, record.find(' ')) + " 0 ");
  reopen();
  ASSERT_EQ(host->found_servers().size(), 1U);
  EXPECT_EQ(host->found_servers()[0].pid, pid);
  EXPECT_EQ(entries_in(records), 1);
}

TEST_F(hosted_process, leaves_no_files_threads_or_zombies_in_a_thousand_cycles) {
  constexpr int servers_per_round = 25;
  constexpr int rounds = tests::sanitized ? 4 : 40;
  run(shell("true"));
  const auto files = entries_in("/proc/self/fd");
  const auto threads = entries_in("/proc/self/task");
  for (int round = 0; round < rounds; ++round) {
    std::map<std::string, std::uint64_t> tickets;
    for (int i = 0; i < servers_per_round; ++i) {
      const std::string id = std::to_string(i);
      tickets[id] = post(id, spawn_process{configured(shell("exec sleep 300", id))});
      post(id, signal_process{"TERM"});
    }
    for (const auto& [id, ticket] : tickets) {
      ASSERT_GT(wait_for_action(ticket).pid, 0);
      EXPECT_EQ(wait_for_end(id).cause, "signal SIGTERM");
    }
  }
  EXPECT_LE(entries_in("/proc/self/fd"), files);
  EXPECT_FALSE(has_children());
  EXPECT_TRUE(is_empty(data_dir / "muster/processes"));
  EXPECT_TRUE(tests::eventually([&] { return entries_in("/proc/self/task") <= threads; }));
}

}  // namespace
}  // namespace muster::grid::node::processes
