#include "muster/grid/daemon/port_watch.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <linux/tcp.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "muster/grid/daemon/own_files.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::daemon {
namespace {

constexpr duration poll_interval_min = std::chrono::milliseconds{500};
/// With thousands of connections, polling slows down so that it takes at most 1/50 of a CPU.
constexpr int poll_share_divisor = 50;

std::uint64_t socket_number_of(int fd) {
  struct stat status{};
  return ::fstat(fd, &status) == 0 ? status.st_ino : 0;
}

void break_socket(int fd, std::uint64_t socket_number) {
  // Work on a duplicate, because Ice may close `fd` and reuse that number at any time.
  const os::file_descriptor copy{::fcntl(fd, F_DUPFD_CLOEXEC, 0)};
  if (socket_number_of(copy.get()) == socket_number) ::shutdown(copy.get(), SHUT_RDWR);
}

}  // namespace

struct port_watch::connection {
  connection(std::shared_ptr<port_budget> budget, int fd, std::uint64_t socket_number)
      : share{std::move(budget), [=] { break_socket(fd, socket_number); }} {}

  port_budget::share share;
  bool is_seen{true};
  std::uint64_t bytes_read{0};      ///< the total that was read from the socket, as of the last poll
  std::uint64_t bytes_sent{0};      ///< the total that the peer has acknowledged, as of the last poll
  std::uint64_t bytes_answered{0};  ///< the part of `bytes_read` that was followed by a reply
};

port_watch::port_watch(event_log& log) : log_{log} {
  strand_.post([this] { poll_sockets(); });
}

void port_watch::add(std::string property, std::uint16_t port) {
  strand_.post([this, property = std::move(property), port] {
    budgets_.try_emplace(port, std::make_shared<port_budget>(full_port_log{property, &log_}));
  });
}

void port_watch::poll_sockets() {
  const auto began_at = strand_.now();
  for (const int fd : own_file_descriptors()) {
    if (const auto budget = budgets_.find(local_port_of(fd)); budget != budgets_.end()) examine(fd, budget->second);
  }
  std::erase_if(connections_, [](const auto& entry) { return !std::exchange(entry.second->is_seen, false); });
  for (const auto& [number, one] : connections_) one->share.hold(one->bytes_read - one->bytes_answered);
  const auto now = strand_.now();
  strand_.at(now + std::max(poll_interval_min, (now - began_at) * poll_share_divisor), [this] { poll_sockets(); });
}

void port_watch::examine(int fd, const std::shared_ptr<port_budget>& budget) {
  tcp_info counters{};
  socklen_t size = sizeof counters;
  int unread_bytes = 0;
  if (::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &counters, &size) != 0 || ::ioctl(fd, FIONREAD, &unread_bytes) != 0) {
    return;  // skips listening sockets, for which FIONREAD fails
  }
  const auto number = socket_number_of(fd);
  auto& one = connections_[number];
  if (!one) one = std::make_shared<connection>(budget, fd, number);
  one->is_seen = true;
  if (std::exchange(one->bytes_sent, counters.tcpi_bytes_acked) != counters.tcpi_bytes_acked) {
    one->bytes_answered = one->bytes_read;
  }
  const std::uint64_t received = counters.tcpi_bytes_received;
  one->bytes_read = std::max(one->bytes_read, received - std::min(received, static_cast<std::uint64_t>(unread_bytes)));
}

}  // namespace muster::grid::daemon
