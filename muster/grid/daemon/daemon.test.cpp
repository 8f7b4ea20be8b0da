#include "muster/grid/daemon/daemon.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/daemon/service_notify.hpp"

namespace muster::grid::daemon {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

/// Runs a function in a daemon. `run` returns the exit status of the command that started the daemon, and what the
/// daemon and the command have printed on the command's standard error.
class daemon_start : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = (std::filesystem::temp_directory_path() / "muster-daemon-XXXXXX").string();
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    directory_ = pattern;
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  struct outcome {
    int status{};
    std::string error_output;
  };

  /// Reads the command's standard error until all writers have closed it. With `keeps_file_descriptors` the daemon
  /// keeps standard error open, so `run` returns only when the daemon has ended.
  outcome run(const daemon_options& options, const std::function<void(daemon_link&)>& daemon_body) {
    int error_pipe[2];
    EXPECT_EQ(::pipe(error_pipe), 0);
    const pid_t command = ::fork();
    if (command == 0) {
      ::dup2(error_pipe[1], STDERR_FILENO);
      ::close(error_pipe[0]);
      ::close(error_pipe[1]);
      if (::chdir(directory_.c_str()) != 0) ::_exit(99);
      {
        auto link = daemonise(options);
        if (!link) {
          std::fprintf(stderr, "%s\n", link.error().message.c_str());
          ::_exit(98);
        }
        daemon_body(*link);
      }
      ::_exit(0);
    }
    ::close(error_pipe[1]);
    outcome out;
    int status = 0;
    EXPECT_EQ(::waitpid(command, &status, 0), command);
    out.status = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
    char buffer[256];
    for (ssize_t bytes_read = 0; (bytes_read = ::read(error_pipe[0], buffer, sizeof buffer)) > 0;) {
      out.error_output.append(buffer, static_cast<std::size_t>(bytes_read));
    }
    ::close(error_pipe[0]);
    return out;
  }

  [[nodiscard]] std::string first_line_of(const char* name) const {
    std::string text;
    std::getline(std::ifstream{directory_ / name}, text);
    return text;
  }

  void write(const char* name, const std::string& text) const { std::ofstream{directory_ / name} << text; }

  std::filesystem::path directory_;
};

TEST_F(daemon_start, ends_the_command_with_success_once_the_daemon_is_ready) {
  const outcome finished = run({}, [](daemon_link& link) { link.ready(); });
  EXPECT_EQ(finished.status, 0);
  EXPECT_EQ(finished.error_output, "");
}

TEST_F(daemon_start, runs_the_daemon_in_the_root_directory_and_writes_the_pid_file) {
  int exit_pipe[2];
  ASSERT_EQ(::pipe(exit_pipe), 0);
  // With `keeps_file_descriptors` the daemon keeps the pipe open, so the test can wait for the daemon's end.
  const outcome finished =
      run({.pid_file = "x.pid", .keeps_file_descriptors = true, .keeps_directory = false}, [&](daemon_link& link) {
        write("in_file_before", first_line_of("x.pid"));
        write("pid_written", link.write_pid() ? "yes" : "no");
        write("pid_in_file", first_line_of("x.pid"));
        write("pid", std::to_string(::getpid()));
        write("directory", std::filesystem::current_path().string());
        write("session", ::getsid(0) == ::getpid() ? "leader" : "member");
        link.ready();
      });
  ::close(exit_pipe[1]);
  char unused = 0;
  EXPECT_EQ(::read(exit_pipe[0], &unused, 1), 0);
  ::close(exit_pipe[0]);
  EXPECT_EQ(finished.status, 0);
  EXPECT_NE(first_line_of("pid"), "");
  EXPECT_EQ(first_line_of("in_file_before"), "");
  EXPECT_EQ(first_line_of("pid_written"), "yes");
  EXPECT_EQ(first_line_of("pid_in_file"), first_line_of("pid"));
  EXPECT_EQ(first_line_of("directory"), "/");
  EXPECT_EQ(first_line_of("session"), "member") << "a session leader could acquire a controlling terminal";
  EXPECT_FALSE(std::filesystem::exists(directory_ / "x.pid")) << "a daemon that has ended leaves no pid file";
}

TEST_F(daemon_start, stays_in_its_directory_when_asked_to) {
  const outcome finished =
      run({.pid_file = {}, .keeps_file_descriptors = true, .keeps_directory = true}, [&](daemon_link& link) {
        std::fprintf(stderr, "%s", std::filesystem::current_path().c_str());
        link.ready();
      });
  EXPECT_EQ(finished.status, 0);
  EXPECT_EQ(finished.error_output, directory_.string());
}

TEST_F(daemon_start, shows_the_daemons_output_until_it_is_ready) {
  const outcome finished = run({}, [&](daemon_link& link) {
    std::fprintf(stderr, "before");
    link.ready();
    std::fprintf(stderr, "after");
    std::fflush(stderr);
  });
  EXPECT_EQ(finished.status, 0);
  EXPECT_EQ(finished.error_output, "before");
}

TEST_F(daemon_start, ends_the_command_with_failure_when_the_daemon_ends_before_it_is_ready) {
  const outcome finished = run({}, [](daemon_link&) { std::fprintf(stderr, "no disk\n"); });
  EXPECT_EQ(finished.status, 1);
  EXPECT_THAT(finished.error_output, HasSubstr("no disk\n"));
  EXPECT_THAT(finished.error_output, HasSubstr("muster: error: the daemon ended before it was ready"));
}

TEST_F(daemon_start, prints_nothing_more_when_the_daemon_has_reported_a_failure) {
  const outcome finished = run({}, [](daemon_link& link) {
    std::fprintf(stderr, "no disk\n");
    link.report_failed_start();
  });
  EXPECT_EQ(finished.status, 1);
  EXPECT_EQ(finished.error_output, "no disk\n");
}

TEST_F(daemon_start, keeps_the_pid_file_of_another_daemon_when_it_fails) {
  write("x.pid", "4711\n");
  const outcome finished = run({.pid_file = "x.pid", .keeps_file_descriptors = false, .keeps_directory = false},
                               [](daemon_link& link) { link.report_failed_start(); });
  EXPECT_EQ(finished.status, 1);
  EXPECT_EQ(first_line_of("x.pid"), "4711");
}

TEST_F(daemon_start, fails_when_the_pid_file_cannot_be_written) {
  const outcome finished = run({.pid_file = "nowhere/x.pid", .keeps_file_descriptors = false, .keeps_directory = false},
                               [](daemon_link& link) { link.ready(); });
  EXPECT_EQ(finished.status, 1);
  EXPECT_THAT(finished.error_output, StartsWith("muster: error: --pidfile " + (directory_ / "nowhere/x.pid").string() +
                                                ": cannot be written"));
  EXPECT_EQ(finished.error_output.find('\n'), finished.error_output.size() - 1)
      << "one line: " << finished.error_output;
}

TEST_F(daemon_start, closes_descriptors_that_it_inherits) {
  const int inherited = ::open("/dev/null", O_RDONLY);
  ASSERT_GT(inherited, STDERR_FILENO);
  const outcome finished = run({}, [&](daemon_link& link) {
    std::fprintf(stderr, "%s", ::fcntl(inherited, F_GETFD) < 0 ? "closed" : "open");
    link.ready();
  });
  ::close(inherited);
  EXPECT_EQ(finished.error_output, "closed");
}

#ifdef MUSTER_HAVE_SYSTEMD
TEST_F(daemon_start, notifies_the_service_manager) {
  const std::string path = (directory_ / "notify").string();
  const os::file_descriptor manager{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  ASSERT_LT(path.size(), sizeof address.sun_path);
  std::memcpy(address.sun_path, path.c_str(), path.size());
  ASSERT_EQ(::bind(manager.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ::setenv("NOTIFY_SOCKET", path.c_str(), 1);
  const auto receive = [&] {
    char buffer[256];
    const ssize_t bytes_read = ::recv(manager.get(), buffer, sizeof buffer, 0);
    return std::string(buffer, bytes_read > 0 ? static_cast<std::size_t>(bytes_read) : 0);
  };
  notify_ready("master of\nIceGrid");
  EXPECT_EQ(receive(), "READY=1\nSTATUS=master of IceGrid");
  notify_status("refused");
  EXPECT_EQ(receive(), "STATUS=refused");
  notify_stopping();
  EXPECT_EQ(receive(), "STOPPING=1");
  ::unsetenv("NOTIFY_SOCKET");
}
#endif

}  // namespace
}  // namespace muster::grid::daemon
