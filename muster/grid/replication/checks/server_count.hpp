#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "muster/grid/replication/protocol/contacts.hpp"

namespace muster::grid::replication {

/// The addresses that one server claims. Hosts are numeric addresses or names.
struct server_claims {
  std::set<std::pair<std::string, int>> advertised{};  ///< the hosts and ports of its published client endpoints
  std::set<std::string> owned{};                       ///< the addresses of its machine's interfaces
};

/// The servers that have described themselves in one search, and the server that asks. The keys identify them.
struct server_survey {
  std::string asker{};
  std::map<std::string, server_claims> servers{};
};

/// One address of `--join`, and the key of the server that has answered there, which must be in the survey.
struct probed_address {
  std::string name{};  ///< the host name that was looked up, if any
  std::string host{};  ///< empty if the name has no address
  int port{0};
  std::optional<std::string> answered_by{};
};

/// Decides whether the servers of `survey` account for an address. A grid may be created only if the result is
/// `answered` for each address of `--join`.
///
/// An answer counts for the addresses that its server owns or advertises, wherever it was received. Any other address
/// that gives an answer is `forwarded`: any number of servers may be behind it. See
/// docs/internals/adr/0062-a-bootstrap-counts-servers.md.
[[nodiscard]] reach count_servers_at(const probed_address& address, const server_survey& survey);

}  // namespace muster::grid::replication
