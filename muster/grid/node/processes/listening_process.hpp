#pragma once

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <span>

namespace muster::grid::node::processes {

/// Finds the process that listens on one of these TCP ports. If several `candidates` share the socket, returns the
/// first. Skips candidates whose open files this process may not read.
[[nodiscard]] std::optional<pid_t> find_listening_process(std::span<const pid_t> candidates,
                                                          const std::set<std::uint16_t>& ports);

/// Whether `pid` listens on the TCP port. If the open files of `pid` cannot be read, it is enough that the listening
/// socket belongs to the user of `pid`.
[[nodiscard]] bool listens_on(pid_t pid, std::uint16_t port);

/// A TCP connection between two sockets of this machine, seen from the client's side.
struct local_connection {
  std::array<std::uint8_t, 16> address{};  ///< the client's address; an IPv4 address is mapped to IPv6
  std::uint16_t port{0};
  std::uint16_t called_port{0};
  std::array<std::uint8_t, 16> called_address{};  ///< only `owner_of` needs it
};

/// The user who owns the socket at `connection.address`, which may also be the side that has accepted the connection.
/// Returns nullopt if that socket is not on this machine, or is no longer open. It takes constant time, unless the
/// kernel lacks sock_diag(7).
[[nodiscard]] std::optional<uid_t> owner_of(const local_connection& connection);

/// Whether the client's socket belongs to the process `server`, to a descendant, or to a process with the same server
/// tag (which is inherited; see process_tag.hpp) and the same user. The tag alone is not enough, because any user can
/// set it. If a process's open files cannot be read, all sockets of its user count as its own.
[[nodiscard]] bool belongs_to_server(const local_connection& connection, pid_t server);

}  // namespace muster::grid::node::processes
