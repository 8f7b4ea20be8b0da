#include "muster/grid/daemon/own_files.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>

#include "muster/config/number_text.hpp"
#include "muster/net/sockets.hpp"
#include "muster/os/native_address.hpp"

namespace muster::grid::daemon {

std::vector<int> own_file_descriptors() {
  std::vector<int> out;
  std::error_code failure;
  for (std::filesystem::directory_iterator entry{"/proc/self/fd", failure}, end; entry != end;
       entry.increment(failure)) {
    const auto number = static_cast<int>(config::parse_integer(entry->path().filename().string()).value_or(0));
    if (number > STDERR_FILENO) out.push_back(number);
  }
  return out;
}

std::uint16_t local_port_of(int socket) {
  const auto address = os::native_address::of_socket(socket);
  return address.family() == AF_INET || address.family() == AF_INET6 ? address.port() : 0;
}

std::set<std::uint16_t> own_listening_ports() {
  std::set<std::uint16_t> out;
  for (const int fd : own_file_descriptors()) {
    if (net::socket_option(fd, SO_ACCEPTCONN) != 0) out.insert(local_port_of(fd));
  }
  return out;
}

}  // namespace muster::grid::daemon
