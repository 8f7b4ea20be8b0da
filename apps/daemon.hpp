#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/configuration.hpp"
#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/config/programs/registry_command_line.hpp"

namespace muster::apps {

/// Tells a daemon's main thread how far its start has come, and when to end. Any thread may call it.
class lifetime {
 public:
  /// Only `lifetime` reads and writes it.
  struct milestone {
    bool is_reached{false};
  };

  /// The first reason counts. It is empty for a clean end.
  void end(std::string reason);
  void reach(milestone& awaited);

  /// Blocks until `end`, and returns its reason.
  [[nodiscard]] std::string wait();
  /// Blocks until the milestone, the end of `limit`, or `end`. True if the milestone is reached and the daemon
  /// continues.
  [[nodiscard]] bool wait(const milestone& awaited, std::optional<std::chrono::milliseconds> limit = {});
  [[nodiscard]] bool ends_within(std::chrono::milliseconds limit);

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::optional<std::string> end_reason_;
};

/// A replica or a node as a process. Only the main thread calls it.
class daemon_process {
 public:
  daemon_process() = default;
  daemon_process(const daemon_process&) = delete;
  daemon_process& operator=(const daemon_process&) = delete;
  /// Stops cleanly, within a bounded time, and closes all that was opened.
  virtual ~daemon_process() = default;

  /// Checks everything that the settings refer to, and locks the data. After an error the process cannot start.
  /// `on_ready` is called once it serves, on any thread.
  [[nodiscard]] virtual result<void> open(std::function<void()> on_ready) = 0;
  /// Starts serving, after `open`.
  virtual void begin() = 0;
  /// Writes to the log that the process was made with, and shows the events to administrators.
  [[nodiscard]] virtual event_log& log() = 0;
};

struct daemon_description {
  std::string_view program;  ///< the command as the user typed it
  std::string_view kind;     ///< a literal: "replica" or "node"
  std::string name;
  config::daemon_request background;
  config::log_settings log;
  configuration configured;
  std::vector<std::string> warnings;  ///< about the settings
  std::function<std::unique_ptr<daemon_process>(event_log&, lifetime&)> make;
};

/// Runs a daemon until a signal or the daemon itself ends it, and returns the exit code. No other thread may exist yet.
[[nodiscard]] int run_daemon(const daemon_description& described);

/// Prints why a daemon does not start, and returns the exit code.
[[nodiscard]] int refuse_start(std::string_view program, const error& cause);

}  // namespace muster::apps
