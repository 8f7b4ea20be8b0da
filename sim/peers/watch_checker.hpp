#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/testing/scheduler.hpp"
#include "sim/links.hpp"
#include "sim/peers/actors.hpp"
#include "sim/peers/scenario.hpp"

namespace muster::sim::peers {

/// Checks every remote watch against the real state of its actor:
///
/// 1. A watch yields `terminated` at most once. A cancelled watch may still yield it until the next `on_turn`.
/// 2. A watch on a running actor never yields `terminated` just because a node is unreachable. The allowed reasons are:
///    - the actor's node has left, was removed, or was replaced by a new incarnation;
///    - the actor's node stayed unknown to the watching node for `unknown_node_timeout`;
///    - the watching node is no longer a member;
///    - the scenario has a low `watches_per_node_max`, and a watch beyond that limit ends at once.
/// 3. When the watching node is no longer a member, all its watches have ended.
/// 4. Eventually every watch of an ended actor yields `terminated`, and all nodes forget the watch.
class watch_checker {
 public:
  /// The watching node's view of the watched actor's node.
  enum class node_state : std::uint8_t {
    member,  ///< reachable or not
    gone,    ///< has left, was removed, or was replaced
    unknown,
  };
  /// The reason for a `terminated`.
  enum class cause : std::uint8_t {
    stopped,
    node_gone,
    given_up,  ///< `unknown_node_timeout` has passed
    other,     ///< possibly a low `watches_per_node_max`
  };

  watch_checker(const scenario& settings, const scheduler& clock,
                std::function<void(node_index, std::string)> on_violation)
      : settings_{settings}, clock_{clock}, on_violation_{std::move(on_violation)}, processes_(settings.nodes) {}

  void on_started(node_index index, const actor_node& identity);
  void on_new_incarnation(node_index index, const actor_node& identity);
  /// The node's process has ended.
  void on_ended(node_index index);
  void on_actor_stopped(node_index index, const cluster::actor_key& key);

  [[nodiscard]] watch_number on_watch(node_index index, const actor_address& target);
  void on_unwatch(node_index index, watch_number number);
  cause on_terminated(node_index index, watch_number number, node_state target_state);
  /// Called at the end of a node's *turn*, in which the node handles a batch of inputs. By then the node has reported
  /// every `terminated` of the turn.
  void on_turn(node_index index, bool is_member);

  [[nodiscard]] const actor_node& watched_node_of(node_index index, watch_number number) const;
  /// Whether a node with the same name has had a higher incarnation than `node`.
  [[nodiscard]] bool has_later_incarnation(const actor_node& node) const;

  /// Describes the first watch whose actor has ended but which has not yielded `terminated`; empty if there is none.
  [[nodiscard]] std::string overdue() const;
  [[nodiscard]] std::uint64_t ends_reported() const noexcept { return ends_reported_; }

 private:
  struct watch {
    actor_address target;
    bool is_open{true};
  };
  struct process {
    std::uint64_t id{0};  ///< unique within a run
    actor_node self;
    std::map<watch_number, watch> watches;
    std::set<watch_number> just_cancelled;        ///< since the last `on_turn`
    std::map<actor_node, instant> watched_since;  ///< the time of the first watch on each node
    std::set<actor_node> just_timed_out;          ///< the nodes whose `unknown_node_timeout` passed in this turn
  };

  template <typename... Args>
  void require(bool condition, node_index index, fmt::format_string<Args...> format, Args&&... args) {
    if (!condition) on_violation_(index, fmt::format(format, std::forward<Args>(args)...));
  }
  [[nodiscard]] bool has_stopped(const actor_address& address) const;

  const scenario& settings_;
  const scheduler& clock_;
  std::function<void(node_index, std::string)> on_violation_;
  std::vector<process> processes_;
  std::map<actor_node, std::uint64_t> process_ids_;                 ///< `process::id` of each incarnation
  std::map<std::string, std::uint64_t> latest_incarnations_;        ///< the greatest incarnation of each name
  std::set<std::pair<std::uint64_t, cluster::actor_key>> stopped_;  ///< `process::id` and key of each stopped actor
  std::uint64_t last_process_id_{0};
  watch_number last_watch_number_{0};
  std::uint64_t ends_reported_{0};
};

}  // namespace muster::sim::peers
