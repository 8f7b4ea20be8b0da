#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/common/configuration.hpp"
#include "apps/daemons/network_checks.hpp"
#include "apps/daemons/registry_command_line.hpp"
#include "muster/base/event.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/daemon/own_program.hpp"
#include "muster/grid/daemon/passed_sockets.hpp"

namespace muster::apps {

/// Lets a daemon's main thread wait for startup steps, and for a request to shut down. Thread-safe.
class lifetime {
 public:
  /// A startup step that the main thread can wait for. Only `lifetime` accesses `is_reached`.
  struct milestone {
    bool is_reached{false};
  };

  /// Asks the daemon to end. Only the reason of the first call is kept. An empty reason means a clean stop.
  void end(std::string reason);
  void reach(milestone& awaited);
  /// Sets what SIGHUP does; `handler` must not block. If a SIGHUP arrived while no handler was set, `handler` is called
  /// at once.
  void on_hangup(std::function<void()> handler);
  void hang_up();
  /// `handler` gets the reason for each rejected reload, and must not block.
  void on_reload_refused(std::function<void(std::string)> handler);
  void refuse_reload(const std::string& reason);
  /// `describe` is called before each reload, and must not block.
  void on_certificate_question(std::function<grid::daemon::own_program::running_certificate()> describe);
  [[nodiscard]] grid::daemon::own_program::running_certificate certificate();
  /// Whether SIGINT has arrived after an earlier signal to stop.
  void set_is_interrupted_again() noexcept { is_interrupted_again_ = true; }
  [[nodiscard]] bool is_interrupted_again() const noexcept { return is_interrupted_again_; }

  /// Blocks until `end` is called, and returns the reason.
  [[nodiscard]] std::string wait();
  /// Blocks until the milestone is reached, `timeout` has passed, or `end` is called. Returns true if the milestone is
  /// reached and `end` has not been called.
  [[nodiscard]] bool wait(const milestone& awaited, std::optional<std::chrono::milliseconds> timeout = {});
  [[nodiscard]] bool ends_within(std::chrono::milliseconds timeout);

 private:
  checked_mutex mutex_;
  std::condition_variable changed_;
  std::optional<std::string> end_reason_ MUSTER_GUARDED_BY(mutex_);
  std::function<void()> on_hangup_ MUSTER_GUARDED_BY(mutex_);
  std::function<void(std::string)> on_reload_refused_ MUSTER_GUARDED_BY(mutex_);
  bool has_missed_hangup_ MUSTER_GUARDED_BY(mutex_){false};
  std::function<grid::daemon::own_program::running_certificate()> describe_certificate_ MUSTER_GUARDED_BY(mutex_);
  std::atomic<bool> is_interrupted_again_{false};
};

/// The daemon that `run_daemon` runs: a registry replica or a node. Only the main thread calls its functions.
class daemon_process {
 public:
  daemon_process() = default;
  daemon_process(const daemon_process&) = delete;
  daemon_process& operator=(const daemon_process&) = delete;
  /// Stops cleanly, within a bounded time, and closes everything that was opened.
  virtual ~daemon_process() = default;

  /// Fails if `open` would fail after a reload. The trial process that validates a reload calls this instead of `open`,
  /// while the running daemon still holds the data and the ports.
  [[nodiscard]] virtual result<void> check() = 0;
  /// Takes over the previous process's sockets after a reload. Call it before `open`.
  virtual void inherit(grid::daemon::passed_sockets&& /*sockets*/) {}
  /// Checks the files and other resources that the settings name, and locks the data directory. If it fails, do not
  /// call `start`. `on_ready` is called, on any thread, when the process begins to serve.
  [[nodiscard]] virtual result<void> open(std::function<void()> on_ready) = 0;
  /// Starts serving, after `open`.
  virtual void start() = 0;
  /// Shuts down for a reload or after a failure, but leaves a node's servers running. Returns the sockets for the next
  /// process.
  [[nodiscard]] virtual grid::daemon::passed_sockets hand_over() { return {}; }
  /// Returns a log that writes each event to the daemon's log, and also shows it to remote administrators.
  [[nodiscard]] virtual event_log& log() = 0;
};

struct daemon_description {
  std::string_view program;  ///< the command as the user typed it
  std::string_view kind;     ///< the kind of daemon, as a string literal: "replica", "node" or "agent"
  std::string name;
  daemon_request background;  ///< --daemon and related options
  grid::daemon::log_settings log;
  configuration loaded_configuration;
  std::vector<std::string> warnings;  ///< warnings about the settings, which are logged at startup
  std::vector<configured_host> hosts;
  std::function<std::unique_ptr<daemon_process>(event_log&, lifetime&)> make;
  /// Rereads the configuration, and fails if a new process would reject it. It is set only for a daemon that SIGUSR2
  /// can reload.
  std::function<result<void>()> check_configuration{};
};

/// Runs a daemon until a signal or `lifetime::end` ends it, and returns the exit code. Call this function
/// before any other thread is started.
[[nodiscard]] int run_daemon(const daemon_description& description);

/// Prints why a daemon does not start, and returns the exit code.
[[nodiscard]] int fail_start(std::string_view program, const error& cause);

/// Keeps SIGHUP and SIGUSR2 pending until the daemon handles them. Call it first, because they would kill the process.
void defer_reload_signals();

}  // namespace muster::apps
