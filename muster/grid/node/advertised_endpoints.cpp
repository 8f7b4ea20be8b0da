#include "muster/grid/node/advertised_endpoints.hpp"

#include <algorithm>
#include <functional>

#include "muster/config/ip_network.hpp"
#include "muster/grid/catalog/ice_encoding.hpp"

namespace muster::grid::node {
namespace {

using catalog::encoded_proxy;
using catalog::ip_endpoint;

/// Gives each IP endpoint the host that `host_of` returns, and drops the duplicates that this causes.
encoded_proxy with_hosts(const encoded_proxy& proxy,
                         const std::function<std::string_view(const ip_endpoint&)>& host_of) {
  const auto before = proxy.view();
  if (!before.has_endpoints()) return proxy;
  bytes out{before.header.begin(), before.header.end()};
  catalog::append_size(out, before.endpoint_count);
  catalog::ice_reader reader{before.endpoints};
  // An endpoint has a type of two bytes, and an encapsulation: its size, which counts its own four bytes, a version of
  // two bytes, and the content. The content of an IP endpoint begins with the host.
  for (const auto& endpoint : catalog::ip_endpoints_of(before)) {
    catalog::append(out, reader.take(2));
    catalog::ice_reader rest{reader.take(static_cast<std::size_t>(reader.i32()) - 4)};
    bytes content;
    catalog::append(content, rest.take(2));
    if (!endpoint.host.empty() && rest.string() == endpoint.host) catalog::append_string(content, host_of(endpoint));
    catalog::append(content, rest.rest());
    catalog::append_i32(out, static_cast<std::int32_t>(content.size()) + 4);
    catalog::append(out, content);
  }
  const auto after = catalog::trusted_view(out);
  return encoded_proxy::merge_endpoints(after, {&after, 1});
}

encoded_proxy at_advertised_host(const encoded_proxy& proxy, const std::string& configured, const options& settings) {
  const auto all = catalog::ip_endpoints_of(proxy.view());
  return with_hosts(proxy, [&](const ip_endpoint& one) -> std::string_view {
    // For an endpoint without a host, Ice 3.7 publishes the port at each interface, and Ice 3.8 at the machine's name.
    const auto is_bound_twin = [&](const auto& other) {
      return other.host == settings.bound_address && other.port == one.port;
    };
    const bool is_chosen_by_ice = !configured.contains(one.host) &&
                                  (one.host == settings.facts.hostname || std::ranges::any_of(all, is_bound_twin));
    if (one.host == settings.bound_address || is_chosen_by_ice) return settings.advertised_address;
    return one.host;
  });
}

}  // namespace

void advertise_endpoints(std::span<protocol::active_adapter> adapters, const catalog::descriptor::server_plan& plan,
                         const options& settings) {
  if (settings.advertised_address.empty()) return;
  // Nothing from outside arrives at loopback.
  if (const auto bound = config::parse_ip_address(settings.bound_address); !bound || bound->is_loopback()) return;
  for (auto& [id, proxy] : adapters) {
    const auto adapter = std::ranges::find(plan.adapters, id, &catalog::descriptor::adapter_plan::id);
    if (adapter == plan.adapters.end()) continue;
    for (const auto& communicator : plan.communicators) {
      const auto value_of = [&](const char* suffix) { return property_value(communicator, adapter->name + suffix); };
      if (value_of(".AdapterId") != id) continue;  // several IceBox services may use one adapter name
      if (!value_of(".PublishedEndpoints").empty() || !value_of(".PublishedHost").empty()) continue;
      const auto default_host = property_value(communicator, "Ice.Default.Host");
      proxy = at_advertised_host(proxy, fmt::format("{} {}", value_of(".Endpoints"), default_host), settings);
    }
  }
}

encoded_proxy with_local_hosts(const encoded_proxy& proxy, std::string_view advertised,
                               std::span<const protocol::active_adapter> own) {
  return with_hosts(proxy, [&](const ip_endpoint& one) {
    if (one.host != advertised) return one.host;
    for (const auto& adapter : own) {
      for (const auto& local : catalog::ip_endpoints_of(adapter.proxy.view())) {
        if (local.type == one.type && local.port == one.port) return local.host;
      }
    }
    return one.host;
  });
}

}  // namespace muster::grid::node
