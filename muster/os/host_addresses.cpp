#include "muster/os/host_addresses.hpp"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <memory>

#include "muster/base/ascii.hpp"
#include "muster/os/file.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::os {
namespace {

/// Formats an IP address. Returns an empty string for any other kind of address.
std::string numeric_host_of(const sockaddr* address) {
  if (address == nullptr) return {};
  std::array<char, NI_MAXHOST> text{};
  const socklen_t size = address->sa_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  return ::getnameinfo(address, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0 ? text.data() : "";
}

/// True for a network interface of local containers or virtual machines. It checks the name, not the type, because the
/// machine's real address may be on a bridge too.
bool is_container_interface(std::string_view name) {
  constexpr std::array prefixes{"docker", "podman", "cni", "virbr", "lxcbr", "lxdbr", "veth"};
  const bool is_docker_network = name.starts_with("br-") && name.size() == std::string_view{"br-0123456789ab"}.size();
  return is_docker_network || std::ranges::any_of(prefixes, [&](const char* one) { return name.starts_with(one); });
}

}  // namespace

local_network read_local_network() {
  ifaddrs* entries = nullptr;
  if (::getifaddrs(&entries) != 0) return {};
  const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner{entries, &::freeifaddrs};
  local_network out;
  for (const ifaddrs* entry = entries; entry != nullptr; entry = entry->ifa_next) {
    const bool is_for_containers = is_container_interface(entry->ifa_name);
    out.has_carrier |= !is_for_containers && (entry->ifa_flags & (IFF_RUNNING | IFF_LOOPBACK)) == IFF_RUNNING;
    const auto host = numeric_host_of(entry->ifa_addr);
    const auto address = config::parse_ip_address(host);
    if (!address || address->is_loopback() || host.starts_with("fe80:")) continue;
    (is_for_containers ? out.for_containers : out.external).insert(*address);
  }
  return out;
}

std::string source_address_toward(const std::string& numeric_host) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(numeric_host.c_str(), /*any port:*/ "4061", &hints, &found) != 0) return {};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner{found, &::freeaddrinfo};
  const file_descriptor probe{::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  if (!probe || ::connect(probe.get(), found->ai_addr, found->ai_addrlen) != 0) return {};
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
  auto* const source = reinterpret_cast<sockaddr*>(&storage);
  return ::getsockname(probe.get(), source, &size) == 0 ? numeric_host_of(source) : "";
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
