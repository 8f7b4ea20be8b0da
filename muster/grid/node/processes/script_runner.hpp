#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/grid/node/processes/child_reaper.hpp"
#include "muster/grid/node/processes/server_accounts.hpp"
#include "muster/grid/node/processes/server_launcher.hpp"
#include "muster/os/thread_group.hpp"

namespace muster::grid::node::processes {

/// The parts of a `server_host` that other code needs to start processes.
struct process_tools {
  const server_launcher& launcher;
  child_reaper& reaper;
  const server_accounts& accounts;
};

struct script_request {
  std::vector<std::string> command{};  ///< the program and its arguments; not empty
  std::string user{};                  ///< the account to run as; it works like `user` in a server's descriptor
  duration timeout{};                  ///< includes the time to start the command
  std::size_t output_bytes_max{0};
};

struct script_result {
  std::optional<int> exit_code{};  ///< nullopt after a signal or a timeout
  std::string cause{};             ///< how it ended, such as "exit code 3" or "no result within 30s"
  std::string output{};            ///< the tail of standard output and standard error, combined
};

/// Runs short commands, each watched by its own thread. A command that times out is killed with its descendants. When a
/// command exits, the rest of its process group is killed. Any thread may call the runner.
class script_runner {
 public:
  explicit script_runner(process_tools tools) : tools_{tools} {}
  script_runner(const script_runner&) = delete;
  script_runner& operator=(const script_runner&) = delete;
  /// Kills the commands that run, and does not call their `done`.
  ~script_runner();

  /// Runs the command and calls `done` once, on any thread. The error is `limit_exceeded` if this process lacks
  /// threads, files or memory.
  void run(script_request request, const std::function<void(const result<script_result>&)>& done);

 private:
  [[nodiscard]] result<script_result> run_to_end(const script_request& request) const;

  const process_tools tools_;
  std::atomic<bool> is_stopping_{false};
  os::thread_group threads_{"script"};
};

}  // namespace muster::grid::node::processes
