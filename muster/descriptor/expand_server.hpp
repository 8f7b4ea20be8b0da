#pragma once

#include <memory>
#include <set>
#include <string>

#include "muster/descriptor/scope.hpp"

namespace muster::descriptor {

/// A server after the first pass: without templates, references to property sets, and variables of the application.
struct expanded_server {
  std::shared_ptr<IceGrid::ServerDescriptor> server{};  ///< null if it has no valid id
  bool is_from_template{false};
  std::set<const IceGrid::ServiceDescriptor*> services_from_templates{};
};

[[nodiscard]] expanded_server expand_server(const descriptor_scope& node,
                                            const std::shared_ptr<IceGrid::ServerDescriptor>& server);
[[nodiscard]] expanded_server expand_server(const descriptor_scope& node,
                                            const IceGrid::ServerInstanceDescriptor& instance);

/// Only the id, without escapes; empty if it is invalid.
[[nodiscard]] std::string server_id(const descriptor_scope& node,
                                    const std::shared_ptr<IceGrid::ServerDescriptor>& server);
[[nodiscard]] std::string server_id(const descriptor_scope& node, const IceGrid::ServerInstanceDescriptor& instance);

/// The first pass over the distribution of an application or a server. Warns if there is one.
IceGrid::DistributionDescriptor expand_distribution(const descriptor_scope& scope,
                                                    const IceGrid::DistributionDescriptor& given);

}  // namespace muster::descriptor
