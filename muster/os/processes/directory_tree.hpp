#pragma once

#include <atomic>
#include <string>

#include "muster/os/processes/directory.hpp"

namespace muster::os {

/// Deletes a file, or a directory with its content. Follows no link and enters no mounted file system. A missing name
/// is no error. After a failure it deletes the rest; once `is_cancelled` is set, it fails soon.
[[nodiscard]] result<void> remove_tree(const directory& parent, const std::string& name,
                                       const std::atomic<bool>& is_cancelled);

/// Gives a directory with its content to `owner`, unless the directory has this owner already. Follows no link. The
/// directory itself changes last, so the next call completes an interrupted one.
[[nodiscard]] result<void> hand_over_tree(const directory& top, const account& owner);

}  // namespace muster::os
