#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster::config {

struct host_and_port {
  std::string host;
  std::uint16_t port{};
};

/// Reads `host:port`, `[address]:port`, `:port` or `port`. Without a host, the address is the loopback address, so that
/// the port is open to other machines only if the operator says so. Port 0 means any free port.
[[nodiscard]] result<host_and_port> parse_host_port(std::string_view text);

}  // namespace muster::config
