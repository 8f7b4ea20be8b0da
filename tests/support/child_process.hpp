#pragma once

#include <sys/types.h>

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace muster::tests {

/// A program that a test runs, and controls with lines of text. The destructor kills the program if it still runs.
class child_process {
 public:
  /// The default timeout of `read_line`. It is long enough for a busy machine.
  static constexpr std::chrono::seconds answer_timeout{60};

  /// Starts `command` (a path and its arguments). The program gets the test's environment plus `environment`, and
  /// shares the test's standard error.
  explicit child_process(std::vector<std::string> command, const std::map<std::string, std::string>& environment = {});
  child_process(const child_process&) = delete;
  child_process& operator=(const child_process&) = delete;
  ~child_process();

  [[nodiscard]] pid_t id() const noexcept { return id_; }

  /// Writes a line to the program's input. Returns false if the program has closed its input or has ended.
  bool write_line(std::string_view line);
  /// Closes the program's input.
  void close_input();
  /// Returns the next line of the program's output, or nullopt at the end of the output. Throws if no line arrives
  /// within `timeout`.
  std::optional<std::string> read_line(std::chrono::milliseconds timeout = answer_timeout);
  /// All remaining lines of the program's output.
  std::vector<std::string> read_all_lines();

  void signal(int number) const;
  /// Waits until the program ends. Returns its status as waitpid(2) does.
  int wait();

 private:
  pid_t id_ = -1;
  int input_ = -1;
  int output_ = -1;
  std::string unread_;
  std::optional<int> exit_status_;
};

}  // namespace muster::tests
