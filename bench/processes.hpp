#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace muster::bench {

using clock = std::chrono::steady_clock;

/// A temporary folder for one benchmark run. The destructor removes it with its content.
class work_directory {
 public:
  explicit work_directory(const std::filesystem::path& parent);
  ~work_directory();
  work_directory(const work_directory&) = delete;
  work_directory& operator=(const work_directory&) = delete;

  /// Makes an empty subfolder. `name` need not be unique.
  [[nodiscard]] std::filesystem::path make(const std::string& name);

 private:
  std::filesystem::path path_;
  int folder_count_ = 0;
};

/// An unused TCP port on 127.0.0.1. No port is returned twice.
[[nodiscard]] std::uint16_t free_port();

/// A process's resident memory. Anonymous memory is private. Mapped memory is file pages (program, libraries, LMDB),
/// which the kernel may drop at any time.
struct memory_use {
  std::uint64_t anonymous_bytes = 0;
  std::uint64_t mapped_bytes = 0;
};

/// A child process's standard input and output. The caller still owns the file descriptors.
struct standard_streams {
  int in = -1;   ///< -1: /dev/null
  int out = -1;  ///< -1: the child's log file
};

/// A child process. It never outlives its owner: the destructor kills it, and the kernel kills it if this program dies.
class process {
 public:
  /// The child appends its standard error, and by default its standard output, to `log`. If the program is missing,
  /// the constructor does not throw: the child logs the error and exits.
  process(const std::vector<std::string>& command, std::filesystem::path log, standard_streams streams = {});
  ~process();
  process(const process&) = delete;
  process& operator=(const process&) = delete;

  [[nodiscard]] pid_t pid() const noexcept { return pid_; }
  [[nodiscard]] bool is_running();
  /// The end of the log file, for error messages.
  [[nodiscard]] std::string log_tail() const;

  void wait() { reap(/*should_wait=*/true); }  ///< Waits until the process exits by itself.

  void kill();  ///< Sends SIGKILL and waits for the exit.
  /// Sends SIGTERM and waits for the exit. Falls back to SIGKILL after 20 s: icegridregistry may ignore SIGTERM.
  void stop();
  void suspend();  ///< Sends SIGSTOP, so that the process exists but does not answer.

  [[nodiscard]] memory_use memory() const;
  [[nodiscard]] std::ptrdiff_t thread_count() const;
  [[nodiscard]] std::ptrdiff_t socket_count() const;
  /// The CPU time that the process has used so far.
  [[nodiscard]] std::chrono::nanoseconds processor_time() const;

 private:
  void reap(bool should_wait);

  pid_t pid_ = -1;
  bool has_ended_ = false;
  std::filesystem::path log_;
};

}  // namespace muster::bench
