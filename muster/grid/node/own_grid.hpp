#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/lineage/comparison.hpp"
#include "muster/grid/node/file_keeper.hpp"
#include "muster/grid/node/protocol/known_grid.hpp"

namespace muster::grid_node {

/// How far the word of a source counts.
struct authority {
  bool is_outdated{false};  ///< it lacks changes and may yet get them, so it has no news for the node
  /// It lacks the later changes, and no operator has given them up.
  std::uint64_t known_up_to{std::numeric_limits<std::uint64_t>::max()};
  std::uint64_t seen_up_to{0};  ///< how far the node had come before it chose this source
  bool overrules{false};        ///< an operator has given up whatever it lacks, so also `server_history::kept`
  bool is_restored{false};      ///< its database comes from a backup, so its plans may be older than the node's
};

/// The grid to which a machine belongs: a database, the replicas that have it, and what the machine has seen of its
/// history. This class keeps that stored, and says whom to believe.
class own_grid {
 public:
  explicit own_grid(context& shared);

  /// Nothing until the node has met its first replica.
  [[nodiscard]] std::optional<uuid> database() const;
  /// Forgets the former grid, and the servers that it has deployed.
  void join(const uuid& new_database);
  /// Like `join`, but the node keeps the former grid's servers. They are *inherited* until a source names them.
  void join_with_servers(const uuid& new_database);
  [[nodiscard]] bool is_inherited(const std::string& server) const;
  /// The master's list replaces the node's, so that a replica which was forgotten no longer counts. But a master
  /// may never have met a replica, so it can drop only one that it has listed in its own `term`.
  void set_replicas(std::vector<node_protocol::member> all, std::uint64_t term);
  void add_replicas(const std::vector<node_protocol::replica_address>& active);
  /// The machine must have a grid.
  [[nodiscard]] const std::vector<node_protocol::member>& replicas() const { return current_->replicas; }
  [[nodiscard]] std::size_t replica_count() const noexcept { return current_ ? current_->replicas.size() : 0; }

  /// Empty until a source has shown one.
  [[nodiscard]] const node_protocol::known_history& history() const;
  /// The source has shown its history. A busy grid must not cost a write at each ping, so the serial is stored only if
  /// it `concerns_servers` of this node.
  void set_history(const node_protocol::replica_status& source, bool concerns_servers);
  /// Without the terms of both, the replica counts as up to date.
  [[nodiscard]] replication::comparison compare_with(const node_protocol::replica_status& replica) const;

  [[nodiscard]] bool is_known_to(const authority& source, const std::string& server) const;
  /// Whether the last assignment is known not to have this server.
  [[nodiscard]] bool has_dropped(const std::string& server) const;
  /// The node carries out this assignment. It has had the plans of `unchanged` before, and keeps those of `kept`,
  /// which has their applications.
  void note_servers(const node_protocol::assignment& message, const std::set<std::string>& unchanged,
                    const std::map<std::string, std::string>& kept);
  /// Call it after `note_servers`, with the `server_notice::objects` of the assignment.
  void note_plans(const std::vector<descriptor::server_plan>& plans,
                  const std::vector<catalog::encoded_proxy>& objects);
  /// Whether `note_plans` has last seen this very plan of its server.
  [[nodiscard]] bool is_last_plan(const descriptor::server_plan& plan) const;
  /// The ids of the servers in the last assignment, and of those that the node keeps.
  [[nodiscard]] std::set<std::string> noted_servers() const;
  [[nodiscard]] bool keeps_servers() const { return current_ && current_->servers && !current_->servers->kept.empty(); }
  /// What to tell a replica of which `found` is the comparison.
  [[nodiscard]] node_protocol::missing_changes missing_changes(const replication::comparison& found,
                                                               bool is_outdated) const;

  /// The names of the grid's replicas other than `name` and the active ones in its `status`.
  [[nodiscard]] std::vector<std::string> replicas_apart_from(const std::string& name,
                                                             const node_protocol::replica_status& status) const;

  /// A replica of another database has answered. It also speaks for the active replicas that it lists.
  void note_stranger(const node_protocol::replica_status& status);
  /// The names of the grid's replicas that have not answered with `other_database`. `stranger` has that database, and
  /// the node's configuration leads to it.
  [[nodiscard]] std::vector<std::string> replicas_not_replaced(const std::string& stranger,
                                                               const uuid& other_database) const;

  /// Asks the host to store the grid if it has changed. Call it after each batch of inputs.
  void store();
  /// Returns false if the action was not that of `store`.
  bool handle(const action_done& done) { return file_.handle(done); }
  [[nodiscard]] instant next_deadline() const noexcept { return file_.next_deadline(); }

 private:
  context& shared_;
  std::optional<node_protocol::known_grid> current_;
  std::map<std::string, uuid> replaced_;  ///< by name: the other database that has answered in a replica's place
  file_keeper file_;
  std::uint64_t stored_serial_{0};
};

}  // namespace muster::grid_node
