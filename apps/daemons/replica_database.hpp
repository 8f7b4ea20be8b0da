#pragma once

#include <memory>

#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/registry/replica/backup.hpp"
#include "muster/grid/registry/state/state_store.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"

namespace muster::apps {

/// Opens the database of a starting replica. If the files are a copy, as made by cp, a master begins a new term. A
/// corrupt database is repaired if no needed data is lost, or else set aside if another replica may supply the data.
/// Otherwise the call fails, names the remedy and changes nothing. `directory` and `log` must outlive the store.
[[nodiscard]] result<std::unique_ptr<grid::replication::lmdb_store>> open_replica_database(
    const grid::replication::data_directory& directory, const grid::daemon::registry_settings& settings,
    event_log& log);

/// Writes a backup into a new subdirectory `before-rejoin-N`, and returns its path.
[[nodiscard]] result<std::string> save_beside_database(const grid::replication::data_directory& directory,
                                                       const grid::daemon::registry_settings& settings,
                                                       const grid::registry::backup& data);

/// Opens the list of known agents. It only serves to report missing agents, so the replica starts even if the file is
/// unreadable. The file is then not overwritten, because the next start may be able to read it.
[[nodiscard]] grid::registry::state_store open_known_agents_store(const grid::replication::data_directory& directory,
                                                                  event_log& log);

/// Opens the state file `name` in the replica's directory. Fails with the errors of
/// `grid::node::processes::state_file::load`.
[[nodiscard]] result<grid::registry::state_store> open_state_store(const grid::replication::data_directory& directory,
                                                                   const char* name, event_log& log);

}  // namespace muster::apps
