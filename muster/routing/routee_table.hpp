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

/// Tracks which members of the cluster have an actor at one path. These actors are the *routees*. The table asks each
/// member whether it has such an actor, and then sets a watch that ends when that actor starts or stops. Then the table
/// asks again. See "Paths" in docs/internals/protocols/cluster.md. The table does no I/O. Internal to this directory.
class routee_table {
 public:
  struct watch_change {
    actor_address target;
    bool is_wanted{true};  ///< true to start watching `target`, false to stop
  };
  struct effects {
    std::vector<watch_change> watches;     ///< the watches to start or stop, in this order
    std::vector<actor_address> questions;  ///< the addresses at which to ask whether an actor exists
  };

  /// The current members count as routees even before they answer, so that a new router can be used immediately. A
  /// member that joins later counts only after its answer, because a node usually joins before it spawns its actors.
  /// Unless `role` is empty, the table considers only the members that have this role.
  routee_table(std::string path, std::string role, std::shared_ptr<const cluster::member_snapshot> initial_members);

  void handle_members(const cluster::member_news& update);
  void handle_answer(const actor_address& answer);
  void handle_watch_ended(const actor_address& target);
  /// Asks again each member that has not answered whether it has an actor at the path. Call it periodically while
  /// `wants_retry` is true.
  void handle_retry();
  [[nodiscard]] bool wants_retry() const { return !is_settled(); }
  [[nodiscard]] effects poll_effects() { return std::exchange(effects_, {}); }

  /// Returns the routees, sorted by node. The addresses for this node and for members that have not answered yet have
  /// `any_incarnation`.
  [[nodiscard]] std::vector<actor_address> routees() const;
  /// True if this node has finished learning about the members, and each reachable one has answered for the path.
  [[nodiscard]] bool is_settled() const;
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

 private:
  enum class query_stage : std::uint8_t {
    presumed,  ///< the member is assumed to have the actor until it answers
    asked,
    answered,
  };
  struct candidate {
    query_stage stage{query_stage::asked};
    std::optional<actor_incarnation> last_answer{};  ///< the actor that the member reported, or `cluster::no_actor`
  };

  /// Whether the member is reachable and the table still waits for it to answer whether it has an actor at the path.
  [[nodiscard]] bool is_awaited(const actor_node& node, const candidate& entry) const;
  /// Returns a special address whose watch ends when the member's `answer` becomes stale, because an actor at the
  /// path starts or stops.
  [[nodiscard]] actor_address answer_watch_target(const actor_node& node, actor_incarnation answer) const;
  void ask(const actor_node& node);
  void forget(const actor_node& node);

  std::string path_;
  std::string role_;
  std::shared_ptr<const cluster::member_snapshot> members_;
  std::map<actor_node, candidate> candidates_;  // the other members that have the role
  effects effects_;
};

}  // namespace muster::routing
