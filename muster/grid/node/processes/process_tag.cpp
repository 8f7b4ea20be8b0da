#include "muster/grid/node/processes/process_tag.hpp"

#include <sys/resource.h>
#include <sys/stat.h>

#include "muster/grid/node/processes/proc_text.hpp"
#include "muster/grid/node/processes/process_list.hpp"

namespace muster::grid::node::processes {

std::uint64_t tag_for(const directory& servers, const std::string& server) {
  rlimit locks{};
  struct stat status{};
  if (::getrlimit(RLIMIT_LOCKS, &locks) != 0 || locks.rlim_max != RLIM_INFINITY) return 0;
  if (::fstat(servers.fd(), &status) != 0) return 0;
  // Hash the server's path with FNV-1a. Include the inode, to distinguish two containers that use the same path.
  std::uint64_t hash = 0xcbf29ce484222325U;
  for (const char byte : fmt::format("{} {} {}", status.st_dev, status.st_ino, servers.path_of(server))) {
    hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3U;
  }
  // Map the hash to a range far above any limit that an operator would set, but below RLIM_INFINITY.
  constexpr std::uint64_t quarter = RLIM_INFINITY / 4;
  return quarter + hash % quarter;
}

std::uint64_t tag_of(pid_t pid) {
  // Read /proc/<pid>/limits, because prlimit(2) would need privileges over the process.
  return parse_lock_limit(read_proc_file(pid, "limits"));
}

}  // namespace muster::grid::node::processes
