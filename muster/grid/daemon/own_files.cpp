#include "muster/grid/daemon/own_files.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>

#include "muster/config/number_text.hpp"

namespace muster::os {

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
  sockaddr_in6 address{};  // also fits a `sockaddr_in`, whose port is at the same offset
  socklen_t size = sizeof address;
  ::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size);
  return address.sin6_family == AF_INET || address.sin6_family == AF_INET6 ? ntohs(address.sin6_port) : 0;
}

std::set<std::uint16_t> own_listening_ports() {
  std::set<std::uint16_t> out;
  for (const int fd : own_file_descriptors()) {
    int listens = 0;
    socklen_t size = sizeof listens;
    if (::getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) == 0 && listens != 0) {
      out.insert(local_port_of(fd));
    }
  }
  return out;
}

}  // namespace muster::os
