#include "muster/grid/node/processes/listening_process.hpp"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>

#include "muster/grid/node/processes/directory.hpp"
#include "muster/grid/node/processes/file_user_guard.hpp"
#include "muster/grid/node/processes/proc_text.hpp"
#include "muster/grid/node/processes/process_list.hpp"
#include "muster/grid/node/processes/process_tag.hpp"

namespace muster::grid::node::processes {
namespace {

std::vector<listed_socket> listeners_on(const std::set<std::uint16_t>& ports) {
  std::vector<listed_socket> out;
  for (const char* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    // Use a small buffer. The kernel lists the listening sockets first, so small reads save it from walking its table
    // of all connections.
    std::array<char, 256> buffer{};
    std::ifstream table;
    table.rdbuf()->pubsetbuf(buffer.data(), buffer.size());
    table.open(path);
    std::string line;
    std::getline(table, line);  // skip the header line
    while (std::getline(table, line)) {
      auto socket = parse_socket(line);
      if (socket.state != "0A") break;
      if (ports.contains(socket.port())) out.push_back(std::move(socket));
    }
  }
  return out;
}

std::optional<std::set<std::string>> read_sockets(const directory& process_dir) {
  const auto files = process_dir.open_child("fd");
  if (!files) return std::nullopt;
  std::set<std::string> out;
  for (const std::string& name : files->names().value_or(std::vector<std::string>{})) {
    std::array<char, 64> target{};
    if (::readlinkat(files->fd(), name.c_str(), target.data(), target.size() - 1) < 0 && errno == EACCES) {
      return std::nullopt;
    }
    if (std::string_view{target.data()}.starts_with("socket:")) out.emplace(target.data());
  }
  return out;
}

/// The names of a process's sockets. Nullopt if they cannot be read, for example because that process has a capability.
std::optional<std::set<std::string>> sockets_of(pid_t pid) {
  const auto process_dir =
      directory::open_or_make("/proc").and_then([&](const auto& proc) { return proc.open_child(std::to_string(pid)); });
  if (!process_dir) return std::nullopt;
  if (auto found = read_sockets(*process_dir)) return found;
  // Retry as the process's owner. In a container, root usually lacks CAP_SYS_PTRACE, and then only the owner may read
  // the links in /proc/<pid>/fd.
  struct stat status{};
  if (::geteuid() != 0 || ::fstat(process_dir->fd(), &status) != 0) return std::nullopt;
  const file_user_guard as_owner{{/*name=*/"", status.st_uid, status.st_gid}};
  return read_sockets(*process_dir);
}

/// Formats an address as /proc/net/tcp does: as 32-bit words in host byte order.
std::string table_text_of(std::span<const std::uint8_t> address, std::uint16_t port) {
  std::string out;
  for (; !address.empty(); address = address.subspan(4)) {
    std::uint32_t word = 0;
    std::memcpy(&word, address.data(), sizeof word);
    out += fmt::format("{:08X}", word);
  }
  return fmt::format("{}:{:04X}", out, port);
}

/// Finds the client's socket. Returns nullopt if it has closed.
std::optional<listed_socket> calling_socket_of(const local_connection& connection) {
  const auto called_port = fmt::format(":{:04X}", connection.called_port);
  const std::span<const std::uint8_t> address{connection.address};
  const bool is_version_4 = address[10] == 0xff;
  for (const auto& [path, wanted] :
       {std::pair{"/proc/net/tcp", is_version_4 ? table_text_of(address.last(4), connection.port) : ""},
        std::pair{"/proc/net/tcp6", table_text_of(address, connection.port)}}) {
    std::ifstream table{path};
    for (std::string line; !wanted.empty() && std::getline(table, line);) {
      if (!line.contains(wanted)) continue;
      auto socket = parse_socket(line);
      if (socket.local_address == wanted && socket.remote_address.ends_with(called_port) && socket.state == "01") {
        return socket;
      }
    }
  }
  return std::nullopt;
}

template <typename Body>
struct netlink_message {
  nlmsghdr header{};
  Body body{};
};

/// Asks the kernel for the client's socket; see sock_diag(7). The kernel has answered by the time that `send` returns.
std::optional<inet_diag_msg> diagnose(const local_connection& connection) {
  netlink_message<inet_diag_req_v2> request{
      .header = {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, /*nlmsg_seq=*/0, /*nlmsg_pid=*/0}};
  request.body.sdiag_family = AF_INET6;  // the kernel also finds an IPv4 socket by its mapped addresses
  request.body.sdiag_protocol = IPPROTO_TCP;
  auto& id = request.body.id;
  id.idiag_sport = htons(connection.port);
  id.idiag_dport = htons(connection.called_port);
  std::memcpy(&id.idiag_src, connection.address.data(), sizeof id.idiag_src);
  std::memcpy(&id.idiag_dst, connection.called_address.data(), sizeof id.idiag_dst);
  std::ranges::fill(id.idiag_cookie, INET_DIAG_NOCOOKIE);
  netlink_message<inet_diag_msg> answer;
  const os::file_descriptor kernel{::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG)};
  const bool has_answer =
      ::send(kernel.get(), &request, sizeof request, 0) > 0 && ::recv(kernel.get(), &answer, sizeof answer, 0) > 0;
  return has_answer && answer.header.nlmsg_type == SOCK_DIAG_BY_FAMILY ? std::optional{answer.body} : std::nullopt;
}

std::optional<uid_t> user_of(pid_t pid) { return parse_real_user(read_proc_file(pid, "status")); }

bool may_have(pid_t pid, const listed_socket& socket) {
  const auto sockets = sockets_of(pid);
  return sockets ? sockets->contains(socket.name) : user_of(pid) == socket.user;
}

std::vector<pid_t> relatives_of(pid_t server) {
  const auto tag = tag_of(server);
  const auto user = user_of(server);
  std::set<pid_t> found{server};
  const auto processes = list_processes();
  for (std::size_t known = 0; std::exchange(known, found.size()) != found.size();) {
    for (const auto& one : processes) {
      // Do not trust the inherited server tag (process_tag.hpp) of a root process: any user can set a tag, and then
      // run a setuid program.
      const bool is_tagged = tag != 0 && one.tag == tag && user.value_or(0) != 0 && user_of(one.pid) == user;
      if (is_tagged || found.contains(one.parent)) found.insert(one.pid);
    }
  }
  return {found.begin(), found.end()};
}

}  // namespace

std::optional<uid_t> owner_of(const local_connection& connection) {
  // The kernel reports the user 0 for a socket that no process holds, which has no inode. And if the connection is
  // gone, it describes the socket that listens on that port instead.
  if (const auto found = diagnose(connection)) {
    return found->idiag_state == TCP_ESTABLISHED && found->idiag_inode != 0 ? std::optional{found->idiag_uid}
                                                                            : std::nullopt;
  }
  const auto listed = calling_socket_of(connection);
  const auto called = table_text_of(connection.called_address, connection.called_port);
  // The row of an IPv4 socket has only the end of the mapped address.
  const bool is_open = listed && listed->name != "socket:[0]" && called.ends_with(listed->remote_address);
  return is_open ? std::optional{listed->user} : std::nullopt;
}

bool belongs_to_server(const local_connection& connection, pid_t server) {
  // Retry, because the kernel may skip a row of its table if another row is removed during the read.
  auto socket = calling_socket_of(connection);
  for (int retries = 2; !socket && retries > 0; --retries) socket = calling_socket_of(connection);
  const auto has_it = [&](pid_t pid) { return may_have(pid, *socket); };
  return socket && (has_it(server) || std::ranges::any_of(relatives_of(server), has_it));
}

bool listens_on(pid_t pid, std::uint16_t port) {
  return std::ranges::any_of(listeners_on({port}), [&](const auto& socket) { return may_have(pid, socket); });
}

std::optional<pid_t> find_listening_process(std::span<const pid_t> candidates, const std::set<std::uint16_t>& ports) {
  const auto listeners = listeners_on(ports);
  if (listeners.empty()) return std::nullopt;
  for (const pid_t pid : candidates) {
    const auto sockets = sockets_of(pid).value_or(std::set<std::string>{});
    if (std::ranges::any_of(listeners, [&](const auto& socket) { return sockets.contains(socket.name); })) return pid;
  }
  return std::nullopt;
}

}  // namespace muster::grid::node::processes
