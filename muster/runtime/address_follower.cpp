#include "muster/runtime/address_follower.hpp"

#include <algorithm>

#include "muster/cluster/wire/path_messages.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/os/host_addresses.hpp"

namespace muster::cluster {
namespace {

/// Returns the address in `own` that is the source address for traffic to a reachable member on another machine.
std::optional<config::ip_address> address_toward(const std::vector<member>& members,
                                                 const std::set<config::ip_address>& own) {
  for (const auto& peer : members) {
    const auto endpoints = config::parse_endpoints(peer.address);
    if (!peer.is_reachable || !endpoints) continue;
    const auto host = endpoints->front().host.value_or("");
    const auto target = config::parse_ip_address(host);
    if (!target || own.contains(*target)) continue;
    const auto source = config::parse_ip_address(os::source_address_toward(host));
    if (source && own.contains(*source)) return source;
  }
  return std::nullopt;
}

}  // namespace

void address_follower::on_start(context& self) { self.every(std::chrono::seconds{1}, true); }

void address_follower::receive(context& self, bool /*tick*/) {
  const auto shared = published_.lock();
  if (!shared) return self.stop();
  const auto snapshot = node_->members();
  if (snapshot->phase != phase::joining && snapshot->phase != phase::joined) return;
  const auto published = shared->with([](const auto& addresses) { return addresses; });
  const auto current = os::read_local_network().external;
  // Until the node knows a member on another machine, guess that it reaches its peers through the first address. This
  // prefers IPv4, which sorts first.
  if (!main_address_ && !published.empty()) main_address_ = *published.begin();
  // Update the main address (through which the node reaches its peers) only while the machine still has all published
  // addresses. Once one is lost, the routing table no longer shows which address was in use.
  if (std::ranges::includes(current, published)) {
    if (const auto found = address_toward(snapshot->members, published)) main_address_ = found;
  }
  const bool has_main_address = main_address_ && published.contains(*main_address_) && current.contains(*main_address_);
  if (has_main_address && snapshot->phase == phase::joined) return;
  const auto added = std::ranges::find_if(current, [&](const auto& address) { return !published.contains(address); });
  if (added == current.end()) return;
  self.write(
      event{severity::warning, "address_changed"}
          .with("host", to_text(*added))
          .with(
              "message",
              "this machine's address has changed, so the node leaves its cluster and joins again at the new address"));
  system_.stop(system_.find(node_path));
}

}  // namespace muster::cluster
