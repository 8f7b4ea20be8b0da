#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/cluster/members.hpp"

namespace muster::routing {

/// Knows which members have an actor at one path. It asks each member once, watches the answer, and asks again when
/// that watch ends: see "Paths" in docs/protocols/cluster.md. Sans-IO. Internal to this folder.
class routee_table {
 public:
  struct watch_change {
    actor_address target;
    bool is_wanted{true};
  };
  struct effects {
    std::vector<watch_change> watches;     ///< apply them in this order
    std::vector<actor_address> questions;  ///< where to send a `path_question`
  };

  /// The present members count as routees until they answer, so that a new router can be used at once. Later members
  /// count only after their answer, because a node usually joins before it has spawned its actors.
  routee_table(std::string path, std::string role, std::shared_ptr<const cluster::member_snapshot> present);

  void handle_members(const cluster::member_news& news);
  void handle_answer(const actor_address& answer);
  void handle_watch_ended(const actor_address& target);
  /// Repeats the open questions. Call it at intervals until `is_settled`.
  void handle_retry();
  [[nodiscard]] effects poll_effects() { return std::exchange(out_, {}); }

  /// Sorted by node. This node, and members that have not answered yet, have `any_incarnation`.
  [[nodiscard]] std::vector<actor_address> routees() const;
  /// Whether every reachable member has answered.
  [[nodiscard]] bool is_settled() const;
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

 private:
  enum class stage : std::uint8_t {
    presumed,  ///< asked, and a routee meanwhile
    asked,
    answered,
    unsupported,  ///< its version of the library knows no paths
  };
  struct candidate {
    stage reached{stage::asked};
    std::optional<actor_incarnation> last_answer{};
  };

  [[nodiscard]] bool is_awaited(const actor_node& node, const candidate& entry) const;
  [[nodiscard]] actor_address watched_answer(const actor_node& node, actor_incarnation answer) const;
  void ask(const actor_node& node);
  void forget(const actor_node& node);

  std::string path_;
  std::string role_;
  std::shared_ptr<const cluster::member_snapshot> members_;
  std::map<actor_node, candidate> candidates_;  // the other members that have the role
  effects out_;
};

}  // namespace muster::routing
