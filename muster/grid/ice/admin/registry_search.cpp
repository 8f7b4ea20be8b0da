#include "muster/grid/ice/admin/registry_search.hpp"

#include <algorithm>

#include <Ice/Ice.h>

#include "muster/grid/ice/locate/registry_alias.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/ice/base/proxies.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::ice {
namespace {

constexpr std::chrono::milliseconds registry_connect_timeout{10'000};

std::string replica_key_of(const std::shared_ptr<Ice::ObjectPrx>& registry) {
  std::string key;
  for (const auto& endpoint : registry ? registry->ice_getEndpoints() : Ice::EndpointSeq{}) key += endpoint->toString();
  return key;
}

/// Returns a query that rejects the replicas in `asked`.
identity_query ask_for_other_than(std::set<std::string> asked) {
  return
      [asked = std::move(asked)](const peer_contact& peer, const proxy_handler& done, const exception_handler& failed) {
        const auto check = [=](const std::shared_ptr<Ice::ObjectPrx>& registry) {
          if (!asked.contains(replica_key_of(registry))) return done(nullptr);
          failed(std::make_exception_ptr(Ice::ObjectNotExistException{__FILE__, __LINE__}));
        };
        ask_for_client_endpoints(peer, check, failed);
      };
}

}  // namespace

void registry_search::run(const visitor& log_in) {
  if (!attempt([this] { return ask_locator({known_, std::min(timeout(), registry_connect_timeout)}); })) return;
  const auto offer = [&](const std::string& name) {
    return attempt([&] {
      const auto registry = find(name);
      return registry && log_in(registry, name);
    });
  };
  while (std::ranges::none_of(options_.names, offer) && ask_another_locator()) {
  }
}

std::chrono::milliseconds registry_search::timeout() const {
  const auto left = std::clamp<duration>(options_.deadline - os::now(), duration{1}, options_.step_timeout);
  return std::chrono::ceil<std::chrono::milliseconds>(left);
}

bool registry_search::attempt(const std::function<bool()>& step) {
  try {
    return step();
  } catch (const Ice::LocalException&) {
    failure_ = std::current_exception();
    has_timed_out_ |= is_one_of<Ice::TimeoutException>(failure_);
    return false;
  }
}

// Returns false if the replica that answers has been asked before.
bool registry_search::ask_locator(const peer_request& request) {
  // For a collocated replica, keep the published endpoints, by which Ice recognises that it is in this process.
  const auto reached = options_.is_collocated ? request.proxy : connect_or_throw(request);
  const auto locator =
      Ice::uncheckedCast<IceGrid::LocatorPrx>(reached)->ice_invocationTimeout(static_cast<int>(timeout().count()));
  try {
    own_ = locator->getLocalRegistry();
  } catch (const Ice::OperationNotExistException&) {
    own_ = nullptr;  // a plain Ice locator, which can still name the replicas
  }
  locator_ = locator;
  return asked_.insert(replica_key_of(own_)).second;
}

bool registry_search::ask_another_locator() {
  if (options_.is_collocated) return false;
  try {
    if (const auto all = locator_->findObjectById({"Locator", known_->ice_getIdentity().category})) {
      auto endpoints = known_->ice_getEndpoints();
      endpoints.append_range(all->ice_getEndpoints());
      known_ = known_->ice_endpoints(endpoints);
    }
  } catch (const Ice::Exception&) {
    // Continue with the endpoints that are known already.
  }
  try {
    // Use new connections, because the connector does not question a connection that it has accepted before.
    return ask_locator({.proxy = known_->ice_connectionId(Ice::generateUUID()),
                        .timeout = std::min(timeout(), registry_connect_timeout),
                        .question = ask_for_other_than(asked_)});
  } catch (const Ice::LocalException&) {
    return false;
  }
}

std::shared_ptr<Ice::ObjectPrx> registry_search::find(const std::string& name) {
  std::shared_ptr<Ice::ObjectPrx> registry = own_;
  try {
    if (name != own_registry) registry = locator_->findObjectById({name, known_->ice_getIdentity().category});
  } catch (const Ice::ObjectNotFoundException&) {
    return nullptr;
  }
  if (!registry || !offered_.insert(replica_key_of(registry)).second) return nullptr;
  return connect(registry)->ice_invocationTimeout(static_cast<int>(timeout().count()));
}

std::shared_ptr<Ice::ObjectPrx> registry_search::connect(const std::shared_ptr<Ice::ObjectPrx>& registry) const {
  if (options_.is_collocated) return registry;
  // If the locator's replica is the wanted one, stay on its connection: behind a tunnel or a published port, the
  // replica's own addresses are unreachable. A node's local locator has no sessions, which it shows by the alias.
  const auto connection = locator_->ice_getCachedConnection();
  const bool is_connected = connection && own_ && replica_key_of(own_) == replica_key_of(registry) &&
                            own_->ice_getIdentity().name != registry_alias;
  auto here = is_connected ? locator_->ice_identity(registry->ice_getIdentity()) : nullptr;
  // Still prefer a secure endpoint, so that the password is not sent in clear text.
  const bool may_upgrade = here && !muster::ice::is_secure(connection->getEndpoint()) &&
                           std::ranges::any_of(registry->ice_getEndpoints(), muster::ice::is_secure);
  if (here && !may_upgrade) return here;
  try {
    return connect_or_throw({.proxy = registry->ice_preferSecure(true),
                             .timeout = std::min(timeout(), registry_connect_timeout),
                             .question = ask_for_client_endpoints,
                             .fails_fast = options_.names.size() > 1});
  } catch (const Ice::LocalException&) {
    if (!here || !is_one_of<Ice::SocketException, Ice::TimeoutException, Ice::DNSException>(std::current_exception())) {
      throw;
    }
    return here;
  }
}

}  // namespace muster::grid::ice
