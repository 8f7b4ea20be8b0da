#pragma once

#include <string>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/slice_types.hpp"

namespace muster::grid::catalog::descriptor {

/// Applies `update` to `before`, as `Admin::updateApplication` defines it:
/// - The entries in `removeNodes`, `removeServers` and so on are removed. It is no error if they do not exist.
/// - A new entry replaces an old one with the same name. In a list, the new entries come before the old ones.
/// - A node that is both removed and updated remains.
/// - A server or an instance of a template is identified by its id, with the variables expanded. The ids in `before`
///   are expanded with the old variables, and the ids in `update` with the new ones.
///
/// The result is not validated. It is a shallow copy: its `shared_ptr`s are copied from `before` and `update`.
/// Fails with `invalid_argument` if the update removes entries from an unknown node, lists a node twice, or changes the
/// id of a server that remains on an updated node (through a variable, for example).
[[nodiscard]] result<IceGrid::ApplicationDescriptor> apply_update(const IceGrid::ApplicationDescriptor& before,
                                                                  const IceGrid::ApplicationUpdateDescriptor& update);

/// Applies an update that a master of an earlier Muster version has written to the replication log, by exactly the
/// rules of that version. The current version does not log updates: it logs the whole updated descriptor
/// (docs/internals/adr/0010-only-the-master-validates.md).
[[nodiscard]] result<IceGrid::ApplicationDescriptor> replay_update(const IceGrid::ApplicationDescriptor& before,
                                                                   const IceGrid::ApplicationUpdateDescriptor& update);

/// Builds the update for `Admin::instantiateServer`. It adds `instance` to `node`, and creates the node if necessary.
/// Fails with `invalid_argument` if the node already has a server with the instance's id.
[[nodiscard]] result<IceGrid::ApplicationUpdateDescriptor> make_instance_update(
    const IceGrid::ApplicationDescriptor& application, const std::string& node,
    const IceGrid::ServerInstanceDescriptor& instance);

}  // namespace muster::grid::catalog::descriptor
