#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster::grid::daemon {

struct host_and_port {
  std::string host;
  std::uint16_t port{};

  friend bool operator==(const host_and_port&, const host_and_port&) = default;
};

/// Reads `host:port`, `[address]:port`, `:port` or `port`. The host defaults to 127.0.0.1, so other machines can reach
/// the port only if the operator names a host. Port 0 means any free port.
[[nodiscard]] result<host_and_port> parse_host_port(std::string_view text);

}  // namespace muster::grid::daemon
