#pragma once

#include <optional>
#include <string>
#include <vector>
#include "muster/config/property_map.hpp"
#include "muster/grid/ice/admin/admin_client.hpp"

/// Finds the settings of IceGrid's registries that would break a migration (docs/guide/from-icegrid.md).
namespace muster::grid::ice {

/// Reads the properties of an IceGrid replica through its admin facet `Properties`. The facet exists unless an
/// `Ice.Admin.*` property turns it off.
[[nodiscard]] result<config::property_map> read_stock_properties(const admin_client& client,
                                                                 const std::string& replica);

/// The replica's name, which defaults to `Master`.
[[nodiscard]] std::string stock_replica_name(const config::property_map& properties);
/// The node in whose process this registry runs, if any.
[[nodiscard]] std::optional<std::string> collocated_node_of(const config::property_map& properties);
/// Returns the configuration lines that must still be added to IceGrid's master, so that discovery and Glacier2 find
/// Muster instead.
[[nodiscard]] std::vector<std::string> lines_to_retire(const config::property_map& properties);
/// Whether this icegridnode disables every server that fails, whatever its activation mode
/// (`IceGrid.Node.DisableOnFailure`). Returns false if the node's properties cannot be read.
[[nodiscard]] bool disables_on_failure(const admin_client& client, const std::string& node);

/// Returns one sentence for each setting that would break a migration, with the configuration line to change. `ports`
/// maps the master's adapters `Server`, `SessionManager` and `AdminSessionManager` to their current ports, where known.
[[nodiscard]] std::vector<std::string> find_blockers(const config::property_map& properties,
                                                     const config::property_map& ports);

}  // namespace muster::grid::ice
