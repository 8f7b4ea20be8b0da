#include "muster/grid/agent/stored_addresses.hpp"

#include <algorithm>
#include <sstream>

namespace muster::grid::agent {

stored_addresses stored_addresses::load(const node::processes::state_file& file, event_log& log) {
  stored_addresses out;
  const auto content = file.load(log).value_or(node::envelope::opened{}).content;
  std::istringstream lines{std::string{content.begin(), content.end()}};
  for (std::string kind, value; lines >> kind >> value;) {
    if (kind == "server") out.servers.push_back(value);
    if (kind == "arbiter") out.arbiter_urls.push_back(value);
  }
  return out;
}

result<void> stored_addresses::save(const node::processes::state_file& file) const {
  std::string text;
  for (const auto& server : servers) text += fmt::format("server {}\n", server);
  for (const auto& url : arbiter_urls) text += fmt::format("arbiter {}\n", url);
  return file.save(bytes{text.begin(), text.end()});
}

stored_addresses stored_addresses::with(const services::agents::grid_facts& facts) const {
  constexpr std::size_t former_servers_max = 8;
  stored_addresses out{.arbiter_urls = facts.arbiter_endpoints};
  for (const auto& peer : facts.peers) {
    if (!peer.empty() && std::ranges::count(servers, peer) == 0) out.servers.push_back(peer);
  }
  std::size_t former = 0;
  for (const auto& server : servers) {
    if (std::ranges::count(facts.peers, server) != 0 || ++former <= former_servers_max) out.servers.push_back(server);
  }
  return out;
}

}  // namespace muster::grid::agent
