#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/node/context.hpp"
#include "muster/grid/node/protocol/known_grid.hpp"

namespace muster::grid_node {

/// Whether the operator has pointed the node at another grid: no address of `configured` was configured before, or is
/// that of a replica of `grid`.
[[nodiscard]] bool names_another_grid(const std::vector<std::string>& configured,
                                      const node_protocol::known_grid& grid);

/// The grid to which a node belongs: a database, and the replicas that have it. This class keeps it stored.
class own_grid {
 public:
  explicit own_grid(context& shared);

  /// Nothing until the node has met its first replica.
  [[nodiscard]] std::optional<uuid> database() const;
  /// Forgets the former grid.
  void join(const uuid& new_database);
  /// The master's list replaces the node's, so that a replica which was forgotten no longer counts.
  void set_replicas(const std::vector<node_protocol::member>& all);
  void add_replicas(const std::vector<node_protocol::replica_address>& active);

  /// Empty until a source has shown one.
  [[nodiscard]] const node_protocol::known_history& history() const;
  /// The source has shown its history. A busy grid must not cost a write at each ping, so the serial is stored only if
  /// it `concerns_servers` of this node.
  void set_history(const node_protocol::replica_status& source, bool concerns_servers);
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
  bool handle(const action_done& done);

 private:
  context& shared_;
  std::optional<node_protocol::known_grid> current_;
  std::map<std::string, uuid> replaced_;  ///< by name: the other database that has answered in a replica's place
  bool is_stored_{true};
  std::uint64_t stored_serial_{0};
  std::optional<std::uint64_t> ticket_;  ///< of the write that is under way
  instant retry_at_{};
  std::string logged_failure_;
};

}  // namespace muster::grid_node
