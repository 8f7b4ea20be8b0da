#pragma once

#include <filesystem>

#include "muster/base/result.hpp"

namespace muster::os {

/// Prepares a tool to read a database that a replica in another container may be using.
///
/// LMDB knows its readers by process id, and each container counts these from 1. If this process's id is taken, the
/// call returns in a child with a free one, while this process waits and exits with the child's status. So there must
/// be no other thread, and no open database.
///
/// `permission_denied` if a replica runs and this process cannot register as a reader, as on a read-only mount.
[[nodiscard]] result<void> become_reader(const std::filesystem::path& directory);

}  // namespace muster::os
