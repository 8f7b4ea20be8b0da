#include "muster/grid/node/processes/listening_process.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <map>
#include <sstream>
#include <utility>

#include "muster/grid/node/processes/directory.hpp"
#include "muster/grid/node/processes/file_user_guard.hpp"
#include "muster/grid/node/processes/process_list.hpp"
#include "muster/grid/node/processes/process_mark.hpp"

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

/// The table has the address as words of four bytes in this machine's order.
std::string table_text_of(std::span<const std::uint8_t> address, std::uint16_t port) {
  std::string out;
  for (; !address.empty(); address = address.subspan(4)) {
    std::uint32_t word = 0;
    std::memcpy(&word, address.data(), sizeof word);
    out += fmt::format("{:08X}", word);
  }
  return fmt::format("{}:{:04X}", out, port);
}

/// As a key of `socket_owners`. Empty if the socket has closed.
std::string calling_socket_of(const local_connection& connection) {
  const auto called_port = fmt::format(":{:04X}", connection.called_port);
  const std::span<const std::uint8_t> address{connection.address};
  const bool is_version_4 = address[10] == 0xff;
  for (const auto& [path, wanted] :
       {std::pair{"/proc/net/tcp", is_version_4 ? table_text_of(address.last(4), connection.port) : ""},
        std::pair{"/proc/net/tcp6", table_text_of(address, connection.port)}}) {
    std::ifstream table{path};
    for (std::string line; !wanted.empty() && std::getline(table, line);) {
      if (line.find(wanted) == line.npos) continue;
      std::istringstream fields{line};
      std::string skipped, local_address, remote_address, state, inode;
      fields >> skipped >> local_address >> remote_address >> state;
      for (int number = 5; number <= 10; ++number) fields >> inode;
      if (local_address == wanted && remote_address.ends_with(called_port) && state == "01") {
        return "socket:[" + inode + "]";
      }
    }
  }
  return {};
}

std::optional<uid_t> user_of(pid_t pid) {
  const auto status = read_proc_file(pid, "status");
  constexpr std::string_view label = "\nUid:";
  const auto start = status.find(label);
  if (start == status.npos) return std::nullopt;
  return static_cast<uid_t>(std::strtoul(&status[start + label.size()], nullptr, 10));
}

std::vector<pid_t> relatives_of(pid_t server) {
  const auto mark = mark_of(server);
  const auto user = user_of(server);
  std::set<pid_t> found{server};
  const auto processes = list_processes();
  for (std::size_t known = 0; std::exchange(known, found.size()) != found.size();) {
    for (const auto& one : processes) {
      // Any user can set a mark, and then start a program that becomes root.
      const bool is_marked = mark != 0 && one.mark == mark && user.value_or(0) != 0 && user_of(one.pid) == user;
      if (is_marked || found.contains(one.parent)) found.insert(one.pid);
    }
  }
  return {found.begin(), found.end()};
}

}  // namespace

bool belongs_to_server(const local_connection& connection, pid_t server) {
  // The kernel may skip a row of its table if another one goes while it is being read.
  auto socket = calling_socket_of(connection);
  for (int retries = 2; socket.empty() && retries > 0; --retries) socket = calling_socket_of(connection);
  return sockets_of(std::array{server}).contains(socket) || sockets_of(relatives_of(server)).contains(socket);
}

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
