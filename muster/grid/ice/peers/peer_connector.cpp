#include "muster/grid/ice/peers/peer_connector.hpp"

#include <algorithm>
#include <future>  // tidy: allow, because a command waits for the connector's thread
#include <utility>

#include <Ice/Ice.h>

#include "muster/base/mutex.hpp"
#include "muster/grid/ice/peers/address_race.hpp"

namespace muster::grid::ice {

struct peer_connector::parts {
  endpoint_resolver resolver;
  address_dialler dialler;
  std::map<std::string, address_race::winner> winners{};
};

std::shared_ptr<peer_connector> peer_connector::of(const Ice::CommunicatorPtr& communicator) {
  constexpr auto name = "MusterPeerConnector";
  static checked_mutex mutex;
  const mutex_guard lock{mutex};
  const auto plugins = communicator->getPluginManager();
  if (std::ranges::count(plugins->getPlugins(), name) == 0) {
    plugins->addPlugin(name, std::make_shared<peer_connector>(communicator));
  }
  return std::static_pointer_cast<peer_connector>(plugins->getPlugin(name));
}

peer_connector::peer_connector(const Ice::CommunicatorPtr& communicator)
    : strand_{std::make_shared<os::strand>(os::strand::options{.name = "connector"})},
      parts_{new parts{{communicator, strand_}, {communicator, strand_}}} {}

peer_connector::~peer_connector() { strand_->stop(); }

void peer_connector::destroy() {
  strand_->stop();
  parts_.reset();  // breaks a reference cycle: the handlers of pending lookups may own this connector
}

void peer_connector::connect(peer_request request, std::function<void(const peer_outcome&)> done) {
  strand_->post([this, request = std::move(request), done = std::move(done)] {
    const address_race::ports ports{*strand_, parts_->resolver, parts_->dialler, parts_->winners};
    std::make_shared<address_race>(ports, request, done)->start();
  });
}

void peer_connector::resolve(Ice::EndpointPtr endpoint, duration timeout,
                             std::function<void(const std::vector<peer_address>&)> done, slow_lookup_handler on_slow) {
  strand_->post([this, endpoint = std::move(endpoint), timeout, done = std::move(done), on_slow = std::move(on_slow)] {
    parts_->resolver.resolve(endpoint, strand_->now() + timeout, done, on_slow);
  });
}

void peer_connector::add_shortcut(std::string published_host, peer_address listening) {
  strand_->post([this, host = std::move(published_host), listening = std::move(listening)] {
    parts_->resolver.add_shortcut(host, listening);
  });
}

void peer_connector::ask(peer_address address, peer_request request, std::function<void(const attempt_outcome&)> done) {
  strand_->post([this, address = std::move(address), request = std::move(request), done = std::move(done)] {
    parts_->dialler.dial(address, request, strand_->now() + request.timeout, done);
  });
}

bool peer_connector::must_check_name_of(const peer_address& address) const {
  return !address.name.empty() && parts_->dialler.checks_host_of(address);
}

std::shared_ptr<Ice::ObjectPrx> connect_or_throw(peer_request request) {
  auto promise = std::make_shared<std::promise<peer_outcome>>();
  auto future = promise->get_future();
  const auto connector = peer_connector::of(request.proxy->ice_getCommunicator());
  connector->connect(std::move(request),
                     [promise = std::move(promise)](const auto& outcome) { promise->set_value(outcome); });
  try {
    const auto outcome = future.get();
    if (!outcome) std::rethrow_exception(outcome.error().attempts.front().cause);
    return outcome->proxy;
  } catch (const std::future_error&) {
    // The promise is broken because destroying the communicator dropped the handler.
    throw Ice::CommunicatorDestroyedException{__FILE__, __LINE__};
  }
}

}  // namespace muster::grid::ice
