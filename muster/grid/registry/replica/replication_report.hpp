#pragma once

#include "muster/grid/registry/replica/replica_directory.hpp"
#include "muster/grid/registry/replica/replication_driver.hpp"

/// Connects the replication core, to which a report is only bytes, with the content of the replicas' reports.
namespace muster::grid::registry {

/// Gives the core the functions with which it reads a few facts from encoded reports.
void add_report_readers(replication::options& options);

/// Adds the settings by which the other replicas judge whether this one could stand in for them.
[[nodiscard]] replica_report with_settings(replica_report report, const daemon::registry_settings& settings);

/// Sets the fields of this replica's report that come from the core: its slaves, its conflicts and its diverged
/// changes.
void describe_replication(replica_report& report, const replication_driver& driver, const replica_directory& replicas,
                          instant now);

}  // namespace muster::grid::registry
