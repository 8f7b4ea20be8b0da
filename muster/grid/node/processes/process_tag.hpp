#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>

#include "muster/grid/node/processes/directory.hpp"

/// A *tag* is a number that tells which server a process belongs to. It is kept as the soft limit RLIMIT_LOCKS, which
/// Linux does not enforce. So every descendant inherits it, even one that begins a new session, closes its files and
/// clears its environment. See docs/internals/adr/0018-a-tag-ties-processes-to-their-server.md.
namespace muster::grid::node::processes {

/// Computes the number that tags all processes of a server. `servers` is the node's directory of servers. The algorithm
/// must never change, because a restarted node has to get the same value. Returns 0 (no tag) if this process's hard
/// RLIMIT_LOCKS is not unlimited.
[[nodiscard]] std::uint64_t tag_for(const directory& servers, const std::string& server);

/// Returns the number that ties the process to its server, or 0 if it has none.
[[nodiscard]] std::uint64_t tag_of(pid_t pid);

}  // namespace muster::grid::node::processes
