#pragma once

#include <filesystem>
#include <string>

#include "muster/base/bytes.hpp"
#include "muster/grid/node/processes/directory.hpp"
#include "muster/grid/node/processes/state_file.hpp"

namespace muster::grid::node::processes {

/// A node daemon's data directory (IceGrid.Node.Data), open and locked. The daemon keeps its own state in the
/// subdirectory `muster/`, where servers that run under other accounts cannot change it.
struct node_directory {
  /// If `servers/` is on another file system than `muster/`, its subdirectory of this name has `trash/` and `removed/`,
  /// because a directory can be moved only within one file system. No server may have this id.
  static constexpr const char* reserved_id = ".muster";

  std::filesystem::path path;  ///< the absolute path of the data directory
  os::file_descriptor lock;    ///< `muster/lock`, held with flock(2); it contains the holder's pid
  directory servers;           ///< `servers/`: a subdirectory for each server
  directory disabled;          ///< `muster/disabled/`: an empty file for each disabled server
  directory processes;         ///< `muster/processes/`: a record for each running server
  directory trash;             ///< `muster/trash/`: files that are being deleted
  directory removed;           ///< `muster/removed/`: data of removed servers, until it expires (removed_data.hpp)
  directory adoption;          ///< `muster/adoption/`: a `grid::node::adoption_record` for each running server
  directory starts;            ///< `muster/starts/`: the ports and the output offset of each server's last start
  directory state;             ///< `muster/`; it has the empty file `drained` while the node is drained
  bool was_drained;            ///< whether the node was drained when `open` was called

  /// Opens and locks the directory. Fails with `locked` if another node uses it.
  [[nodiscard]] static result<node_directory> open(const std::filesystem::path& location);

  /// Stores whether the server is enabled. Returns after the change is synced to disk.
  [[nodiscard]] result<void> store_enabled(const std::string& server, bool is_enabled) const;
  /// Tests the disk by writing one byte to an unnamed file. A disk failure gives `storage_full` or `io_error`.
  [[nodiscard]] result<void> check_writing() const;
  [[nodiscard]] result<void> store_drained(bool is_drained) const;
  /// Writes an encoded `known_grid` to the file `muster/grid`.
  [[nodiscard]] result<void> store_grid(const bytes& content) const;
  /// Reads the file `muster/grid`. Fails with `not_found` if the node belongs to no grid.
  [[nodiscard]] result<bytes> read_grid() const;
  /// Writes encoded `stored_plans` to the file `muster/plans`. If the write fails, deletes the old file.
  [[nodiscard]] result<void> store_plans(const bytes& content) const;
  [[nodiscard]] result<bytes> read_plans() const;
  /// The file of revoked certificates. `forget_grid` keeps it, because a stolen certificate must stay revoked.
  [[nodiscard]] state_file revocations_file() const { return {state.path_of("revocations")}; }
  /// Deletes the grid file and the plans. Also deletes the agent's list of server agents, through which it would find
  /// the old grid again.
  [[nodiscard]] result<void> forget_grid() const;
  /// Stores the server's adoption record. If the write fails, deletes the old record.
  void store_adoption(const std::string& server, const bytes& content) const;
  /// Returns the server's adoption record, or no bytes if it has none.
  [[nodiscard]] result<bytes> read_adoption(const std::string& server) const;

 private:
  [[nodiscard]] result<void> store_marker(const directory& parent, const std::string& name, bool is_wanted) const;
};

}  // namespace muster::grid::node::processes
