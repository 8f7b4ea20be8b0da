#include "muster/grid/ice/peers/endpoint_resolver.hpp"

#include <algorithm>
#include <utility>

#include <Ice/Ice.h>

namespace muster::grid::ice {
namespace {

bool is_ipv6_host(const std::string& host) { return host.contains(':'); }

}  // namespace

endpoint_resolver::endpoint_resolver(Ice::CommunicatorPtr communicator, std::shared_ptr<os::strand> strand)
    : communicator_{std::move(communicator)}, properties_{communicator_->getProperties()}, strand_{std::move(strand)} {}

void endpoint_resolver::resolve(const Ice::EndpointPtr& endpoint, instant deadline, addresses_handler done,
                                slow_lookup_handler on_slow) {
  const auto listed = address_of(endpoint);
  if (const auto own = shortcuts_.find({listed.host, listed.port}); own != shortcuts_.end()) {
    return done(expand(listed, {.addresses = {own->second}, .is_confirmed = true}));
  }
  if (!needs_lookup(listed)) return done({listed});
  // Only the timer owns `done`, because it must not be destroyed on the lookup's thread.
  const auto waiter = std::make_shared<addresses_handler>(std::move(done));
  const auto timer = strand_->at(deadline, [this, listed, waiter] { (*waiter)(expand(listed, /*found=*/{})); });
  const auto slow_at = std::min(strand_->now() + os::name_resolver::refresh_timeout, deadline);
  const auto slow_timer = strand_->at(slow_at, [name = listed.host, on_slow = std::move(on_slow)] {
    if (on_slow && !os::last_lookup_of(name)) on_slow(name);
  });
  const auto finish = [=, this, weak = std::weak_ptr{waiter}](const os::resolution& found) {
    const auto waiting = weak.lock();
    strand_->cancel(slow_timer);
    // WebSocket needs the name for its `Host` header, so let Ice resolve the name again while that works.
    const bool keeps_name =
        found.is_confirmed && std::dynamic_pointer_cast<Ice::WSEndpointInfo>(listed.endpoint->getInfo());
    if (strand_->cancel(timer)) (*waiting)(keeps_name ? std::vector{listed} : expand(listed, found));
  };
  names_.resolve(listed.host, [strand = strand_, finish](const os::resolution& found) {
    strand->post(std::bind_front(finish, found));
  });
}

void endpoint_resolver::add_shortcut(const std::string& published_host, const peer_address& listening) {
  shortcuts_[{published_host, listening.port}] = listening.host;
}

bool endpoint_resolver::needs_lookup(const peer_address& listed) const {
  // Let Ice resolve the name itself if there is a SOCKS or HTTP proxy, which hides the peer's address from
  // `net::tls_dial`.
  return !listed.host.empty() && !os::is_numeric_host(listed.host) &&
         properties_->getProperty("Ice.SOCKSProxyHost").empty() &&
         properties_->getProperty("Ice.HTTPProxyHost").empty();
}

std::vector<peer_address> endpoint_resolver::expand(const peer_address& listed, os::resolution found) const {
  auto& hosts = found.addresses;
  std::erase_if(hosts, [this](const std::string& host) {
    return properties_->getPropertyAsIntWithDefault(is_ipv6_host(host) ? "Ice.IPv6" : "Ice.IPv4", 1) <= 0;
  });
  const bool prefers_ipv6 = properties_->getPropertyAsInt("Ice.PreferIPv6Address") > 0;
  std::stable_partition(hosts.begin(), hosts.end(),
                        [=](const std::string& host) { return is_ipv6_host(host) == prefers_ipv6; });
  std::vector<peer_address> out;
  // Skip the addresses during a shutdown. Building an endpoint needs Ice's endpoint parsers, which Ice destroys before
  // plug-ins such as this connector.
  if (!communicator_->isShutdown()) {
    try {
      for (const auto& host : hosts) {
        out.push_back({listed.listed, listed.host, host, listed.port, with_host(*communicator_, listed.endpoint, host),
                       !found.is_confirmed});
      }
    } catch (const Ice::LocalException&) {
      out.clear();  // The communicator is being destroyed, so report the name as unresolved.
    }
  }
  if (out.empty()) out.push_back({listed.listed, listed.host, /*host=*/"", listed.port, listed.endpoint});
  return out;
}

}  // namespace muster::grid::ice
