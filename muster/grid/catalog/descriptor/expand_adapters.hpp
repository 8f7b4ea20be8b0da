#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "muster/grid/catalog/descriptor/communicators.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/descriptor/scope.hpp"

/// Substitutes the variables in adapters, replica groups and their objects. `${node.*}` and `${session.id}` are left
/// for later (see variables.hpp). If an adapter or replica group is returned with an empty id, it is invalid.
namespace muster::grid::catalog::descriptor {

/// Expands an adapter. `owner_scope` and `properties` are those of the adapter's server or service. The properties and
/// `ice_version` determine the default proxy options.
[[nodiscard]] IceGrid::AdapterDescriptor expand_adapter(const descriptor_scope& owner_scope,
                                                        const IceGrid::AdapterDescriptor& adapter,
                                                        const property_index& properties, std::int32_t ice_version);

[[nodiscard]] replica_group_entry expand_group(const descriptor_scope& application_scope,
                                               const IceGrid::ReplicaGroupDescriptor& group);

/// Converts objects whose variables are already substituted, and removes their `$$` escapes.
[[nodiscard]] std::vector<object_entry> entries_of(const IceGrid::ObjectDescriptorSeq& objects);

/// `category/name`, for messages.
[[nodiscard]] std::string identity_for_message(const Ice::Identity& id);

}  // namespace muster::grid::catalog::descriptor
