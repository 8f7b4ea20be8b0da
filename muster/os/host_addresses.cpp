#include "muster/os/host_addresses.hpp"

#include <ifaddrs.h>
#include <linux/if_addr.h>
#include <net/if.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <bit>
#include <fstream>
#include <map>
#include <memory>

#include <fmt/ranges.h>

#include "muster/base/ascii.hpp"
#include "muster/os/file.hpp"
#include "muster/os/name_resolver.hpp"
#include "muster/os/native_address.hpp"

namespace muster::os {
namespace {

/// True for a network interface of local containers or virtual machines. It checks the name, not the type, because the
/// machine's real address may be on a bridge too.
bool is_container_interface(std::string_view name) {
  constexpr std::array prefixes{"docker", "podman", "cni", "virbr", "lxcbr", "lxdbr", "veth"};
  const bool is_docker_network = name.starts_with("br-") && name.size() == std::string_view{"br-0123456789ab"}.size();
  return is_docker_network || std::ranges::any_of(prefixes, [&](const char* one) { return name.starts_with(one); });
}

/// The flags of the IPv6 addresses, which getifaddrs(3) omits. A key is an address in hexadecimal, followed by the name
/// of its interface.
std::map<std::string, unsigned> read_version_6_flags() {
  std::map<std::string, unsigned> out;
  std::ifstream table{"/proc/thread-self/net/if_inet6"};
  unsigned flags = 0;
  for (std::string address, skipped, name;
       table >> address >> skipped >> skipped >> skipped >> std::hex >> flags >> name;) {
    out[address + name] = flags;
  }
  return out;
}

std::size_t covered_bits_of(const ifaddrs& entry) {
  if ((entry.ifa_flags & IFF_LOOPBACK) == 0 || entry.ifa_addr->sa_family != AF_INET) return 128;
  return 96 + static_cast<std::size_t>(
                  std::popcount(reinterpret_cast<const sockaddr_in*>(entry.ifa_netmask)->sin_addr.s_addr));
}

}  // namespace

local_network read_local_network() {
  ifaddrs* entries = nullptr;
  if (::getifaddrs(&entries) != 0) return {};
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner{entries, &::freeifaddrs};
  auto version_6_flags = read_version_6_flags();
  local_network out;
  for (const ifaddrs* entry = entries; entry != nullptr; entry = entry->ifa_next) {
    const bool is_for_containers = is_container_interface(entry->ifa_name);
    out.has_carrier |= !is_for_containers && (entry->ifa_flags & (IFF_RUNNING | IFF_LOOPBACK)) == IFF_RUNNING;
    const auto host = native_address::copy_of(entry->ifa_addr).transform(&native_address::host).value_or("");
    const auto address = config::parse_ip_address(host);
    if (!address) continue;
    const auto flags = version_6_flags[fmt::format("{:02x}{}", fmt::join(address->octets, ""), entry->ifa_name)];
    if ((flags & IFA_F_DADFAILED) != 0) continue;
    const bool is_tentative = (flags & (IFA_F_TENTATIVE | IFA_F_OPTIMISTIC)) == IFA_F_TENTATIVE;
    const config::ip_network covered{*address, covered_bits_of(*entry)};
    const auto& added = out.all.emplace_back(host, covered, (entry->ifa_flags & IFF_LOOPBACK) != 0, is_tentative);
    if (address->is_loopback() || added.is_link_local()) continue;
    (is_for_containers ? out.for_containers : out.external).insert(*address);
  }
  return out;
}

address_state state_of_address(const std::string& host) {
  const auto text = native_address::parse(host).transform(&native_address::host).value_or("");
  const auto address = config::parse_ip_address(text);
  if (!address || text == "0.0.0.0" || text == "::") return address_state::own;
  const auto known = read_local_network().all;
  auto out = known.empty() ? address_state::own : address_state::foreign;
  for (const auto& one : known) {
    // A link-local address is unique only on its link, so its zone must match too.
    if (one.is_link_local() ? one.host != text : !one.covered.contains(*address)) continue;
    out = std::max(out, one.is_tentative ? address_state::tentative : address_state::own);
  }
  return out;
}

bool may_be_own_address(const std::string& host) {
  if (state_of_address(host) == address_state::own) return true;
  // Look again, because the kernel's list may skip an address if another one is removed while it is being read.
  return state_of_address(host) == address_state::own;
}

std::string source_address_toward(const std::string& numeric_host) {
  const auto target = native_address::parse(numeric_host, /*any port:*/ 4061);
  if (!target) return {};
  const file_descriptor probe{::socket(target->family(), SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  if (!probe || ::connect(probe.get(), target->data(), target->size()) != 0) return {};
  return native_address::of_socket(probe.get()).host();
}

bool is_well_formed_host(const std::string& host) {
  constexpr std::size_t name_bytes_max = 254;  // RFC 1035, with a final dot
  constexpr std::size_t label_bytes_max = 63;
  if (is_numeric_host(host)) return true;
  const bool is_mistyped_address = host.find_first_not_of("0123456789.") == std::string::npos;
  if (is_mistyped_address || host.size() > name_bytes_max || !is_word_with(".-_", host)) return false;
  for (std::size_t begin = 0; begin < host.size();) {
    const auto end = std::min(host.find('.', begin), host.size());
    if (end == begin || end - begin > label_bytes_max) return false;
    begin = end + 1;
  }
  return true;
}

bool is_network_name(const std::string& host) {
  return is_well_formed_host(host) && !is_numeric_host(host) && !in_lower_case(host).contains("localhost");
}

std::optional<std::string> loopback_warning(std::string_view name, const std::vector<std::string>& addresses) {
  const auto is_loopback = [](const std::string& text) {
    const auto address = config::parse_ip_address(text);
    return address && address->is_loopback();
  };
  if (addresses.empty() || !std::ranges::all_of(addresses, is_loopback)) return std::nullopt;
  return fmt::format(
      "on this machine, '{}' resolves only to the loopback address {}, which other machines cannot reach; correct "
      "/etc/hosts, or use an IP address",
      name, addresses.front());
}

}  // namespace muster::os
