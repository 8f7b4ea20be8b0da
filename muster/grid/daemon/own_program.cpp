#include "muster/grid/daemon/own_program.hpp"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/auxv.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <optional>
#include <sstream>

#include <fmt/ranges.h>

#include "muster/grid/daemon/own_files.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::daemon {
namespace {

constexpr const char* successor_variable = "MUSTER_IS_SUCCESSOR";
constexpr const char* trial_variable = "MUSTER_IS_ON_TRIAL";
/// The environment variable in which a daemon passes its listening ports, separated by spaces, to the trial run before
/// a reload.
constexpr const char* ports_variable = "MUSTER_PARENT_PORTS";
constexpr const char* certificate_variable = "MUSTER_PARENT_CERTIFICATE_IS_UNUSABLE";
constexpr const char* chain_variable = "MUSTER_PARENT_CERTIFICATE_CHAIN";
constexpr std::chrono::seconds trial_time_max{20};

std::vector<char*> to_pointers(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (const auto& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

error execution_failure(const std::filesystem::path& path) {
  return {errc::unavailable,
          fmt::format("cannot execute '{}': {}", path.string(), std::generic_category().message(errno))};
}

/// Whether SIGTERM or SIGINT is pending. `ask` runs on the thread that handles signals, so it must poll for them.
bool is_stop_pending() {
  sigset_t pending;
  ::sigpending(&pending);
  return ::sigismember(&pending, SIGTERM) == 1 || ::sigismember(&pending, SIGINT) == 1;
}

/// Reads the pipe to its end, and returns the last line. Returns nullopt at the deadline, or if a stop signal is
/// pending.
std::optional<std::string> read_last_line(int pipe, instant deadline) {
  std::string text;
  for (std::array<char, 4096> piece{};;) {
    pollfd input{pipe, POLLIN, 0};
    if (os::now() >= deadline || is_stop_pending()) return std::nullopt;
    if (::poll(&input, 1, /*timeout=*/100) <= 0) continue;
    const auto size = ::read(pipe, piece.data(), piece.size());
    if (size <= 0) break;
    text.erase(0, text.size() - std::min(text.size(), piece.size()))
        .append(piece.data(), static_cast<std::size_t>(size));
  }
  if (text.ends_with('\n')) text.pop_back();
  return text.substr(text.rfind('\n') + 1);
}

}  // namespace

own_program::own_program() : is_successor_{has_predecessor()} {
  ::unsetenv(successor_variable);
  std::error_code ignored;
  directory_ = std::filesystem::current_path(ignored);
  path_ = directory_ / reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  std::ifstream command_line{"/proc/self/cmdline"};
  for (std::string argument; std::getline(command_line, argument, '\0');) arguments_.push_back(argument);
  for (char** variable = environ; *variable != nullptr; ++variable) variables_.emplace_back(*variable);
  variables_.push_back(std::string{successor_variable} + "=1");
  ::getrlimit(RLIMIT_NOFILE, &open_files_);
}

bool own_program::has_predecessor() { return std::getenv(successor_variable) != nullptr; }

bool own_program::is_on_trial() { return std::getenv(trial_variable) != nullptr; }

std::set<std::uint16_t> own_program::ports_of_parent() {
  const char* text = std::getenv(ports_variable);
  std::istringstream words{text != nullptr ? text : ""};
  return std::set<std::uint16_t>{std::istream_iterator<std::uint16_t>{words}, std::istream_iterator<std::uint16_t>{}};
}

bool own_program::has_parent_unusable_certificate() {
  const char* text = std::getenv(certificate_variable);
  return text != nullptr && *text == '1';
}

std::string own_program::chain_of_parent() {
  const char* text = std::getenv(chain_variable);
  return text != nullptr ? text : "";
}

result<std::string> own_program::ask(question asked, const running_certificate& certificate) const {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail(execution_failure(path_));
  const os::file_descriptor output{ends[0]};
  os::file_descriptor for_child{ends[1]};
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) ::posix_spawn_file_actions_adddup2(&actions, ends[1], stream);
  ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  if (std::error_code ignored; std::filesystem::current_path(ignored) != directory_) {
    ::posix_spawn_file_actions_addchdir_np(&actions, directory_.c_str());
  }
  const auto arguments = asked == question::version ? std::vector<std::string>{"muster", "--version"} : arguments_;
  auto variables = variables_;
  variables.push_back(std::string{trial_variable} + "=1");
  variables.push_back(fmt::format("{}={}", ports_variable, fmt::join(own_listening_ports(), " ")));
  variables.push_back(fmt::format("{}={:d}", certificate_variable, certificate.is_unusable));
  variables.push_back(fmt::format("{}={}", chain_variable, certificate.trusted_chain));
  pid_t child = 0;
  const int failure = ::posix_spawn(&child, path_.c_str(), &actions, nullptr, to_pointers(arguments).data(),
                                    to_pointers(variables).data());
  ::posix_spawn_file_actions_destroy(&actions);
  errno = failure;
  if (failure != 0) return fail(execution_failure(path_));
  for_child = {};
  auto line = read_last_line(output.get(), os::now() + trial_time_max);
  if (!line) ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  if (!line) {
    return fail(errc::unavailable,
                "the trial run of '{}', which checks it before a reload, did not finish in time and was killed",
                path_.string());
  }
  return *std::move(line);
}

error own_program::replace(passed_sockets sockets) const {
  // Set close-on-exec on all file descriptors, because Ice does not set it on its sockets.
  for (const int fd : own_file_descriptors()) ::fcntl(fd, F_SETFD, FD_CLOEXEC);
  // Move the sockets to high file descriptors. The new program starts with the original limit of open files, and needs
  // free descriptors below that limit.
  sockets.keep_open(static_cast<int>(std::min<rlim_t>(open_files_.rlim_cur, FD_SETSIZE)));
  std::fflush(nullptr);
  std::error_code ignored;
  std::filesystem::current_path(directory_, ignored);
  ::setrlimit(RLIMIT_NOFILE, &open_files_);
  ::execve(path_.c_str(), to_pointers(arguments_).data(), to_pointers(variables_).data());
  return execution_failure(path_);
}

}  // namespace muster::grid::daemon
