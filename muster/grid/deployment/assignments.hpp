#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/deployment/grid_state_builder.hpp"
#include "muster/grid/deployment/node_sessions.hpp"
#include "muster/grid/deployment/server_changes.hpp"
#include "muster/grid/deployment/update_style.hpp"

namespace muster::grid::deployment {

/// A range of consecutive catalog changes. The default range is empty.
struct serial_range {
  std::uint64_t first{std::numeric_limits<std::uint64_t>::max()};
  std::uint64_t last{0};

  [[nodiscard]] bool contains(std::uint64_t serial) const noexcept { return first <= serial && serial <= last; }
  void extend(const serial_range& other) noexcept {
    *this = {std::min(first, other.first), std::max(last, other.last)};
  }
};

/// A node's confirmation that it has applied the catalog changes in the range `changes` to its servers.
struct confirmation {
  serial_range changes{};
  std::vector<std::string> failures{};
};

/// Sends each subscribed node its servers: first all of them, and later those whose `server_plan` (how the node runs
/// the server) changes. Each such message is an *assignment*.
///
/// A server that moves is withheld from its new node while it still runs on its old one
/// (`grid_state::leaving_servers`).
///
/// A node restarts a server whose properties change, unless the change is *live*. Only the master that has made a
/// change knows that it is live, and remembers that for disconnected nodes.
///
/// A *removal* tells a node to delete the data of a removed server or service. A failed update must delete nothing, so
/// a removal is *held* until `release_removals` sends it or `cancel_removals` discards it. A released removal is kept
/// until its node confirms it, so a disconnected node gets it on its return. A restart of the master loses removals.
class assignments {
 public:
  assignments(shared_state& shared, node_sessions& sessions, const grid_state_builder& grid)
      : shared_{shared}, sessions_{sessions}, grid_{grid} {}

  void subscribe(const std::string& node);
  void unsubscribe(const std::string& node);

  /// Records which servers and services these changes remove, so that their data can be deleted later. Call it only for
  /// changes that this master has committed itself, and before `handle_changes`.
  void record_removals(const by_name<std::vector<server_change>>& changes);
  /// Lets the nodes delete the data of the servers and services that the change `serial` removed. Tells the subscribed
  /// nodes at once, and returns their names.
  name_set release_removals(std::uint64_t serial);
  /// Cancels the data deletions that are still held for the change with this serial, and returns whether there were
  /// any. Tells the nodes a second time to drop the removed servers, which makes each node log a warning that it keeps
  /// their data.
  bool cancel_removals(std::uint64_t serial);
  /// Forgets the removals and updates that nodes have yet to receive. Call it when this replica is no longer the master
  /// that made those changes.
  void forget_own_changes() noexcept {
    removals_.clear();
    missed_.clear();
    missed_reviews_.clear();
  }
  /// Sends the changed servers to the node, if it is subscribed. Returns whether the changes may affect the node, which
  /// is always true for a node that is not subscribed.
  [[nodiscard]] bool handle_changes(const std::string& node, const std::vector<server_change>& changes,
                                    const update_style& style);
  /// A node may keep servers that a former master deployed (`missing_changes::kept_servers`). If such a server's
  /// application has changed since `before`, tells the node to update or drop the server. Returns the nodes told.
  name_set settle_kept_servers(const catalog::state& before);
  /// Call it when a client allocates or releases the server. Resends the server's plan if `activation="session"`.
  void handle_owner_changed(const std::string& server);
  /// Handles a node's confirmation of an assignment. Returns nullopt if no assignment was waiting for it.
  [[nodiscard]] std::optional<confirmation> handle_applied(const std::string& node,
                                                           const node::protocol::applied& applied);
  /// Sends each moved server to its new node, once the server has stopped on its former node.
  void send_withheld();

  [[nodiscard]] bool is_subscribed(const std::string& node) const { return subscribers_.contains(node); }
  /// True until the node has confirmed that it has applied the change with this serial.
  [[nodiscard]] bool is_pending(const std::string& node, std::uint64_t serial) const;
  /// True until the node has confirmed deleting the data of what the change `serial` removed.
  [[nodiscard]] bool has_removals(const std::string& node, std::uint64_t serial) const;
  /// True until all nodes have confirmed deleting the data of what the change `serial` removed.
  [[nodiscard]] bool has_removals(std::uint64_t serial) const;

 private:
  /// For each server with a changed plan, whether all these changes were *live*, that is, meant to apply without a
  /// restart.
  using live_flags = by_name<bool>;

  struct draft {
    node::protocol::assignment message{};
    /// What `handle_applied` returns when the node confirms the message. It has the errors of the servers for which no
    /// plan could be made.
    confirmation expected{};
    live_flags is_live{};
    std::vector<std::string> reviewed{};
  };

  struct unconfirmed_assignment {
    std::uint64_t number{0};
    confirmation expected;
    live_flags is_live;
  };

  struct pending_removal {
    node::protocol::removal content;
    std::uint64_t serial{0};  ///< the serial of the change that removed the server or service
    bool is_held{true};
    std::uint64_t assignment_number{0};  ///< the number of the message that carried this removal; 0 until it is sent
  };

  [[nodiscard]] bool must_withhold(const catalog::descriptor::server_entry& server) const;
  /// Adds the server to the message being built. Skips a moved server that must first stop on its old node (see
  /// `must_withhold`). Also skips a server whose plan is the same as for `old_entry`, unless `style` asks the node to
  /// check unchanged servers too.
  void add_server(draft& update, const catalog::descriptor::server_entry& server,
                  const catalog::descriptor::server_entry* old_entry = nullptr, const update_style& style = {});
  void send(const std::string& node, draft update);
  void remember_missed(const std::string& node, const live_flags& is_live);
  /// Adds the data deletions that the node may now perform to the message. If the message drops servers (takes them off
  /// the node), also sends a `removal_notice` that lists the servers whose deletion is still undecided. Without the
  /// notice, the node would warn that it keeps their data.
  void add_removals(const std::string& node, node::protocol::assignment& message);

  shared_state& shared_;
  node_sessions& sessions_;
  const grid_state_builder& grid_;
  by_name<std::deque<unconfirmed_assignment>> subscribers_;
  /// The moved servers that are not sent to their new node yet, because they still run on their old one. Maps the new
  /// node, and then the server, to the changes that wait for that server. No inner map is empty.
  by_name<by_name<serial_range>> withheld_;
  by_name<live_flags> missed_;        ///< by node: the changes that it may have missed while it was not subscribed
  by_name<name_set> missed_reviews_;  ///< for each node, the servers that it must check again when it subscribes
  by_name<std::vector<pending_removal>> removals_;  ///< the data deletions that each node has yet to confirm
  /// By node: the servers that were added while the node was not subscribed. Removing such a server deletes no data:
  /// this registry never sent it to the node, so any data under its id belongs to another registry.
  by_name<name_set> never_sent_;
  std::uint64_t last_number_{0};
};

}  // namespace muster::grid::deployment
