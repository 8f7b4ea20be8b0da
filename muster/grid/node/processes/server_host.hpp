#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/node/host.hpp"
#include "muster/grid/node/processes/node_directory.hpp"
#include "muster/grid/node/processes/script_runner.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::node::processes {

/// Performs the actions that a node daemon requests, such as installing or starting a server. The host owns the node's
/// data directory and the processes of its servers. An idle host has two threads, plus one if it limits the size of
/// output files, and one if it deletes the output of removed servers. Any thread may call the host.
class server_host {
 public:
  struct options {
    std::filesystem::path data_directory{};    ///< IceGrid.Node.Data; made if its parent exists
    std::filesystem::path output_directory{};  ///< IceGrid.Node.Output; optional; made if its parent exists
    bool allows_root{false};                   ///< IceGrid.Node.AllowRunningServersAsRoot
    std::uint64_t output_bytes_max{0};         ///< the size limit of each file in `output_directory`; 0: no limit
    std::string copier_program{};              ///< the executable for `output_copier`; empty disables the copier
    /// The directory whose environment files the node may read with its own rights, instead of the server's. This
    /// applies only to files directly in it, and only if no other user may write there.
    std::filesystem::path environment_folder{};
    std::chrono::seconds output_kept_time{};  ///< how long to keep the output of removed servers; 0: forever
    std::string agent_url{};                  ///< the default value of MUSTER_ADDR for servers
    std::chrono::seconds data_kept_time{};    ///< how long to keep the data of removed servers; 0: not at all
  };

  /// The functions through which `server_host` reports results and events, on its own threads. Calls about one server
  /// never overlap, except for the result of `check_spawn`. Calls about different servers may overlap. A callback must
  /// not block.
  struct callbacks {
    std::function<void(action_done)> done;
    /// Reports that a server's process has exited. For a server in `found_servers`, it may be called before `open`
    /// returns.
    std::function<void(process_ended)> ended;
    std::function<void(process_replaced)> replaced{};
    /// Optional. Reports that some data of removed servers could not be deleted. The deletion is retried after the next
    /// `erase_data` action, and after a restart.
    std::function<void(const error&)> trash_failed{};
    /// Reports that an oversized output file was truncated although it could not be copied first. Required if
    /// `output_bytes_max` is set.
    std::function<void(const error&)> output_lost{};
    /// Reports that the data of a removed server was kept, or that such data was deleted.
    std::function<void(const event&)> removed_data_changed{[](const event&) {}};
  };

  /// Locks the data directory and looks for servers in it. Fails with `locked` if another node uses the directory.
  /// Raises this process's soft limit of open files, because each running server needs a file descriptor. The servers
  /// themselves get the original limit. A process has one host at a time, which reaps its children (child_reaper.hpp).
  [[nodiscard]] static result<std::unique_ptr<server_host>> open(const options& settings, callbacks handlers);

  server_host(const server_host&) = delete;
  server_host& operator=(const server_host&) = delete;
  ~server_host();

  /// The absolute path of the node's data directory.
  [[nodiscard]] const std::filesystem::path& data_directory() const;
  /// Returns an absolute path, or an empty one if no output directory is configured.
  [[nodiscard]] const std::filesystem::path& output_directory() const;
  /// The servers as `open` found them, sorted by id.
  [[nodiscard]] const std::vector<found_server>& found_servers() const;
  /// The node's data directory, which holds its state files.
  [[nodiscard]] const node_directory& files() const;

  [[nodiscard]] start_facts last_start_of(const std::string& server) const;

  /// Returns the objects that other code needs to start processes. They stay valid until this object is destroyed.
  [[nodiscard]] process_tools tools();

  /// Queues the action and returns immediately.
  void perform(host_action action);
  /// Queues the write and returns immediately. No callback reports the result.
  void store(adoption_record record);
  /// Calls `work` when all queued jobs of the server are done. `work` must not block.
  void after_queued(const std::string& server, std::function<void()> work);

  /// Measures the memory and CPU usage of the servers in `wanted`, and passes the result to `done`.
  void measure(protocol::usage_report wanted, std::function<void(protocol::usage_report)> done);

  /// Queues the deletion of removed servers' data that has expired or must make room. Call it every few seconds.
  void delete_old_data();

  /// Finishes the queued actions and ignores later ones. No callback runs after it returns. Running servers keep
  /// running, and the next `open` finds them. The destructor calls `stop`, too. Never call `stop` from a callback.
  void stop();

 private:
  class parts;
  explicit server_host(std::unique_ptr<parts> state);

  std::unique_ptr<parts> parts_;
};

}  // namespace muster::grid::node::processes
