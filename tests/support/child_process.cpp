#include "tests/support/child_process.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <stdexcept>
#include <utility>

extern char** environ;  // NOLINT(readability-redundant-declaration): POSIX requires this declaration

namespace muster::tests {
namespace {

struct pipe_ends {
  int read = -1;
  int write = -1;
};

pipe_ends make_pipe() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) throw std::runtime_error{"cannot make a pipe"};
  return {ends[0], ends[1]};
}

std::vector<std::string> environment_with(const std::map<std::string, std::string>& extra) {
  std::vector<std::string> out;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    if (!extra.contains(text.substr(0, text.find('=')))) out.push_back(text);
  }
  for (const auto& [name, value] : extra) {
    out.push_back(std::string{name}.append("=").append(value));
  }
  return out;
}

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> out;
  out.reserve(texts.size() + 1);
  for (std::string& text : texts) {
    out.push_back(text.data());
  }
  out.push_back(nullptr);
  return out;
}

}  // namespace

child_process::child_process(std::vector<std::string> command, const std::map<std::string, std::string>& environment) {
  const pipe_ends input = make_pipe();
  const pipe_ends output = make_pipe();
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, input.read, STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&actions, output.write, STDOUT_FILENO);
  std::vector<std::string> variables = environment_with(environment);
  const std::vector<char*> arguments = pointers_to(command);
  const std::vector<char*> variable_pointers = pointers_to(variables);
  const int spawn_error =
      ::posix_spawn(&id_, arguments.front(), &actions, nullptr, arguments.data(), variable_pointers.data());
  posix_spawn_file_actions_destroy(&actions);
  ::close(input.read);
  ::close(output.write);
  input_ = input.write;
  output_ = output.read;
  if (spawn_error != 0) {
    ::close(input_);
    ::close(output_);
    throw std::runtime_error{"cannot run " + command.front()};
  }
  // If the program has ended, the write in `write_line` raises SIGPIPE, which by default would kill the test.
  ::signal(SIGPIPE, SIG_IGN);
}

child_process::~child_process() {
  if (!exit_status_) {
    signal(SIGKILL);
    wait();
  }
  close_input();
  ::close(output_);
}

bool child_process::write_line(std::string_view line) {
  std::string text{line};
  text += '\n';
  return ::write(input_, text.data(), text.size()) == static_cast<ssize_t>(text.size());
}

void child_process::close_input() {
  if (input_ >= 0) ::close(std::exchange(input_, -1));
}

std::optional<std::string> child_process::read_line(std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (true) {
    if (const std::size_t end = unread_.find('\n'); end != std::string::npos) {
      std::string line = unread_.substr(0, end);
      unread_.erase(0, end + 1);
      return line;
    }
    const auto time_left =
        std::chrono::duration_cast<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd poll_fd{output_, POLLIN, 0};
    if (time_left.count() <= 0 || ::poll(&poll_fd, 1, static_cast<int>(time_left.count())) == 0) {
      throw std::runtime_error{"the program has written no line within the timeout"};
    }
    std::array<char, 4096> buffer{};
    const ssize_t bytes_read = ::read(output_, buffer.data(), buffer.size());
    if (bytes_read == 0) return std::nullopt;
    if (bytes_read > 0) unread_.append(buffer.data(), static_cast<std::size_t>(bytes_read));
  }
}

std::vector<std::string> child_process::read_all_lines() {
  std::vector<std::string> out;
  while (auto line = read_line()) {
    out.push_back(std::move(*line));
  }
  return out;
}

void child_process::signal(int number) const { ::kill(id_, number); }

int child_process::wait() {
  while (!exit_status_) {
    int status = 0;
    if (::waitpid(id_, &status, 0) == id_) {
      exit_status_ = status;
    } else if (errno != EINTR) {
      throw std::runtime_error{"cannot wait for the program"};
    }
  }
  return *exit_status_;
}

}  // namespace muster::tests
