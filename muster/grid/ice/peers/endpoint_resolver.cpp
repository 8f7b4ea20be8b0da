#include "muster/grid/ice/peers/endpoint_resolver.hpp"

#include <algorithm>
#include <utility>

#include <Ice/Ice.h>

namespace muster::ice {
namespace {

/// How long to wait for a DNS lookup before using the cached result. A late result is cached for the next caller.
constexpr duration lookup_patience = std::chrono::milliseconds{100};
constexpr std::size_t remembered_names_max = 1024;

bool is_ipv6_host(const std::string& host) { return host.find(':') != std::string::npos; }

}  // namespace

endpoint_resolver::endpoint_resolver(Ice::CommunicatorPtr communicator, std::shared_ptr<os::strand> strand)
    : communicator_{std::move(communicator)},
      properties_{communicator_->getProperties()},
      strand_{std::move(strand)},
      lookups_{[target = strand_](std::function<void()> job) { target->post(std::move(job)); }} {}

void endpoint_resolver::resolve(const Ice::EndpointPtr& endpoint, instant deadline, addresses_handler done) {
  const auto listed = address_of(endpoint);
  if (!needs_lookup(listed)) return done({listed});
  const auto finish = [this, listed, waiter = std::make_shared<addresses_handler>(std::move(done))] {
    if (*waiter) std::exchange(*waiter, nullptr)(last_addresses_of(listed));
  };
  if (last_hosts_.contains(listed.host)) deadline = std::min(deadline, strand_->now() + lookup_patience);
  const auto timer = strand_->at(deadline, finish);
  lookups_.resolve(listed.host, [this, name = listed.host, finish, timer](const os::host_lookups::addresses& found) {
    strand_->cancel(timer);
    if (found) remember(name, *found);
    finish();
  });
}

bool endpoint_resolver::needs_lookup(const peer_address& listed) const {
  // Let Ice resolve the name itself in two cases: for WebSocket, which needs the name for its `Host` header, and with a
  // SOCKS or HTTP proxy, which hides the peer's address from `net::tls_dial`.
  const auto type = listed.endpoint->getInfo()->type();
  return (type == Ice::TCPEndpointType || type == Ice::SSLEndpointType) && !listed.host.empty() &&
         !os::is_numeric_host(listed.host) && properties_->getProperty("Ice.SOCKSProxyHost").empty() &&
         properties_->getProperty("Ice.HTTPProxyHost").empty();
}

void endpoint_resolver::remember(const std::string& name, std::vector<std::string> hosts) {
  std::erase_if(hosts, [this](const std::string& host) {
    return properties_->getPropertyAsIntWithDefault(is_ipv6_host(host) ? "Ice.IPv6" : "Ice.IPv4", 1) <= 0;
  });
  const bool prefers_ipv6 = properties_->getPropertyAsInt("Ice.PreferIPv6Address") > 0;
  std::stable_partition(hosts.begin(), hosts.end(),
                        [=](const std::string& host) { return is_ipv6_host(host) == prefers_ipv6; });
  if (last_hosts_.size() >= remembered_names_max) last_hosts_.clear();
  last_hosts_[name] = std::move(hosts);
}

std::vector<peer_address> endpoint_resolver::last_addresses_of(const peer_address& listed) const {
  std::vector<peer_address> out;
  // Skip the cache during a shutdown. Building an endpoint needs Ice's endpoint parsers, which Ice destroys before
  // plug-ins such as this connector.
  if (const auto found = last_hosts_.find(listed.host); found != last_hosts_.end() && !communicator_->isShutdown()) {
    try {
      for (const auto& host : found->second) {
        out.push_back(
            {listed.listed, listed.host, host, listed.port, with_host(*communicator_, listed.endpoint, host)});
      }
    } catch (const Ice::LocalException&) {
      out.clear();  // The communicator is being destroyed, so report the name as unresolved.
    }
  }
  if (out.empty()) out.push_back({listed.listed, listed.host, /*host=*/"", listed.port, listed.endpoint});
  return out;
}

}  // namespace muster::ice
