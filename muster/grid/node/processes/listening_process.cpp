#include "muster/grid/node/processes/listening_process.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>

#include "muster/grid/node/processes/directory.hpp"
#include "muster/grid/node/processes/file_user_guard.hpp"

namespace muster::os {
namespace {

/// The keys are the targets of the links in /proc/<pid>/fd, such as "socket:[4711]".
using socket_owners = std::map<std::string, pid_t>;

/// Returns false if the process's files are not readable.
bool add_sockets(const directory& process_dir, pid_t pid, socket_owners& owners) {
  const auto files = process_dir.open_child("fd");
  if (!files) return false;
  for (const std::string& name : files->names().value_or(std::vector<std::string>{})) {
    std::array<char, 64> target{};
    if (::readlinkat(files->fd(), name.c_str(), target.data(), target.size() - 1) < 0 && errno == EACCES) return false;
    if (std::string_view{target.data()}.starts_with("socket:")) owners.emplace(target.data(), pid);
  }
  return true;
}

socket_owners sockets_of(std::span<const pid_t> pids) {
  socket_owners owners;
  const auto proc = directory::open_or_make("/proc");
  if (!proc) return owners;
  for (const pid_t pid : pids) {
    const auto process_dir = proc->open_child(std::to_string(pid));
    if (!process_dir || add_sockets(*process_dir, pid, owners)) continue;
    // In a container, root usually lacks CAP_SYS_PTRACE. Then only a process's own user may read its links.
    struct stat status {};
    if (::geteuid() != 0 || ::fstat(process_dir->fd(), &status) != 0) continue;
    const file_user_guard as_owner{{/*name=*/"", status.st_uid, status.st_gid}};
    add_sockets(*process_dir, pid, owners);
  }
  return owners;
}

}  // namespace

std::optional<pid_t> find_listening_process(std::span<const pid_t> candidates, const std::set<std::uint16_t>& ports) {
  const auto owners = ports.empty() ? socket_owners{} : sockets_of(candidates);
  if (owners.empty()) return std::nullopt;
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    // The listening sockets come first. Small reads keep the kernel from walking its table of all connections.
    std::array<char, 256> buffer{};
    std::ifstream table;
    table.rdbuf()->pubsetbuf(buffer.data(), buffer.size());
    table.open(path);
    std::string line;
    std::getline(table, line);  // the heading
    while (std::getline(table, line)) {
      std::istringstream fields{line};
      std::string skipped, local_address, state, inode;
      fields >> skipped >> local_address >> skipped >> state;
      for (int number = 5; number <= 10; ++number) fields >> inode;
      if (state != "0A") break;
      const auto port = std::strtoul(&local_address[local_address.find(':') + 1], nullptr, 16);
      const auto owner = owners.find("socket:[" + inode + "]");
      if (owner != owners.end() && ports.contains(static_cast<std::uint16_t>(port))) return owner->second;
    }
  }
  return std::nullopt;
}

}  // namespace muster::os
