#include "muster/grid/ice/nodes/replica_search.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "muster/grid/ice/locate/encoded_proxies.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::ice {
namespace {

constexpr int search_timeout_ms = 3000;
constexpr std::size_t locators_max = 256;

/// IceSSL passes on only OpenSSL's text. A signature fails if two authorities have the same name.
bool is_about_authority(std::string_view reason) {
  const auto mentions = [&](std::string_view words) { return reason.find(words) != reason.npos; };
  return mentions("signed certificate") || mentions("issuer certificate") || mentions("certificate signature failure");
}

}  // namespace

replica_search::replica_search(const std::shared_ptr<Ice::LocatorPrx>& locator, std::string instance_name,
                               event_log& log, found_handler on_found)
    : instance_name_{std::move(instance_name)}, log_{log}, on_found_{std::move(on_found)} {
  const auto endpoints = locator->ice_getEndpoints();
  if (endpoints.empty()) {
    // The discovery plug-in's locator is an object in this process, and has no endpoints.
    locators_.emplace("IceLocatorDiscovery",
                      known_locator{locator->ice_invocationTimeout(search_timeout_ms), grid_node::found_by::discovery});
    return;
  }
  requires_tls_ = locator->ice_isSecure() || std::ranges::all_of(endpoints, is_secure);
  add(locator, grid_node::found_by::configuration);
}

void replica_search::add(const std::shared_ptr<Ice::ObjectPrx>& locator, grid_node::found_by origin) {
  const auto with_timeouts = Ice::uncheckedCast<Ice::LocatorPrx>(locator)
                                 ->ice_connectionId("muster-search")
                                 ->ice_timeout(search_timeout_ms)
                                 ->ice_invocationTimeout(search_timeout_ms);
  const std::lock_guard lock{mutex_};
  for (const auto& endpoint : with_timeouts->ice_getEndpoints()) {
    if ((requires_tls_ && !is_secure(endpoint)) || endpoint->getInfo()->datagram()) continue;
    if (locators_.size() < locators_max) {
      locators_.emplace(endpoint->toString(), known_locator{with_timeouts->ice_endpoints({endpoint}), origin});
    }
  }
}

void replica_search::ask(const std::set<std::string>& connected_replicas) {
  std::vector<std::pair<std::string, known_locator>> idle;
  {
    const std::lock_guard lock{mutex_};
    for (auto& [endpoint, entry] : locators_) {
      entry.is_new = false;
      if (!std::exchange(entry.has_pending_request, true)) idle.emplace_back(endpoint, entry);
    }
  }
  for (const auto& [endpoint, entry] : idle) ask(endpoint, entry, connected_replicas);
}

void replica_search::ask_new_locators() {
  std::vector<std::pair<std::string, known_locator>> added;
  {
    const std::lock_guard lock{mutex_};
    for (auto& [endpoint, entry] : locators_) {
      if (!std::exchange(entry.is_new, false)) continue;
      entry.has_pending_request = true;
      added.emplace_back(endpoint, entry);
    }
  }
  try {
    for (const auto& [endpoint, entry] : added) ask(endpoint, entry, /*connected_replicas=*/{});
  } catch (const Ice::CommunicatorDestroyedException&) {
    // The node is ending.
  }
}

std::shared_ptr<Ice::LocatorPrx> replica_search::locator_of(const std::string& replica) {
  const std::lock_guard lock{mutex_};
  std::shared_ptr<Ice::LocatorPrx> found;
  for (const auto& [endpoint, entry] : locators_) {
    // Any replica may answer the discovery plug-in.
    if (entry.origin == grid_node::found_by::discovery) continue;
    if (entry.replica == replica) return entry.locator;
    if (entry.last_replica == replica) found = entry.locator;
  }
  return found;
}

void replica_search::forget(const std::set<std::string>& strangers) {
  const std::lock_guard lock{mutex_};
  std::erase_if(locators_, [&](const auto& item) {
    return item.second.origin == grid_node::found_by::hearsay && strangers.contains(item.second.replica);
  });
}

void replica_search::ask(const std::string& endpoint, const known_locator& entry,
                         const std::set<std::string>& connected_replicas) {
  const auto connection = entry.locator->ice_getCachedConnection();
  entry.locator->findObjectByIdAsync(
      {"MusterReplica", instance_name_},
      [this, endpoint, entry, connected_replicas](const std::shared_ptr<Ice::ObjectPrx>& internal_proxy) {
        auto encoded = to_encoded(internal_proxy);
        const auto replica = catalog::endpoints_text(encoded.view());
        finish_request(endpoint, replica, /*failure=*/{});
        on_found_(std::move(encoded), entry.origin);
        if (entry.origin == grid_node::found_by::configuration || connected_replicas.contains(replica)) {
          ask_for_locators(*entry.locator);
        }
      },
      [this, endpoint, connection](const std::exception_ptr& failure) {
        // The network may have silently dropped the connection. Close it, so that the next request opens a new one.
        if (connection) connection->close(Ice::ConnectionClose::Forcefully);
        finish_request(endpoint, /*replica=*/{}, describe_failure(failure));
      });
}

void replica_search::ask_for_locators(Ice::LocatorPrx& locator) {
  try {
    locator.findObjectByIdAsync(
        {"Locator", instance_name_},
        [this](const std::shared_ptr<Ice::ObjectPrx>& locator_of_all_replicas) {
          if (locator_of_all_replicas) add(locator_of_all_replicas, grid_node::found_by::hearsay);
          if (asks_all_) ask_new_locators();
        },
        [](const std::exception_ptr&) {});  // The next request for `MusterReplica` reports failures.
  } catch (const Ice::CommunicatorDestroyedException&) {
    // The node is ending.
  }
}

void replica_search::finish_request(const std::string& endpoint, const std::string& replica,
                                    const std::string& failure) {
  {
    const std::lock_guard lock{mutex_};
    const auto found = locators_.find(endpoint);
    if (found == locators_.end()) return;
    auto& entry = found->second;
    entry.has_pending_request = false;
    entry.replica = replica;
    if (!replica.empty()) entry.last_replica = replica;
    if (std::exchange(entry.logged_failure, failure) == failure || failure.empty()) return;
  }
  log_.write(event{severity::warning, "locator_failed"}.with("endpoint", endpoint).with("message", failure));
}

std::map<std::string, std::string> replica_search::failures() {
  std::map<std::string, std::string> out;
  const std::lock_guard lock{mutex_};
  for (const auto& [endpoint, entry] : locators_) {
    if (!entry.logged_failure.empty()) out.emplace(endpoint, entry.logged_failure);
  }
  return out;
}

/// Returns an empty string if the failure is not worth a line in the log.
std::string replica_search::describe_failure(const std::exception_ptr& failure) const {
  try {
    std::rethrow_exception(failure);
  } catch (const Ice::CommunicatorDestroyedException&) {
    return {};
  } catch (const Ice::ObjectNotExistException&) {
    return fmt::format("the registry there is not named '{}'; check Ice.Default.Locator", instance_name_);
  } catch (const Ice::ObjectNotFoundException&) {
    return fmt::format("no 'muster registry' named '{}' answers there; this node cannot work with icegridregistry",
                       instance_name_);
  } catch (const Ice::SecurityException& refusal) {
    if (!is_about_authority(refusal.reason)) return to_text(failure);
    return fmt::format("this machine's certificate is from another authority than the replica's ({})",
                       to_text(failure));
  } catch (const Ice::ConnectionLostException&) {
    // Under TLS 1.3, a caller whose certificate is refused sees only that the connection ends.
    if (!requires_tls_) return to_text(failure);
    return fmt::format(
        "the replica has stopped, or it refuses this machine's certificate, which may be from another authority ({})",
        to_text(failure));
  } catch (...) {
    // The local port differs with each attempt, so the same failure would be logged each time.
    const auto text = to_text(failure);
    return text.substr(0, text.find(": local address"));
  }
}

}  // namespace muster::ice
