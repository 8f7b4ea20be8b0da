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

namespace muster::os {

/// All the processes that one start of a server has produced; grid/node/host.hpp has the rules. The members are the
/// processes with the server's mark (process_mark.hpp), their descendants, and the group of the node's child. The
/// family watches one member at a time. Only one thread may use it at a time.
class process_family {
 public:
  struct description {
    std::uint64_t mark{};
    std::string failure_hint{};  ///< appended to the cause if the server fails
    std::int32_t deactivation_timeout_s{};
    std::string configuration{};  ///< the path of the server's configuration file
  };

  /// `first` is the node's child, or the server's process from before the node restarted. If `is_server_known` is
  /// false, it is merely the oldest member.
  process_family(process first, description server, child_reaper& reaper, bool is_server_known = true);

  [[nodiscard]] const description& server() const { return server_; }
  /// The server's process, or else a leftover.
  [[nodiscard]] const process& watched() const { return watched_; }

  [[nodiscard]] result<void> signal(int number, grid_node::signal_scope scope, bool asks_to_end = false);
  /// May change `watched`.
  void note_registration(const grid_node::note_registration& registration);

  enum class progress : std::uint8_t {
    replaced,      ///< `watched` is the server's process now
    server_ended,  ///< `watched` is a leftover
    still_ending,  ///< `watched` is another leftover
    all_ended,
  };
  /// Call it when `watched` has ended. The listing of `processes` must have begun after that end.
  [[nodiscard]] progress handle_end(const std::vector<listed_process>& processes);
  /// The exit status of the server's process. If a start script has reaped that process, the script's status instead.
  [[nodiscard]] process_exit exit_status() const;

 private:
  /// The role of `watched_` in the server.
  enum class role : std::uint8_t { child, descendant, registered, leftover };
  using member_list = std::vector<listed_process>;  ///< the oldest first

  [[nodiscard]] member_list members_in(const std::vector<listed_process>& processes);
  /// Watches the member that has registered. Returns false if there is none.
  [[nodiscard]] bool watch_registrant(const member_list& members);
  [[nodiscard]] bool watch(const listed_process& member, role new_role);
  [[nodiscard]] bool watch_oldest(member_list members, role new_role);
  [[nodiscard]] bool is_helper(const listed_process& member, const member_list& members) const;

  const description server_;
  child_reaper& reaper_;
  process watched_;
  role role_;
  std::shared_ptr<child_reaper::claim> watched_claim_;
  const std::shared_ptr<child_reaper::claim> child_claim_;
  std::optional<process_exit> exit_;

  std::set<std::uint16_t> ports_;  ///< of the registered proxies
  std::set<process_id> known_;     ///< the members when they were last listed; `su` and `sudo` remove the mark
  std::set<process_id> scripts_;   ///< the ancestors of the registered process, when it registered
  std::set<process_id> helpers_;   ///< the other members at that time
  std::set<process_id> asked_to_end_;
  bool was_told_to_end_{false};
  bool was_killed_{false};
};

}  // namespace muster::os
