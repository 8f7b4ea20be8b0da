#pragma once

#include <filesystem>

#include "muster/base/result.hpp"

namespace muster::os {

/// Prepares a tool to read a database that a replica in another container may be using.
///
/// LMDB identifies its readers by process id, and each container numbers its processes from 1. If another reader has
/// this process's id, the call forks and returns in a child with a free id. The parent waits, and exits with the
/// child's status. Therefore the caller must have no other thread and no open database.
///
/// `permission_denied` if a replica runs and this process cannot register as a reader, as on a read-only mount.
[[nodiscard]] result<void> become_reader(const std::filesystem::path& directory);

}  // namespace muster::os
