#pragma once

#include <atomic>
#include <string>

#include "muster/os/processes/directory.hpp"

namespace muster::os {

/// Deletes a file, or a directory with its content. It does not follow symbolic links or enter mounted file systems. A
/// missing name is not an error. If one entry cannot be deleted, it still deletes the others. It stops with an error
/// soon after `is_cancelled` is set.
[[nodiscard]] result<void> remove_tree(const directory& parent, const std::string& name,
                                       const std::atomic<bool>& is_cancelled);

/// Changes the owner of a directory and its content to `owner`, unless the directory already has this owner. It does
/// not follow symbolic links. The directory itself changes last, so the next call completes the work of an interrupted
/// call.
[[nodiscard]] result<void> chown_tree(const directory& top, const account& owner);

}  // namespace muster::os
