#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "muster/base/bytes.hpp"
#include "muster/base/error.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/named_ports.hpp"
#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"

/// The *host* is the node's interface to the files and processes of its machine. This file has the actions that the
/// node requests and the events that the host reports. For each server, the host performs the actions in order and
/// reports the events in order. The exception is `check_spawn`, which runs concurrently with the other actions.
///
/// A server consists of the process that the node started and all its descendants. One of them is *the server's
/// process*: the one that has registered. If none has registered, it is the node's child, or a descendant if the child
/// has exited with 0. The processes that outlive the server's process are called *leftovers*.
namespace muster::grid::node {

using shared_plan = std::shared_ptr<const catalog::descriptor::server_plan>;

/// Makes the server's directories and writes its configuration files. Deletes no data.
struct install_server {
  shared_plan plan;
};

/// Deletes the server's directory, or the data of one IceBox service.
struct erase_data {
  std::string service;  ///< empty: the whole server
};

/// Stores durably whether an administrator has disabled the server.
struct store_enabled {
  bool is_enabled{true};
};

/// Stores durably whether the node is drained. `host_action::server` is empty for this action.
struct store_drained {
  bool is_drained{true};
};

/// Stores durably to which grid the node belongs. `host_action::server` is empty for this action.
struct store_grid {
  bytes content;  ///< an encoded `known_grid`
};

/// Stores durably the plans of the servers that may start without a replica. If the write fails, no server may start
/// that way. `host_action::server` is empty for this action.
struct store_plans {
  bytes content;  ///< encoded `stored_plans`
};

/// Stores durably which certificates are revoked. `host_action::server` is empty for this action.
struct store_revocations {
  bytes content;  ///< the revocations, encoded by `trust::encode_revocations`
};

/// Starts the server's process. If that has not succeeded by `deadline`, the action fails and leaves no process. A
/// hanging file system can still delay that answer without limit.
struct spawn_process {
  shared_plan plan;
  instant deadline{instant_never};
};

/// Explains a `spawn_process` that has missed its deadline.
inline constexpr const char* spawn_timeout_text =
    "the activation timed out before the program could be executed; check the disks and network mounts that the server "
    "uses";

/// The preflight check. Fails if the user, the program, the working directory or the environment file is unusable, or
/// if the disk rejects writes.
struct check_spawn {
  shared_plan plan;
  bool needs_room{false};  ///< the server's files will change, so a full disk also fails the check
};

enum class signal_scope : std::uint8_t {
  /// Only the server's main process, if any. All its processes get the signal if it is SIGKILL, or if the main process
  /// is only a guess, because the node's child has exited and no process has registered.
  server,
  /// The processes that outlive the server's main process, except a running start script and the processes that it has
  /// started since the server registered.
  helpers,
  all,
};

/// Sends a signal to a server's processes. Fails with `invalid_argument` for an unknown signal.
struct signal_process {
  std::string signal;  ///< "SIGTERM", "TERM" or "15"
  signal_scope scope{signal_scope::server};
  bool asks_to_end{false};  ///< the signal is a request to exit; SIGTERM and SIGKILL always count as one
};

/// Tells `server_host` that one of the server's processes has registered `proxy` with the node.
struct note_registration {
  catalog::encoded_proxy proxy;
  /// Set if this registration makes the server active. `server_host` then treats the registering process as the
  /// server's main process. Earlier registrations may come from other Ice programs that a start script runs first.
  bool is_last{false};
};

/// A file or process operation that the node requests. `server_host` answers each action with one `action_done`.
struct host_action {
  std::string server;
  std::uint64_t ticket{0};
  std::variant<install_server, erase_data, store_enabled, spawn_process, signal_process, note_registration,
               store_drained, store_grid, store_plans, store_revocations, check_spawn>
      content;
};

/// The ports that a server's process was given at its start, and where its error output begins.
struct start_facts {
  std::uint16_t port{0};  ///< the port that the node has chosen for the process, or 0
  /// Where this process's output begins in the server's journal (the combined log of stdout and stderr), or in its
  /// stderr file if it has no journal.
  std::uint64_t error_offset{0};
  named_ports more_ports{};

  friend bool operator==(const start_facts&, const start_facts&) = default;
};

struct action_done {
  std::string server{};
  std::uint64_t ticket{0};
  std::optional<error> failure{};
  std::int32_t pid{0};    ///< the server's main process; set in the results of `spawn_process` and `note_registration`
  start_facts start{};    ///< the facts of the server's last start; set in the same results as `pid`
  std::string warning{};  ///< after `spawn_process`: a likely mistake in the environment file
};

/// Reports that the server's process has exited. It always comes after the `action_done` for the start of that process.
struct process_ended {
  std::string server;
  bool has_failed{false};  ///< an exit code other than 0, or a signal that means a crash
  std::string cause{};     ///< how the process exited, such as "exit code 3" or "signal SIGSEGV"
  bool has_exited_with_0{false};
  /// Other processes of the server are still running. A second report follows when they have exited, and may give a
  /// more exact cause.
  bool has_leftovers{false};
};

/// Reports that the server's main process has exited, and that another of its processes, `pid`, has taken its place.
struct process_replaced {
  std::string server;
  std::int32_t pid{0};
};

/// The state that the next node process needs to adopt a running server. It need not survive a reboot.
struct adoption_record {
  std::string server;
  /// An encoded `running_server`. Empty if the next node process must stop the server instead of adopting it.
  bytes content;
};

/// A server's directory, as the node finds it when the node starts.
struct found_server {
  std::string id;
  bool is_enabled{true};
  /// The server's process, if it has survived a restart of the node; otherwise 0. `server_host` later reports its exit,
  /// as for any other process.
  std::int32_t pid{0};
  /// How long the process `pid` may take to stop. The value comes from the plan with which that process was started.
  std::int32_t deactivation_timeout_s{0};
  bytes adoption{};     ///< the last stored `adoption_record`; empty if `pid` is not the server's main process
  start_facts start{};  ///< the ports and output position of the server's last process
};

}  // namespace muster::grid::node
