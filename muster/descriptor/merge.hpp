#pragma once

#include <functional>
#include <vector>

#include <IceGrid/Descriptor.h>

#include "muster/base/result.hpp"

/// The steps that `apply_update` and `replay_update` share. The two differ in how they compute the ids of servers and
/// groups.
namespace muster::descriptor {

/// Updates the servers of `node`. The node's other fields, and the variables and templates of `after`, are already
/// updated.
using server_merge = std::function<void(const IceGrid::ApplicationDescriptor& after, IceGrid::NodeDescriptor& node,
                                        const IceGrid::NodeUpdateDescriptor& update)>;

/// Applies an update, except for its replica groups.
[[nodiscard]] result<IceGrid::ApplicationDescriptor> merge_update(const IceGrid::ApplicationDescriptor& before,
                                                                  const IceGrid::ApplicationUpdateDescriptor& update,
                                                                  const server_merge& merge_servers);

/// Removes the elements that match `should_remove`, and puts `additions` first.
template <typename Sequence, typename Predicate>
void merge_sequence(Sequence& sequence, const Sequence& additions, const Predicate& should_remove) {
  std::erase_if(sequence, should_remove);
  sequence.insert(sequence.begin(), additions.begin(), additions.end());
}

}  // namespace muster::descriptor
