#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/actor/actor_address.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/links.hpp"
#include "sim/peers/scenario.hpp"

namespace muster::sim::peers {

/// Checks that an actor can receive messages as soon as a listing shows it as reachable.
///
/// 1. A message to such an actor arrives within `delivery_timeout`. A fault of either node excuses a loss, but only if
///    it occurred after the sending node last marked the receiving node as reachable.
/// 2. After `on_settled`, no message to or from a node that leaves gracefully may be lost. Before that, a leave counts
///    as a fault, because the other nodes may hear of it only after the node has stopped serving.
class message_checker {
 public:
  message_checker(const scenario& settings, const scheduler& clock,
                  std::function<void(node_index, std::string)> on_violation)
      : clock_{clock}, on_violation_{std::move(on_violation)}, nodes_(settings.nodes) {}

  // --- faults ---

  /// Called at the start and end of a fault during which this node's messages may be lost.
  void on_fault(node_index index);
  void on_fault_everywhere();
  void on_paused(node_index index);
  void on_resumed(node_index index);
  /// `accuser` declares `subject` unreachable or removed. This counts as a fault of both nodes, but only if some node
  /// has already had a fault: that fault can get even a healthy node accused.
  void on_declared_down(node_index accuser, node_index subject);
  /// The node has left gracefully.
  void on_left(node_index index);
  /// The node's process has ended. This counts as a fault, unless the node left gracefully after `on_settled`.
  void on_ended(node_index index);
  /// The faults have ended and the cluster has converged. Only new faults excuse a loss.
  void on_settled();

  // --- messages ---

  /// Tracks a message to a listed actor. `reachable_since` is when the sending node last marked the receiving node
  /// as reachable. Returns false if a fault already excuses its loss.
  /// `from` is the sending machine, and `sender` is the node incarnation that runs on it. `sender` and `number`
  /// together identify the message in `on_delivered`.
  bool on_sent(node_index from, const actor_node& sender, std::uint64_t number, const actor_address& to,
               instant reachable_since);
  void on_delivered(const actor_node& from, std::uint64_t number) { in_flight_.erase({from, number}); }
  /// Reports the messages that are overdue.
  void check();

  /// The receiving node may hold the offer of a link for up to 2 s if it does not know the sender yet. The acceptance
  /// and the message then take up to 200 ms each. This timeout exceeds the sum.
  static constexpr duration delivery_timeout = std::chrono::seconds{3};

 private:
  struct tracked_message {
    node_index from{};
    node_index to{};
    actor_address target;
    instant reachable_since{};
    instant sent_at{};
  };
  struct machine {
    instant last_fault{};
    bool is_paused{false};
    bool has_left{false};
  };
  using message_id = std::pair<actor_node, std::uint64_t>;

  [[nodiscard]] bool is_excused(const tracked_message& message) const;

  const scheduler& clock_;
  std::function<void(node_index, std::string)> on_violation_;
  std::vector<machine> nodes_;
  bool has_had_fault_{false};  ///< a fault has occurred; `on_settled` resets this
  bool is_settled_{false};
  std::map<message_id, tracked_message> in_flight_;
  std::deque<std::pair<instant, message_id>> deadlines_;
};

}  // namespace muster::sim::peers
