#pragma once

#include <functional>
#include <vector>

#include <IceGrid/Descriptor.h>

#include "muster/base/result.hpp"

/// Merges an update into an application's descriptor, for `apply_update` and `replay_update` (update.hpp). Those two
/// compute the ids of servers and replica groups differently, so each merges the servers and groups itself.
namespace muster::grid::catalog::descriptor {

/// Updates the servers of `node`, which is a node of the new application `after`. At the time of the call, the node's
/// other fields and the application's variables and templates are already updated.
using server_merge = std::function<void(const IceGrid::ApplicationDescriptor& after, IceGrid::NodeDescriptor& node,
                                        const IceGrid::NodeUpdateDescriptor& update)>;

/// Applies an update, but leaves the replica groups unchanged. Calls `merge_servers` for each node in the update.
[[nodiscard]] result<IceGrid::ApplicationDescriptor> merge_update(const IceGrid::ApplicationDescriptor& before,
                                                                  const IceGrid::ApplicationUpdateDescriptor& update,
                                                                  const server_merge& merge_servers);

/// Removes the elements that match `should_remove`, and puts `additions` first.
template <typename Sequence, typename Predicate>
void merge_sequence(Sequence& sequence, const Sequence& additions, const Predicate& should_remove) {
  std::erase_if(sequence, should_remove);
  sequence.insert(sequence.begin(), additions.begin(), additions.end());
}

}  // namespace muster::grid::catalog::descriptor
