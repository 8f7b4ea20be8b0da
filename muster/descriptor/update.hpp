#pragma once

#include <string>

#include "muster/base/result.hpp"
#include "muster/descriptor/slice_types.hpp"

namespace muster::descriptor {

/// Applies `update` to `before`, as `Admin::updateApplication` defines it:
/// - The entries in the removal lists are removed. It is no error if they do not exist.
/// - New entries come first, and replace entries with the same name. The other old entries follow.
/// - A node that is both removed and updated remains.
/// - A server or an instance of a template is identified by its id, with the variables expanded. The ids in `before`
///   are expanded with the old variables, and the ids in `update` with the new ones.
///
/// The result is not validated, and shares the objects behind `shared_ptr`s with both arguments. Fails with
/// `invalid_argument` if entries are to be removed from a node that the application does not have, if a node is updated
/// twice, or if a server that remains on an updated node would get another id.
[[nodiscard]] result<IceGrid::ApplicationDescriptor> apply_update(const IceGrid::ApplicationDescriptor& before,
                                                                  const IceGrid::ApplicationUpdateDescriptor& update);

/// Applies an update that a master of an earlier Muster version has written to the replication log, by exactly the
/// rules of that version. This version's master logs the resulting descriptor instead
/// (docs/adr/0010-only-the-master-validates.md).
[[nodiscard]] result<IceGrid::ApplicationDescriptor> replay_update(const IceGrid::ApplicationDescriptor& before,
                                                                   const IceGrid::ApplicationUpdateDescriptor& update);

/// The update that `Admin::instantiateServer` makes; it adds the node if necessary. Fails with `invalid_argument` if
/// the node already has a server with the instance's id.
[[nodiscard]] result<IceGrid::ApplicationUpdateDescriptor> make_instance_update(
    const IceGrid::ApplicationDescriptor& application, const std::string& node,
    const IceGrid::ServerInstanceDescriptor& instance);

}  // namespace muster::descriptor
