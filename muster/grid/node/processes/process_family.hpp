#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/node/host.hpp"
#include "muster/grid/node/processes/child_reaper.hpp"
#include "muster/grid/node/processes/process.hpp"

namespace muster::grid::node::processes {

/// Tracks all processes that belong to one run of a server; grid/node/host.hpp has the rules. The members are the
/// processes with the server's tag (which is inherited; see process_tag.hpp), their descendants, and the process group
/// of the node's child. The family watches one member at a time. Only one thread may use it at a time.
class process_family {
 public:
  struct description {
    std::uint64_t tag{};
    std::string failure_hint{};  ///< appended to the error message if the server fails
    std::int32_t deactivation_timeout_s{};
    std::string configuration{};  ///< the path of the server's configuration file
  };

  /// `first` is the process that the node has just started, or a process that has survived a restart of the node.
  /// `is_server_known` is false if `first` is only the oldest survivor, and may not be the server's main process.
  process_family(process first, description server, child_reaper& reaper, bool is_server_known = true);

  [[nodiscard]] const description& server() const { return server_; }
  /// The server's main process or, after that has exited, one of its remaining processes.
  [[nodiscard]] const process& watched() const { return watched_; }

  /// Whether all members descend from this process, which inherits their orphans. It is false for the survivors of a
  /// node that was killed, which can be anywhere among the machine's processes.
  [[nodiscard]] bool is_below_node() const { return is_below_node_; }
  /// Returns a listing that has all members. If `is_below_node`, it reads neither other servers nor foreign processes.
  [[nodiscard]] std::vector<listed_process> list() const;

  [[nodiscard]] result<void> signal(int number, signal_scope scope, bool asks_to_end = false);
  /// Records the registered ports. After the final registration, `watched` becomes the process that has registered, if
  /// that process can be found.
  void note_registration(const grid::node::note_registration& registration);

  enum class progress : std::uint8_t {
    replaced,      ///< another process has become the main process, and is now `watched`
    server_ended,  ///< the main process has exited; `watched` is a remaining process
    still_ending,  ///< a remaining process has exited; `watched` is the next one
    all_ended,
  };
  /// Handles the exit of `watched`. `processes` must come from a listing that began after that exit.
  [[nodiscard]] progress handle_end(const std::vector<listed_process>& processes);
  /// The exit status of the server's process. If a start script has reaped that process, the script's status instead.
  [[nodiscard]] process_exit exit_status() const;

 private:
  /// How the watched process relates to the server. A `leftover` has outlived the server's main process.
  enum class role : std::uint8_t { child, descendant, registered, leftover };
  using member_list = std::vector<listed_process>;  ///< the oldest first

  [[nodiscard]] member_list members_in(const std::vector<listed_process>& processes);
  /// Starts watching the process that sent the server's registration. Returns false if it is not in `members`.
  [[nodiscard]] bool watch_registrant(const member_list& members);
  [[nodiscard]] bool watch(const listed_process& member, role new_role);
  [[nodiscard]] bool watch_oldest(member_list members, role new_role);
  [[nodiscard]] bool is_helper(const listed_process& member, const member_list& members) const;

  const description server_;
  child_reaper& reaper_;
  process watched_;
  const bool is_below_node_;
  role role_;
  std::shared_ptr<child_reaper::claim> watched_claim_;
  const std::shared_ptr<child_reaper::claim> child_claim_;
  std::optional<process_exit> exit_;

  std::set<std::uint16_t> ports_;  ///< the ports of the registered proxies
  /// The server's processes at the last scan of /proc. They are remembered because `su` and `sudo` remove the inherited
  /// tag that ties a process to its server.
  std::set<process_id> known_;
  std::set<process_id> scripts_;  ///< the start scripts: the main process's ancestors at the time of its registration
  std::set<process_id> helpers_;  ///< the server's processes at its registration, except the start scripts
  std::set<process_id> asked_to_end_;
  bool was_told_to_end_{false};
  bool was_killed_{false};
};

}  // namespace muster::grid::node::processes
