#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/lineage/comparison.hpp"
#include "muster/grid/node/protocol/known_grid.hpp"
#include "muster/grid/node/state_file_writer.hpp"

namespace muster::grid::node {

/// How far the node trusts an assignment from its *source*, the replica that assigns its servers.
struct authority {
  /// The replica that assigns the servers is stale, but may still catch up. Until then, none of its changes are new to
  /// the node.
  bool is_stale{false};
  /// The replica that assigns the servers lacks the changes after this serial, and no operator has discarded them.
  std::uint64_t known_up_to{std::numeric_limits<std::uint64_t>::max()};
  std::uint64_t seen_up_to{0};  ///< the last serial that the node had seen before this assignment
  /// An operator has discarded the changes that the assigning replica lacks. So its plans also replace the newer ones
  /// that the node has kept (`server_history::kept`).
  bool overrules{false};
  /// The assigning replica's database was restored from a backup, so its plans may be older than the node's.
  bool is_restored{false};
};

/// Remembers on disk to which grid this machine belongs: the database's id, its replicas, and the history that the
/// machine has seen. Compares replicas with that history, so that the node can tell which ones are stale.
class own_grid {
 public:
  explicit own_grid(context& shared);

  /// The id of the grid's database. Nullopt until the node has connected to its first replica.
  [[nodiscard]] std::optional<uuid> database() const;
  /// Joins the grid of `new_database`. Forgets the former grid, and the servers that it deployed.
  void join(const uuid& new_database);
  /// Joins the grid of `new_database`, but keeps the former grid's servers. Each counts as *inherited* until a replica
  /// of the new grid mentions it in an `assignment`.
  void join_with_servers(const uuid& new_database);
  /// Joins the grid of the replica `name`, while the node has no grid. An agent whose --join has changed keeps its
  /// servers if its former grid had a replica of that name.
  void join_first(const std::string& name, const uuid& new_database);
  [[nodiscard]] bool is_inherited(const std::string& server) const;
  /// Replaces the known replicas with the master's list, so that replicas that an operator has removed disappear. The
  /// list also omits replicas that this master has never met, so an unlisted replica is dropped only if the master
  /// listed it earlier in this `term`.
  void set_replicas(std::vector<protocol::member> all, std::uint64_t term);
  void add_replicas(const std::vector<protocol::replica_address>& active);
  /// The known replicas. Call it only after the machine has joined a grid.
  [[nodiscard]] const std::vector<protocol::member>& replicas() const { return current_->replicas; }
  [[nodiscard]] std::size_t replica_count() const noexcept { return current_ ? current_->replicas.size() : 0; }

  /// The terms and the last serial of the database, as far as the node has seen them. Empty until `set_history`.
  [[nodiscard]] const protocol::known_history& history() const;
  /// Records the terms and the last serial of `source`, the replica that assigns the node's servers. To avoid a write
  /// at each ping in a busy grid, a new serial triggers a write only if `concerns_servers` is set.
  void set_history(const protocol::replica_status& source, bool concerns_servers);
  /// Compares the replica's history with the node's. If either has no terms, the replica counts as up to date.
  [[nodiscard]] lineage::comparison compare_with(const protocol::replica_status& replica) const;

  [[nodiscard]] bool is_known_to(const authority& source, const std::string& server) const;
  /// Whether the server is missing from the recorded list of this node's servers. False if no list is recorded.
  [[nodiscard]] bool has_dropped(const std::string& server) const;
  /// Records at which serial each server of the assignment last changed. `unchanged` are the servers whose plans the
  /// node already had. `kept` maps the servers for which the node keeps its own plan to their applications.
  void note_servers(const protocol::assignment& message, const std::set<std::string>& unchanged,
                    const std::map<std::string, std::string>& kept);
  /// Records a hash of each plan, and the names under which clients find its server. Call it after `note_servers`, with
  /// the assignment's `server_notice::objects`.
  void note_plans(const std::vector<catalog::descriptor::server_plan>& plans,
                  const std::vector<catalog::encoded_proxy>& objects);
  /// Whether this is the plan that `note_plans` last recorded for its server.
  [[nodiscard]] bool is_last_plan(const catalog::descriptor::server_plan& plan) const;
  /// The ids of the servers that a replica last assigned, and of those for which the node keeps its own newer plan.
  [[nodiscard]] std::set<std::string> noted_servers() const;
  [[nodiscard]] bool keeps_servers() const { return current_ && current_->servers && !current_->servers->kept.empty(); }
  /// Builds the message that tells a replica which changes it lacks. `found` is the result of `compare_with`.
  [[nodiscard]] protocol::missing_changes missing_changes(const lineage::comparison& found, bool is_stale) const;

  /// The names of the grid's known replicas, except the replica `name` and those that its `status` lists as active.
  [[nodiscard]] std::vector<std::string> replicas_apart_from(const std::string& name,
                                                             const protocol::replica_status& status) const;

  /// Handles the status of a replica of another grid. If an active replica in that status has taken the place of one of
  /// this grid's replicas, records the latter as replaced.
  void note_foreign_replica(const protocol::replica_status& status);
  /// Records that the node's configuration leads to the replica `name` of `other_database`. It has replaced the grid's
  /// replica of that name, even if it runs on another host, because a rebuilt machine often gets a new address.
  void note_configured_foreign_replica(const std::string& name, const uuid& other_database);
  /// The names of the grid's replicas that have not been replaced by a replica of `other_database`.
  [[nodiscard]] std::vector<std::string> replicas_not_replaced(const uuid& other_database) const;

  /// Starts writing the node's record of its grid to disk, if it has changed. Call it after each batch of inputs.
  void store();
  /// Handles the result of `store`. Returns false if `done` is for another action.
  bool handle(const action_done& done) { return file_.handle(done); }
  [[nodiscard]] instant next_deadline() const noexcept { return file_.next_deadline(); }

 private:
  context& shared_;
  std::optional<protocol::known_grid> current_;
  /// Maps a replica's name to the foreign database that now answers at that replica's address.
  std::map<std::string, uuid> replaced_;
  state_file_writer file_;
  std::uint64_t stored_serial_{0};
};

}  // namespace muster::grid::node
