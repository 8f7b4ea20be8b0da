#pragma once

#include <memory>
#include <set>
#include <string>

#include "muster/descriptor/scope.hpp"

namespace muster::descriptor {

/// A server after the first pass of expansion (see variables.hpp). Templates, references to property sets and the
/// application's variables are resolved.
struct expanded_server {
  std::shared_ptr<IceGrid::ServerDescriptor> server{};  ///< null if its id is empty or cannot be expanded
  bool is_from_template{false};
  std::set<const IceGrid::ServiceDescriptor*> services_from_templates{};
};

[[nodiscard]] expanded_server expand_server(const descriptor_scope& node,
                                            const std::shared_ptr<IceGrid::ServerDescriptor>& server);
[[nodiscard]] expanded_server expand_server(const descriptor_scope& node,
                                            const IceGrid::ServerInstanceDescriptor& instance);

/// Expands only the server's id, and resolves the `$$` escapes in it. Returns an empty string if the expansion fails.
[[nodiscard]] std::string server_id(const descriptor_scope& node,
                                    const std::shared_ptr<IceGrid::ServerDescriptor>& server);
[[nodiscard]] std::string server_id(const descriptor_scope& node, const IceGrid::ServerInstanceDescriptor& instance);

/// Expands the `distrib` element of an application or a server. Warns if it is set, because Muster distributes no
/// files.
IceGrid::DistributionDescriptor expand_distribution(const descriptor_scope& scope,
                                                    const IceGrid::DistributionDescriptor& distribution);

}  // namespace muster::descriptor
