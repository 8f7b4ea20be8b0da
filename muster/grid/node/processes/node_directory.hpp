#pragma once

#include <filesystem>
#include <string>

#include "muster/base/bytes.hpp"
#include "muster/grid/node/processes/directory.hpp"
#include "muster/grid/node/processes/state_file.hpp"

namespace muster::os {

/// A node daemon's data directory (IceGrid.Node.Data), open and locked. The daemon keeps its own state in the
/// subdirectory `muster/`, where servers that run under other accounts cannot change it.
struct node_directory {
  std::filesystem::path path;  ///< absolute
  file_descriptor lock;        ///< `muster/lock`, held with flock(2); it contains the holder's pid
  directory servers;           ///< `servers/`
  directory disabled;          ///< `muster/disabled/`: an empty file for each disabled server
  directory processes;         ///< `muster/processes/`: a record for each running server
  directory trash;             ///< `muster/trash/`: data of removed servers, until it is deleted
  directory adoption;          ///< `muster/adoption/`: a `grid_node::adoption_record` for each running server
  directory starts;            ///< `muster/starts/`: see start_records.hpp
  directory state;             ///< `muster/`; it has the empty file `drained` while the node is drained
  bool was_drained;            ///< when `open` was called

  /// Fails with `locked` if another node uses the directory.
  [[nodiscard]] static result<node_directory> open(const std::filesystem::path& location);

  /// Stores whether the server is enabled. Returns after the change is synced to disk.
  [[nodiscard]] result<void> store_enabled(const std::string& server, bool is_enabled) const;
  /// Writes a byte that leaves no trace. Fails with `storage_full` or `io_error` if the disk is to blame.
  [[nodiscard]] result<void> check_writing() const;
  [[nodiscard]] result<void> store_drained(bool is_drained) const;
  /// The file `muster/grid` has an encoded `known_grid`.
  [[nodiscard]] result<void> store_grid(const bytes& content) const;
  /// Fails with `not_found` if the node belongs to no grid.
  [[nodiscard]] result<bytes> read_grid() const;
  /// The file `muster/plans` has encoded `stored_plans`. If they cannot be written, the old ones are deleted.
  [[nodiscard]] result<void> store_plans(const bytes& content) const;
  [[nodiscard]] result<bytes> read_plans() const;
  /// They outlast `forget_grid`, because a stolen certificate stays stolen.
  [[nodiscard]] state_file revocations_file() const { return {state.path_of("revocations")}; }
  /// Also deletes the plans, and the servers that an agent has noted, through which it would find that grid again.
  [[nodiscard]] result<void> forget_grid() const;
  /// If it cannot write the record, it deletes the old one.
  void store_adoption(const std::string& server, const bytes& content) const;
  /// Empty if there is none.
  [[nodiscard]] result<bytes> read_adoption(const std::string& server) const;

 private:
  [[nodiscard]] result<void> store_marker(const directory& parent, const std::string& name, bool is_wanted) const;
};

}  // namespace muster::os
