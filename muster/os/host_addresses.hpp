#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "muster/config/ip_network.hpp"

namespace muster::os {

/// This machine's addresses, without loopback addresses and IPv6's link-local addresses.
struct local_network {
  std::set<config::ip_address> external{};
  std::set<config::ip_address> for_containers{};  ///< on interfaces such as docker0
  bool has_carrier{false};                        ///< an external interface is connected, even if it has no address
};

[[nodiscard]] local_network read_local_network();

/// The address from which this machine would reach `numeric_host`. Empty if it has no route. No packet is sent.
[[nodiscard]] std::string source_address_toward(const std::string& numeric_host);

/// Whether the text is an IP address or a syntactically valid DNS name.
[[nodiscard]] bool is_well_formed_host(const std::string& host);

/// True if `host` is a host name, other than `localhost` or one of its variants. False for an IP address.
[[nodiscard]] bool is_network_name(const std::string& host);

/// Returns a warning if `name` resolves only to loopback addresses. This is common on Debian, which maps the machine's
/// own name to 127.0.1.1.
[[nodiscard]] std::optional<std::string> loopback_warning(std::string_view name,
                                                          const std::vector<std::string>& addresses);

}  // namespace muster::os
