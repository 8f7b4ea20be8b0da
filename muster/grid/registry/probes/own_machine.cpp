#include "muster/grid/registry/probes/own_machine.hpp"

#include <ifaddrs.h>
#include <netdb.h>
#include <array>
#include <chrono>
#include <mutex>
#include <vector>
#include "muster/os/clock.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::probes {
namespace {

std::vector<config::ip_address> interface_addresses() {
  std::vector<config::ip_address> out;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return out;
  for (const auto* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr) continue;
    std::array<char, NI_MAXHOST> text{};
    const socklen_t size = one->ifa_addr->sa_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
    if (::getnameinfo(one->ifa_addr, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) continue;
    if (const auto address = config::parse_ip_address(text.data())) out.push_back(*address);
  }
  ::freeifaddrs(all);
  return out;
}

}  // namespace

std::shared_ptr<const services::machine> own_machine() {
  static std::mutex mutex;
  static std::shared_ptr<const services::machine> cache;
  static instant expires_at{};
  const std::lock_guard lock{mutex};
  if (const auto now = os::now(); !cache || now >= expires_at) {
    expires_at = now + std::chrono::seconds{5};
    cache = std::make_shared<const services::machine>(services::machine{os::host_name(), interface_addresses()});
  }
  return cache;
}

}  // namespace muster::probes
