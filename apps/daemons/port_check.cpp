#include "apps/daemons/port_check.hpp"

#include <unistd.h>

#include <map>
#include <string>
#include <vector>

#include "muster/config/endpoint_text.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/daemon/own_program.hpp"
#include "muster/grid/node/processes/listening_process.hpp"
#include "muster/net/listening_sockets.hpp"

namespace muster::apps {
namespace {

struct listener {
  std::string property;
  std::string host;
  std::uint16_t port{0};
};

std::vector<listener> listeners_of(const grid::daemon::node_settings& settings,
                                   const config::property_map& properties) {
  std::vector<listener> out;
  const auto add = [&](const char* property, const auto& wanted) {
    if (!wanted.host.empty()) out.push_back({property, wanted.host, wanted.port});
  };
  if (const auto& agent = settings.agent) {
    add("Muster.Agent.Http.Endpoint", agent->http);
    if (agent->https) add("Muster.Agent.Https.Endpoint", *agent->https);
    add("Muster.Agent.Dns.Endpoint", agent->services.dns);
  }
  if (!settings.registry) return out;
  if (settings.registry->http) add("Muster.Registry.Http.Endpoint", *settings.registry->http);
  add("Muster.Registry.Dns.Endpoint", settings.registry->services.dns);
  for (const auto* adapter : {"Client", "Server", "Internal"}) {
    const auto property = fmt::format("IceGrid.Registry.{}.Endpoints", adapter);
    const auto endpoints = config::parse_endpoints(config::value_of(properties, property));
    for (const auto& endpoint : endpoints.value_or(std::vector<config::endpoint_text>{})) {
      const auto host = endpoint.host.value_or("*");
      const auto port = static_cast<std::uint16_t>(config::parse_integer(endpoint.port).value_or(0));
      out.push_back({property, host == "*" ? "0.0.0.0" : host, port});
    }
  }
  return out;
}

bool is_port_of_parent(std::uint16_t port) {
  // Besides the list of ports that the running daemon has passed, check its actual sockets. If it is still starting, it
  // may have opened the port after it made that list.
  return grid::daemon::own_program::ports_of_parent().contains(port) ||
         grid::node::processes::listens_on(::getppid(), port);
}

result<void> check_listener(const listener& wanted) {
  const auto protocols = wanted.property.ends_with("Dns.Endpoint") ? net::protocols::tcp_and_udp : net::protocols::tcp;
  const auto opened = net::open_listener(wanted.host, wanted.port, protocols);
  if (opened || (opened.error().code == errc::already_exists && is_port_of_parent(wanted.port))) return {};
  return fail(errc::unavailable, "{}: {}:{} cannot be opened ({})", wanted.property, wanted.host, wanted.port,
              opened.error().message);
}

}  // namespace

result<void> check_ports(const grid::daemon::node_settings& settings, const config::property_map& properties) {
  std::map<std::pair<std::string, std::uint16_t>, std::string> owners;
  for (const auto& wanted : listeners_of(settings, properties)) {
    const auto [owner, is_free] = owners.try_emplace({wanted.host, wanted.port}, wanted.property);
    if (!is_free && wanted.port != 0) {
      return fail(errc::invalid_argument, "{} and {} have the same port; change one of them", owner->second,
                  wanted.property);
    }
    if (auto checked = check_listener(wanted); !checked) return checked;
  }
  return {};
}

}  // namespace muster::apps
