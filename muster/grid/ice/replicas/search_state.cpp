#include "muster/grid/ice/replicas/search_state.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::ice {

using replication::reach;

std::optional<std::size_t> search_state::add_locator(const peer_address& address, bool is_configured,
                                                     const address_origin& way) {
  const auto is_same = [&](const locator_entry& known) {
    return known.is_configured == is_configured && known.address.host == address.host &&
           known.address.listed == address.listed;
  };
  if (std::ranges::any_of(locators_, is_same)) return std::nullopt;
  if (locators_.size() < entries_max) {
    locators_.push_back({address, is_configured, way});
    return locators_.size() - 1;
  }
  if (way.is_listed) {
    locators_.push_back(
        {address, is_configured, way, std::nullopt,
         failure{address.text(),
                 "this address was not tried, because the search for replicas found too many addresses"}});
  }
  return std::nullopt;
}

bool search_state::add_replica(const std::string& key, const address_origin& way) {
  if (replicas_.size() >= entries_max) return false;
  const auto [found, is_new] = replicas_.try_emplace(key);
  address_origin& known = found->second.way;
  const bool is_newly_configured = way.is_configured && !std::exchange(known.is_configured, true);
  known.is_listed |= way.is_listed;
  known.forgotten.append_range(way.forgotten);
  for (const auto& replica : way.recorded) {
    if (std::ranges::count(known.recorded, replica) == 0) known.recorded.push_back(replica);
  }
  const bool must_ask = is_new || (is_newly_configured && foreign_replicas_.erase(key) != 0);
  if (must_ask) found->second.state = progress::asked;
  return must_ask;
}

void search_state::handle_description(const std::string& key) { replicas_[key].state = progress::answered; }

void search_state::handle_advertised(const std::string& key, const std::string& host, int port) {
  if (!host.empty()) replicas_.at(key).claims.advertised.emplace(host, port);
}

void search_state::handle_machine(const std::string& key, const std::vector<std::string>& addresses) {
  replicas_.at(key).claims.owned = {addresses.begin(), addresses.end()};
}

void search_state::handle_replica_failure(const std::string& key, failure cause) {
  auto& known = replicas_.at(key).failures;
  known.insert(cause.is_rejection ? known.begin() : known.end(), std::move(cause));
}

void search_state::give_up(const std::string& key, const std::set<std::string>& dead_hosts) {
  replicas_.at(key).state = progress::given_up;
  dead_hosts_.insert(dead_hosts.begin(), dead_hosts.end());
}

bool search_state::is_alias(const locator_entry& silent) const {
  const auto& address = silent.address;
  return std::ranges::any_of(locators_, [&](const locator_entry& other) {
    if (!other.replica || other.address.port != address.port || other.address.host == address.host) return false;
    const auto found = replicas_.find(*other.replica);
    if (found == replicas_.end() || found->second.state != progress::answered) return false;
    // Wait for an address that is configured separately or has the same IP version, because a second replica on that
    // machine may still answer there.
    const auto& claims = found->second.claims;
    const bool has_same_name = other.address.listed == address.listed;
    if (claims.advertised.contains({address.host, address.port}) || claims.advertised.contains({address.host, 0})) {
      return has_same_name || !silent.way.is_listed;
    }
    return has_same_name && address.is_ipv6() != other.address.is_ipv6() && claims.owned.contains(address.host);
  });
}

replication::server_survey search_state::survey() const {
  replication::server_survey out{own_key};
  for (const auto& [key, replica] : replicas_) {
    if (replica.state == progress::answered) out.servers.emplace(key, replica.claims);
  }
  // Replace an unknown port with those at which the replica has answered.
  for (const auto& locator : locators_) {
    const auto found = locator.replica ? out.servers.find(*locator.replica) : out.servers.end();
    if (found == out.servers.end()) continue;
    for (const auto& [host, port] : replicas_.at(found->first).claims.advertised) {
      if (port == 0) found->second.advertised.emplace(host, locator.address.port);
    }
  }
  return out;
}

bool search_state::is_settled() const {
  const auto is_awaited = [this](const locator_entry& locator) {
    return !locator.replica && !locator.failed && !dead_hosts_.contains(locator.address.host) && !is_alias(locator);
  };
  return std::ranges::none_of(replicas_, [](const auto& entry) { return entry.second.state == progress::asked; }) &&
         std::ranges::none_of(locators_, is_awaited);
}

std::vector<std::string> search_state::listed_addresses() const {
  std::vector<std::string> out;
  const auto servers = survey();
  bool is_awaited = counts_servers_;
  for (const auto& locator : locators_) {
    if (!locator.way.is_listed) continue;
    out.push_back(locator.address.text());
    is_awaited |=
        out.size() > 1 || locator.address.is_unresolved() || outcome_of(locator, servers).outcome == reach::rejected;
  }
  if (!is_awaited) out.clear();
  std::ranges::sort(out);  // keeps messages stable when DNS rotates the order of its answers
  return out;
}

replication::contact search_state::outcome_of(const locator_entry& locator,
                                              const replication::server_survey& servers) const {
  if (locator.replica && !servers.servers.contains(*locator.replica)) return outcome_of(*locator.replica);
  if (locator.failed && locator.failed->is_rejection) {
    return {.outcome = reach::rejected, .cause = locator.failed->cause};
  }
  const auto& address = locator.address;
  const auto found = count_servers_at({address.name, address.host, address.port, locator.replica}, servers);
  if (found == reach::not_reached) return {.outcome = found, .cause = locator.failed ? locator.failed->cause : ""};
  return {.outcome = counts_servers_ ? found : reach::answered};
}

replication::contact search_state::outcome_of(const std::string& key) const {
  const auto found = replicas_.find(key);
  if (found != replicas_.end() && found->second.state == progress::answered) return {.outcome = reach::answered};
  if (found == replicas_.end() || found->second.failures.empty()) return {.outcome = reach::not_reached};
  const auto& first = found->second.failures.front();
  return {.outcome = first.is_rejection ? reach::rejected : reach::not_reached,
          .cause = first.address + ": " + first.cause};
}

std::vector<replication::contact> search_state::contacts() const {
  using kind = replication::contact::kind;
  std::vector<replication::contact> out;
  std::map<std::string, replication::contact> by_name;
  // Combine the outcomes from all addresses of a known replica. A rejection overrides an answer, because the answer may
  // have come from a different replica.
  const auto merge = [&](const address_origin& way, const replication::contact& found) {
    for (const auto& known : way.recorded) {
      auto& best = by_name.try_emplace(known.name, found).first->second;
      if (found.outcome == reach::rejected || best.outcome == reach::not_reached) best = found;
    }
  };
  for (const auto servers = survey(); const auto& locator : locators_) {
    const auto found = outcome_of(locator, servers);
    if (locator.way.is_listed) out.push_back({kind::locator, locator.address.text(), found.outcome, found.cause});
    if (found.outcome == reach::rejected) merge(locator.way, found);
  }
  for (const auto& [key, replica] : replicas_) merge(replica.way, outcome_of(key));
  for (const auto& [name, found] : by_name) out.push_back({kind::replica, name, found.outcome, found.cause});
  return out;
}

bool search_state::may_be_listed(const std::string& key) const {
  if (!std::ranges::contains(locators_, std::optional{key}, &locator_entry::replica)) return true;
  const auto& advertised = replicas_.at(key).claims.advertised;
  return std::ranges::any_of(locators_, [&](const locator_entry& locator) {
    const auto& address = locator.address;
    return locator.way.is_listed && !locator.replica &&
           (advertised.contains({address.host, address.port}) || advertised.contains({address.host, 0}));
  });
}

std::vector<search_state::failure> search_state::failures() const {
  std::vector<failure> out;
  for (const auto servers = survey(); const auto& locator : locators_) {
    if (locator.failed && outcome_of(locator, servers).outcome != reach::answered) out.push_back(*locator.failed);
  }
  for (const auto& [key, replica] : replicas_) {
    if (replica.state != progress::answered) out.append_range(replica.failures);
  }
  return out;
}

}  // namespace muster::grid::ice
