#pragma once

#include <filesystem>

#include "muster/base/result.hpp"

namespace muster::grid::replication {

/// Prepares this process to read an LMDB database that a registry replica in another container may be using.
///
/// LMDB identifies its readers by process id, and each container numbers its processes from 1. If another reader has
/// this process's id, the call forks and returns in a child with an unused id. The parent waits, and exits with the
/// child's status. Because of the fork, the caller must have no other thread and no open database.
///
/// Fails with `permission_denied` if a replica is running and this process may not write to LMDB's lock file.
[[nodiscard]] result<void> become_reader(const std::filesystem::path& directory);

}  // namespace muster::grid::replication
