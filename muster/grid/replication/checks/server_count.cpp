#include "muster/grid/replication/checks/server_count.hpp"

#include <algorithm>

#include "muster/base/ascii.hpp"
#include "muster/config/ip_network.hpp"

namespace muster::grid::replication {
namespace {

bool is_same_host(const std::string& left, const std::string& right) {
  const auto address = config::parse_ip_address(left);
  return address ? address == config::parse_ip_address(right) : in_lower_case(left) == in_lower_case(right);
}

bool is_loopback(const std::string& host) {
  const auto address = config::parse_ip_address(host);
  return address && address->is_loopback();
}

bool claims(const server_claims& server, bool is_asker, const probed_address& address) {
  const auto is_it = [&](const std::string& host) { return is_same_host(host, address.host); };
  const bool is_owned = std::ranges::any_of(server.owned, is_it);
  return std::ranges::any_of(server.advertised, [&](const std::pair<std::string, int>& published) {
    const auto& [host, port] = published;
    // /etc/hosts often maps a machine's own name to loopback. That name means the asker, unless the asker can be
    // reached only on loopback: then the name was probably meant to stand for other servers.
    const bool is_own_name = is_asker && !address.name.empty() && is_loopback(address.host) && !is_loopback(host);
    return port == address.port && (is_owned || is_own_name || is_it(host) || is_same_host(host, address.name));
  });
}

}  // namespace

reach count_servers_at(const probed_address& address, const server_survey& survey) {
  for (const auto& [key, server] : survey.servers) {
    if (claims(server, key == survey.asker, address)) return reach::answered;
  }
  return address.answered_by ? reach::forwarded : reach::not_reached;
}

}  // namespace muster::grid::replication
