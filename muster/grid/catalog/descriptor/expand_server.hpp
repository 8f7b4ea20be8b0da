#pragma once

#include <memory>
#include <set>
#include <string>

#include "muster/grid/catalog/descriptor/scope.hpp"

namespace muster::grid::catalog::descriptor {

/// A server with its templates, property sets and variables expanded. Only `${node.*}` and
/// `${session.id}` are left for later (see variables.hpp).
struct expanded_server {
  std::shared_ptr<IceGrid::ServerDescriptor> server{};  ///< null if its id is empty or cannot be expanded
  bool is_from_template{false};
  std::set<const IceGrid::ServiceDescriptor*> services_from_templates{};
};

[[nodiscard]] expanded_server expand_server(const descriptor_scope& node_scope,
                                            const std::shared_ptr<IceGrid::ServerDescriptor>& server);
[[nodiscard]] expanded_server expand_server(const descriptor_scope& node_scope,
                                            const IceGrid::ServerInstanceDescriptor& instance);

/// Expands only the server's id, and resolves the `$$` escapes in it. Returns an empty string if the expansion fails.
[[nodiscard]] std::string server_id(const descriptor_scope& node_scope,
                                    const std::shared_ptr<IceGrid::ServerDescriptor>& server);
[[nodiscard]] std::string server_id(const descriptor_scope& node_scope,
                                    const IceGrid::ServerInstanceDescriptor& instance);

/// Expands the `distrib` element of an application or a server. Warns if the element names an IcePatch2 server, because
/// Muster distributes no files.
IceGrid::DistributionDescriptor expand_distribution(const descriptor_scope& scope,
                                                    const IceGrid::DistributionDescriptor& distribution);

}  // namespace muster::grid::catalog::descriptor
