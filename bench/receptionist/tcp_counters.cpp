#include "bench/receptionist/tcp_counters.hpp"

// The `tcp_info` of the C library lacks the counters. This header conflicts with that one, so the file compiles alone.
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <filesystem>
#include <string>

namespace muster::bench {

tcp_counters read_tcp_counters() {
  tcp_counters sum;
  for (const auto& entry : std::filesystem::directory_iterator{"/proc/self/fd"}) {
    tcp_info info{};
    socklen_t size = sizeof info;
    if (::getsockopt(std::stoi(entry.path().filename()), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) continue;
    sum.bytes += static_cast<std::int64_t>(info.tcpi_bytes_sent - info.tcpi_bytes_retrans + info.tcpi_bytes_received);
    sum.segments += std::int64_t{info.tcpi_data_segs_out} + info.tcpi_data_segs_in;
  }
  return sum;
}

}  // namespace muster::bench
