#pragma once

#include <filesystem>
#include <string>
#include <utility>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "muster/grid/services/agents/local_services.hpp"

namespace muster::agent_runtime {

/// An agent's registrations on its disk, in LMDB. One thread may use it at a time. The caller has locked the directory.
///
/// The key `boot` has the id of the boot in which the file was last written. Each other key is `c` and an instance's
/// id, and has that instance in the format of the database's rows. Each value ends with its checksum. Release 0.3.0
/// wrote no checksums, and `i` instead of `c`. The modification time of the empty file `alive` tells how long the agent
/// was down.
class service_store {
 public:
  /// Creates the directory and the file if they are missing. If the file is corrupt, it keeps a copy, continues with
  /// the intact registrations, and logs an error.
  [[nodiscard]] static result<service_store> open(const std::filesystem::path& directory, event_log& log);

  /// Loads the registrations, and resets the check results that became stale while the agent was down. Fails with
  /// `corrupt` or `incompatible` if any record is unreadable.
  [[nodiscard]] result<agents::stored_services> load();
  /// Atomic and durable. Fails with `storage_full` or `io_error`.
  [[nodiscard]] result<void> store(const std::vector<agents::stored_change>& changes);
  /// Call it every second while the agent runs. It need not be durable, because a reboot voids all results.
  void mark_alive() const;

 private:
  [[nodiscard]] result<agents::stored_services> read();
  void void_stale_results(std::vector<catalog::registration>& records);

  service_store(std::filesystem::path directory, os::lmdb::environment database, std::string boot_id)
      : directory_{std::move(directory)}, database_{std::move(database)}, boot_id_{std::move(boot_id)} {}

  std::filesystem::path directory_;
  os::lmdb::environment database_;
  std::string boot_id_;
};

}  // namespace muster::agent_runtime
