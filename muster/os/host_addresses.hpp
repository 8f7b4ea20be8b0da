#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "muster/config/ip_network.hpp"

namespace muster::os {

/// An IP address of one of this machine's network interfaces.
struct interface_address {
  std::string host;  ///< the address as text, with its zone if it is link-local
  /// The addresses that it gives to the machine. That is only the address itself, except on the loopback interface,
  /// where Linux accepts the whole IPv4 network, such as 127.0.0.0/8.
  config::ip_network covered;
  bool is_on_loopback{false};
  bool is_tentative{false};  ///< IPv6 is still checking that no other machine has it

  [[nodiscard]] bool is_link_local() const noexcept { return host.starts_with("fe80:"); }
};

struct local_network {
  std::vector<interface_address> all{};
  // These two have neither loopback addresses nor IPv6's link-local addresses.
  std::set<config::ip_address> external{};
  std::set<config::ip_address> for_containers{};  ///< on interfaces such as docker0
  bool has_carrier{false};                        ///< an external interface is connected, even if it has no address
};

/// The only source of this machine's own addresses. Whether bind(2) succeeds proves nothing, because with
/// `ip_nonlocal_bind` it accepts any address. As in Linux, an interface that is down keeps its addresses. An address
/// that IPv6 has found to be a duplicate is left out. The result is empty if the interfaces cannot be read.
[[nodiscard]] local_network read_local_network();

enum class address_state : std::uint8_t { foreign, tentative, own };

/// Whether an interface has this IP address. The wildcards count as `own`. So does a host name, and any address if the
/// interfaces cannot be read, because that is no evidence that it is foreign.
[[nodiscard]] address_state state_of_address(const std::string& host);
/// Returns false only if `host` is an IP address that this machine certainly cannot use at present.
[[nodiscard]] bool may_be_own_address(const std::string& host);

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
