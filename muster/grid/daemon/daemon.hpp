#pragma once

#include <filesystem>
#include <string>

#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::daemon {

struct daemon_options {
  std::string program{"muster"};   ///< the program's name in error messages
  std::filesystem::path pid_file;  ///< may be empty; is made absolute before the daemon changes its directory
  bool keeps_file_descriptors{};   ///< --noclose: do not close inherited file descriptors
  bool keeps_directory{};          ///< --nochdir: do not change to the directory /
  bool redirects_output{};         ///< the caller will redirect standard output to a file
  bool redirects_error{};
  /// True after a reload (`own_program::is_successor`). No foreground process is waiting, and the pid file already
  /// names this process.
  bool is_daemon_already{};
};

/// The daemon's pipe to the command: the foreground process that called `daemonise` and waits for the daemon to start.
/// Until `ready`, the daemon writes to the command's standard output and error, so the user sees why a start fails.
class daemon_link {
 public:
  daemon_link(daemon_link&& other) noexcept = default;
  daemon_link& operator=(daemon_link&&) = delete;
  /// Removes the pid file if it is empty or names this daemon. If `ready` was not called, the waiting foreground
  /// process exits with status 1.
  ~daemon_link();

  /// Writes this process's id to the pid file. If the file names a running process, the write is deferred until
  /// `ready`. A failed start thus does not overwrite the id of a running daemon.
  [[nodiscard]] result<void> write_pid();

  /// Reports that the daemon has started successfully, so the waiting foreground process exits with status 0. From then
  /// on standard output and error are discarded, except with `keeps_file_descriptors` or if they are redirected to a
  /// file.
  void ready();

  /// Reports that the start has failed and that the daemon has printed the reason. The waiting foreground process
  /// prints `note`, unless it is empty, and exits with status 1.
  void report_failed_start(const std::string& note = {});

 private:
  friend result<daemon_link> daemonise(const daemon_options& options);
  daemon_link() = default;
  [[nodiscard]] result<void> replace_pid();

  os::file_descriptor to_command_;
  std::filesystem::path pid_file_;
  os::file_descriptor open_pid_file_;  ///< kept open, to stay writable after Ice.ChangeUser drops root privileges
  bool keeps_output_{};
  bool keeps_error_{};
};

/// Turns this process into a daemon, in the same way as icegridregistry: it gets a new session without a terminal, the
/// working directory /, and no inherited file descriptors. Must be called before any thread is started or any file is
/// opened.
///
/// On success, returns only in the daemon. The calling process waits: it exits with status 0 when the daemon is ready,
/// or with status 1 if the daemon exits before that. Errors in a forked process are printed, not returned.
[[nodiscard]] result<daemon_link> daemonise(const daemon_options& options);

/// Appends standard output and error to these files (properties Ice.StdOut, Ice.StdErr). An empty name is ignored.
[[nodiscard]] result<void> redirect_standard_streams(const std::string& output_file, const std::string& error_file);

}  // namespace muster::grid::daemon
