#include "muster/grid/registry/probes/address_watch.hpp"

#include <utility>

#include "muster/os/host_addresses.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::grid::registry::probes {
namespace {

/// Returns the first published address that belongs to this machine. Returns an empty string if there is none, for
/// example behind NAT.
std::string first_external_address(const catalog::encoded_proxy& published) {
  const auto external = os::read_local_network().external;
  for (const auto& endpoint : ip_endpoints_of(published.view())) {
    for (const auto& text : os::addresses_of(std::string{endpoint.host}).value_or(std::vector<std::string>{})) {
      if (const auto address = config::parse_ip_address(text); address && external.contains(*address)) return text;
    }
  }
  return {};
}

}  // namespace

address_watch::address_watch(catalog::encoded_proxy published, ports replica) : replica_{std::move(replica)} {
  strand_.post([this, published = std::move(published)] {
    address_ = first_external_address(published);
    look();
  });
}

void address_watch::look() {
  const bool is_lost = !address_.empty() && !os::may_be_own_address(address_);
  if (address_.empty() || is_lost || is_lost_) {
    if (const auto current = os::read_local_network().external; std::exchange(external_, current) != current) {
      const auto published = replica_.publish();
      if (address_.empty()) address_ = first_external_address(published);
    }
  }
  if (std::exchange(is_lost_, is_lost) != is_lost) replica_.on_change(is_lost ? address_ : "");
  strand_.at(strand_.now() + std::chrono::seconds{1}, [this] { look(); });
}

}  // namespace muster::grid::registry::probes
