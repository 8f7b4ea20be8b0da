#pragma once

#include <cstdint>
#include <set>
#include <vector>

namespace muster::grid::daemon {

/// This process's open file descriptors, without the standard streams. Another thread may close any of them meanwhile.
[[nodiscard]] std::vector<int> own_file_descriptors();

/// The local port of an IPv4 or IPv6 socket; 0 for any other file descriptor.
[[nodiscard]] std::uint16_t local_port_of(int socket);

/// The TCP ports on which this process listens.
[[nodiscard]] std::set<std::uint16_t> own_listening_ports();

}  // namespace muster::grid::daemon
