#pragma once

#include <filesystem>
#include <string>
#include <utility>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "muster/grid/services/agents/local_services.hpp"

namespace muster::grid::agent {

/// Stores an agent's registrations on disk, in LMDB. Only one thread may use it at a time, and the caller must have
/// locked the directory.
///
/// The key `boot` holds the kernel's boot id at the last write. Every other key is `c` followed by an instance's id,
/// and holds that instance in the format of the registry's database rows. Each value ends with its checksum. Release
/// 0.3.0 wrote no checksums, and used `i` instead of `c`. The modification time of the file `alive` shows how long
/// the agent was down. That file is empty, or holds `stored_ttls`.
class service_store {
 public:
  /// Creates the directory and the file if they are missing. If the file is corrupt, it keeps a copy, continues with
  /// the intact registrations, and logs an error.
  [[nodiscard]] static result<service_store> open(const std::filesystem::path& directory, event_log& log);

  /// Loads the registrations, and resets the check results that became stale while the agent was down. Fails with
  /// `corrupt` or `incompatible` if any record is unreadable.
  [[nodiscard]] result<services::agents::stored_services> load();
  /// Writes the changes atomically and durably. Fails with `storage_full` or `io_error`.
  [[nodiscard]] result<void> store(const std::vector<services::agents::stored_change>& changes);
  /// Records that the agent is running, by rewriting the file `alive`. Call it every second. The file is not synced,
  /// because all check results are discarded after a reboot anyway.
  void mark_alive(const services::agents::stored_ttls& ttls) const;

 private:
  [[nodiscard]] result<services::agents::stored_services> read();
  void reset_stale_results(std::vector<catalog::registration>& records);

  service_store(std::filesystem::path directory, replication::lmdb::environment database, std::string boot_id)
      : directory_{std::move(directory)}, database_{std::move(database)}, boot_id_{std::move(boot_id)} {}

  std::filesystem::path directory_;
  replication::lmdb::environment database_;
  std::string boot_id_;
};

}  // namespace muster::grid::agent
