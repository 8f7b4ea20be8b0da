#include "muster/grid/ice/nodes/replica_search.hpp"

#include <algorithm>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "muster/grid/ice/locate/encoded_proxies.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

constexpr std::chrono::duration<int, std::milli> search_timeout{3000};
constexpr std::size_t locators_max = 1024;
constexpr std::size_t addresses_of_locator_max = 64;

/// Whether a TLS failure means that the certificate is from another CA. This has to match OpenSSL's text, because
/// IceSSL provides no error code. A signature failure occurs if two CAs have the same name.
bool is_about_authority(std::string_view reason) {
  const auto mentions = [&](std::string_view words) { return reason.contains(words); };
  return mentions("signed certificate") || mentions("issuer certificate") || mentions("certificate signature failure");
}

}  // namespace

replica_search::replica_search(const std::shared_ptr<Ice::LocatorPrx>& locator, std::string instance_name,
                               event_log& log, found_handler on_found)
    : communicator_{locator->ice_getCommunicator()},
      connector_{peer_connector::of(communicator_)},
      instance_name_{std::move(instance_name)},
      log_{log},
      on_found_{std::move(on_found)} {
  const auto endpoints = locator->ice_getEndpoints();
  if (endpoints.empty()) {
    // A locator without endpoints is the discovery plug-in's, which lives in this process. Give it a placeholder
    // address.
    const peer_address plugin{"IceLocatorDiscovery"};
    locators_.emplace(plugin.listed, known_locator{locator, node::found_by::discovery, plugin});
    return;
  }
  requires_tls_ = locator->ice_isSecure() || std::ranges::all_of(endpoints, muster::ice::is_secure);
  add(locator, node::found_by::configuration);
}

void replica_search::add(const std::shared_ptr<Ice::ObjectPrx>& locator, node::found_by origin) {
  const auto with_timeout = locator->ice_connectionId("muster-search")->ice_timeout(search_timeout.count());
  const mutex_guard lock{mutex_};
  for (const auto& endpoint : with_timeout->ice_getEndpoints()) {
    if ((requires_tls_ && !muster::ice::is_secure(endpoint)) || endpoint->getInfo()->datagram()) continue;
    if (locators_.size() < locators_max) {
      locators_.emplace(endpoint->toString(),
                        known_locator{with_timeout->ice_endpoints({endpoint}), origin, address_of(endpoint)});
    }
  }
}

void replica_search::add_collocated(const std::shared_ptr<Ice::ObjectPrx>& locator) {
  const peer_address own{"the replica in this process"};
  const mutex_guard lock{mutex_};
  locators_.emplace(own.listed, known_locator{locator, node::found_by::configuration, own});
}

void replica_search::ask(const std::set<std::string>& connected_replicas) {
  const mutex_guard lock{mutex_};
  connected_replicas_ = connected_replicas;
  for (auto& [endpoint, entry] : locators_) resolve(endpoint, entry);
}

void replica_search::resolve(const std::string& endpoint, known_locator& entry) {
  if (!entry.listed.endpoint) return ask_at(endpoint, entry, {entry.listed});
  if (std::exchange(entry.is_resolving, true)) return;
  connector_->resolve(entry.listed.endpoint, search_timeout, [this, endpoint](const std::vector<peer_address>& found) {
    const mutex_guard lock{mutex_};
    if (const auto known = locators_.find(endpoint); known != locators_.end()) ask_at(endpoint, known->second, found);
  });
}

void replica_search::ask_at(const std::string& endpoint, known_locator& entry, const std::vector<peer_address>& found) {
  entry.is_resolving = false;
  auto earlier = std::exchange(entry.addresses, {});
  for (const auto& address : std::span{found}.first(std::min(found.size(), addresses_of_locator_max))) {
    auto& known = entry.addresses[address.text()] = std::move(earlier[address.text()]);
    const bool keeps_name = address.name.empty() || connector_->must_check_name_of(address);
    known.locator = Ice::uncheckedCast<Ice::LocatorPrx>(keeps_name ? entry.locator
                                                                   : entry.locator->ice_endpoints({address.endpoint}));
    known.is_exact = !keeps_name || found.size() == 1;
    if (std::exchange(known.has_pending_request, true)) continue;
    const auto origin = address.is_remembered ? node::found_by::last_address : entry.origin;
    connector_->ask(address, {entry.locator, search_timeout, ask_for_replica_of(instance_name_)},
                    [this, endpoint, origin](const attempt_outcome& outcome) {
                      outcome ? handle_answer(endpoint, origin, *outcome) : handle_failure(endpoint, outcome.error());
                    });
  }
}

void replica_search::handle_answer(const std::string& endpoint, node::found_by origin, const peer_contact& peer) {
  auto encoded = to_encoded(peer.answer);
  const auto replica = catalog::endpoints_text(encoded.view());
  mutex_lock lock{mutex_};
  if (auto* known = finish_request(endpoint, peer.address); known != nullptr && peer.answer) {
    known->replica = known->last_replica = replica;
    known->replica_hosts = hosts_of(*peer.answer);
    known->logged_failure.clear();
  }
  const bool is_believed = origin == node::found_by::configuration || connected_replicas_.contains(replica);
  lock.unlock();
  on_found_(std::move(encoded), origin);
  if (is_believed) ask_for_locators(peer.proxy);
}

void replica_search::handle_failure(const std::string& endpoint, const failed_attempt& attempt) {
  auto failure = describe_failure(attempt);
  {
    const mutex_guard lock{mutex_};
    auto* known = finish_request(endpoint, attempt.address);
    if (known == nullptr) return;
    if (locators_.at(endpoint).origin == node::found_by::referral && is_alias(attempt.address)) failure.clear();
    if (std::exchange(known->logged_failure, failure) == failure || failure.empty()) return;
  }
  log_.write(event{severity::warning, "locator_failed"}
                 .with("endpoint", attempt.address.text())
                 .with("message", "the node finds no replica at this address, and keeps trying: " + failure));
}

replica_search::known_address* replica_search::finish_request(const std::string& endpoint,
                                                              const peer_address& address) {
  const auto entry = locators_.find(endpoint);
  if (entry == locators_.end() || !entry->second.addresses.contains(address.text())) return nullptr;
  auto& known = entry->second.addresses.at(address.text());
  known.has_pending_request = false;
  known.replica.clear();
  known.replica_hosts.clear();
  return &known;
}

bool replica_search::is_alias(const peer_address& address) const {
  for (const auto& [endpoint, entry] : locators_) {
    for (const auto& [text, known] : entry.addresses) {
      if (entry.listed.port == address.port && known.replica_hosts.contains(address.host)) return true;
    }
  }
  return false;
}

void replica_search::ask_for_locators(const std::shared_ptr<Ice::ObjectPrx>& locator) {
  const auto on_answer = [this](const std::shared_ptr<Ice::ObjectPrx>& locator_of_all_replicas) {
    if (locator_of_all_replicas) add(locator_of_all_replicas, node::found_by::referral);
    const mutex_guard lock{mutex_};
    for (auto& [endpoint, entry] : locators_) {
      if (asks_all_ && entry.addresses.empty()) resolve(endpoint, entry);
    }
  };
  // Ignore failures here. The next lookup of `MusterReplica` reports them.
  try {
    Ice::uncheckedCast<Ice::LocatorPrx>(locator)->findObjectByIdAsync({"Locator", instance_name_}, on_answer,
                                                                      [](const std::exception_ptr&) {});
  } catch (const Ice::Exception&) {
    // Ignore the failure to send: the node is shutting down, or the connection has closed.
  }
}

std::shared_ptr<Ice::LocatorPrx> replica_search::locator_of(const std::string& replica) {
  const mutex_guard lock{mutex_};
  std::shared_ptr<Ice::LocatorPrx> best;
  std::tuple<bool, bool, bool> best_rank;
  for (const auto& [endpoint, entry] : locators_) {
    // Skip the discovery plug-in's locator, because it may lead to any replica.
    if (entry.origin == node::found_by::discovery) continue;
    for (const auto& [text, known] : entry.addresses) {
      const std::tuple rank{known.replica == replica, known.is_exact, /*is_collocated=*/!entry.listed.endpoint};
      if (known.last_replica != replica || (best && rank <= best_rank)) continue;
      best = known.locator;
      best_rank = rank;
    }
  }
  return best;
}

void replica_search::forget(const std::set<std::string>& foreign_replicas) {
  const auto is_foreign_replica = [&](const auto& address) {
    return foreign_replicas.contains(address.second.replica);
  };
  const mutex_guard lock{mutex_};
  std::erase_if(locators_, [&](const auto& item) {
    return item.second.origin == node::found_by::referral &&
           std::ranges::any_of(item.second.addresses, is_foreign_replica);
  });
}

void replica_search::forget_all_but(const std::vector<node::protocol::member>& members) {
  std::set<std::pair<std::string, int>> kept;
  for (const auto& member : members) {
    // If a replica's client endpoints are unknown, any locator could belong to that replica, so forget none.
    if (member.client.is_null()) return;
    for (const auto& endpoint : ip_endpoints_of(member.client.view())) kept.emplace(endpoint.host, endpoint.port);
  }
  const auto is_in_use = [this](const auto& address)
                             MUSTER_REQUIRES(mutex_) { return connected_replicas_.contains(address.second.replica); };
  mutex_lock lock{mutex_};
  std::erase_if(locators_, [&](const auto& item) {
    const known_locator& entry = item.second;
    return entry.origin == node::found_by::referral && !kept.contains({entry.listed.host, entry.listed.port}) &&
           std::ranges::none_of(entry.addresses, is_in_use);
  });
  const auto connected = connected_replicas_;
  lock.unlock();
  for (const auto& member : members) {
    const auto client = muster::ice::to_proxy(communicator_, member.client.content()).value_or(nullptr);
    if (!client || !connected.contains(catalog::endpoints_text(member.address.internal.view()))) continue;
    add(client->ice_identity({"Locator", instance_name_}), node::found_by::referral);
  }
}

std::map<std::string, std::string> replica_search::failures() {
  std::map<std::string, std::string> out;
  const mutex_guard lock{mutex_};
  for (const auto& [endpoint, entry] : locators_) {
    for (const auto& [text, known] : entry.addresses) {
      if (!known.logged_failure.empty()) out.emplace(text, known.logged_failure);
    }
  }
  return out;
}

/// Describes a failed request for the log. Returns an empty string if the failure should not be logged.
std::string replica_search::describe_failure(const failed_attempt& attempt) const {
  const auto& failure = attempt.cause;
  try {
    std::rethrow_exception(failure);
  } catch (const Ice::CommunicatorDestroyedException&) {
    return {};
  } catch (const Ice::ObjectNotExistException&) {
    return fmt::format("the registry at this address is not named '{}'; check the instance name in Ice.Default.Locator",
                       instance_name_);
  } catch (const Ice::ObjectNotFoundException&) {
    return fmt::format(
        "no 'muster registry' named '{}' answers at this address; check Ice.Default.Locator, and note that this node "
        "cannot work with icegridregistry",
        instance_name_);
  } catch (const Ice::SecurityException& refusal) {
    if (!is_about_authority(refusal.reason)) return muster::ice::to_text(failure);
    return fmt::format(
        "this machine's certificate is from another authority than the replica's ({}); issue both from the same CA",
        muster::ice::to_text(failure));
  } catch (const Ice::ConnectionLostException&) {
    // With TLS, name both possible causes: under TLS 1.3, a rejected certificate looks just like a closed connection.
    if (!requires_tls_) return muster::ice::to_text(failure);
    return fmt::format(
        "the replica has stopped, or it refuses this machine's certificate, which may be from another authority ({}); "
        "check that the replica is running, and that both use the same CA",
        muster::ice::to_text(failure));
  } catch (...) {
    return attempt.reason();
  }
}

}  // namespace muster::grid::ice
