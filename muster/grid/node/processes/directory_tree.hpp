#pragma once

#include <atomic>
#include <string>

#include "muster/grid/node/processes/directory.hpp"

namespace muster::grid::node::processes {

/// Deletes a file, or a directory with its content. Does not follow symbolic links or enter mounted file systems. It is
/// not an error if `name` does not exist. If one entry cannot be deleted, the function still deletes the others. It
/// stops with an error soon after `is_cancelled` is set.
[[nodiscard]] result<void> remove_tree(const directory& parent, const std::string& name,
                                       const std::atomic<bool>& is_cancelled);

/// Changes the owner of a directory and its content to `owner`, unless the directory already has this owner. Does not
/// follow symbolic links. `top` gets its new owner last, so that the next call does not skip a half-changed tree.
[[nodiscard]] result<void> chown_tree(const directory& top, const account& owner);

}  // namespace muster::grid::node::processes
