#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "muster/deployment/grid_state_builder.hpp"
#include "muster/deployment/node_sessions.hpp"
#include "muster/deployment/server_changes.hpp"

namespace muster::deployment {

/// A node has carried out its assignments up to a serial of the catalog.
struct confirmation {
  std::uint64_t serial{0};
  bool is_partial{false};  ///< some servers were withheld, so another assignment follows
  std::vector<std::string> failures{};
};

/// Sends each subscribed node its servers: first all of them, and later those whose `server_plan` (how the node runs
/// the server) changes. Each such message is an *assignment*.
///
/// A server that moves is withheld from its new node while it still runs on its old one
/// (`grid_state::leaving_servers`).
///
/// A *removal* tells a node to delete the data of a removed server or service. It is held back until `release_removals`
/// or `cancel_removals`, so that a failed update deletes nothing. Removals stay in memory until their node confirms
/// them, so a disconnected node gets them when it returns, unless the master has restarted.
class assignments {
 public:
  assignments(shared_state& shared, node_sessions& sessions, const grid_state_builder& grid)
      : shared_{shared}, sessions_{sessions}, grid_{grid} {}

  void subscribe(const std::string& node);
  void unsubscribe(const std::string& node);

  /// Records the removals among these changes. Call it only for changes that this master has committed itself, and
  /// before `handle_changes`.
  void record_removals(const by_name<std::vector<server_change>>& changes);
  /// Sends the removals that are held for the change with this serial. Returns the nodes that were sent any.
  name_set release_removals(std::uint64_t serial);
  /// Forgets the removals that are held for the change with this serial, and returns whether there were any. Sends
  /// their servers as `dropped` a second time, which makes the nodes warn that they keep the data.
  bool cancel_removals(std::uint64_t serial);
  void forget_removals() noexcept { removals_.clear(); }
  /// Assigns the changes to the node, if it is subscribed. Returns false if it is known to have nothing to do for them.
  [[nodiscard]] bool handle_changes(const std::string& node, const std::vector<server_change>& changes);
  /// Call it when a session allocates or releases the server. Sends the server again if it has `activation="session"`.
  void handle_owner_changed(const std::string& server);
  /// Returns nothing if the node was not expected to confirm this assignment.
  [[nodiscard]] std::optional<confirmation> handle_applied(const std::string& node,
                                                           const node_protocol::applied& applied);
  /// Sends the withheld servers that have stopped on their former nodes.
  void send_withheld();

  [[nodiscard]] bool is_subscribed(const std::string& node) const { return subscribers_.contains(node); }
  /// True until the node has confirmed the removals of the change with this serial.
  [[nodiscard]] bool has_removals(const std::string& node, std::uint64_t serial) const;
  /// True until all nodes have confirmed the removals of that change.
  [[nodiscard]] bool has_removals(std::uint64_t serial) const;

 private:
  struct draft {
    node_protocol::assignment message;
    std::vector<std::string> failures;
  };

  struct unconfirmed_assignment {
    std::uint64_t number{0};
    confirmation expected;
  };

  struct pending_removal {
    node_protocol::removal content;
    std::uint64_t serial{0};  ///< of the change that removed the server or service
    bool is_held{true};
    std::uint64_t assignment_number{0};  ///< 0 until it is sent
  };

  /// Adds the server to the draft, unless it is withheld or its plan equals that of `old_entry`.
  void add_server(draft& update, const descriptor::server_entry& server,
                  const descriptor::server_entry* old_entry = nullptr);
  void send(const std::string& node, draft update);
  /// Adds to the message the node's removals that are ready to be sent. Sends a `removal_notice` for the removals that
  /// are still held.
  void add_removals(const std::string& node, node_protocol::assignment& message);

  shared_state& shared_;
  node_sessions& sessions_;
  const grid_state_builder& grid_;
  by_name<std::deque<unconfirmed_assignment>> subscribers_;
  by_name<name_set> withheld_;                      ///< by node; no set is empty
  by_name<std::vector<pending_removal>> removals_;  ///< by node
  /// By node: the servers that were added while the node was not subscribed. The node never got them from this
  /// registry, so any data that it has under these ids comes from another registry, and must not be deleted.
  by_name<name_set> never_sent_;
  std::uint64_t last_number_{0};
};

}  // namespace muster::deployment
