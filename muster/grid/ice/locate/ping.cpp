#include "muster/grid/ice/locate/ping.hpp"

#include <memory>

#include <Ice/Ice.h>
#include <IceGrid/Registry.h>

#include "muster/grid/ice/locate/locator_failure.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/ice/base/client_communicator.hpp"

namespace muster::grid::ice {

namespace {

ping_answer ping_endpoint(const std::shared_ptr<Ice::ObjectPrx>& proxy, duration timeout,
                          const std::function<instant()>& now) {
  ping_answer answer;
  answer.endpoint = proxy->ice_getEndpoints().front()->toString();
  try {
    const auto locator = Ice::uncheckedCast<IceGrid::LocatorPrx>(connect_or_throw({proxy, timeout}));
    const auto registry = locator->getLocalRegistry();
    if (!registry) {
      answer.failure = "the locator answers, but its registry does not serve clients yet";
      return answer;
    }
    answer.registry = locator->ice_getCommunicator()->identityToString(registry->ice_getIdentity());
    const auto start_time = now();
    locator->ice_ping();
    answer.round_trip = now() - start_time;
    answer.is_up = true;
  } catch (const Ice::Exception&) {
    answer.failure = explain_unreachable(std::current_exception()).message;
  }
  return answer;
}

}  // namespace

result<std::vector<ping_answer>> ping_locator(const std::string& proxy_text, duration timeout,
                                              const std::function<instant()>& now,
                                              const config::property_map& properties) {
  auto communicator = muster::ice::make_client_communicator(properties, proxy_text);
  if (!communicator) return fail(std::move(communicator).error());
  const Ice::CommunicatorHolder holder{*communicator};

  Ice::EndpointSeq endpoints;
  std::shared_ptr<Ice::ObjectPrx> locator;
  try {
    locator = (*communicator)->stringToProxy(proxy_text);
    if (locator) endpoints = locator->ice_getEndpoints();
    if (endpoints.empty()) {
      return fail(errc::invalid_argument,
                  "'{}' names no endpoint; a locator's proxy looks like MusterGrid/Locator:tcp -h host -p 4061",
                  proxy_text);
    }
  } catch (const Ice::Exception&) {
    return fail(explain_bad_locator(std::string{proxy_text}));
  }

  std::vector<ping_answer> answers;
  answers.reserve(endpoints.size());
  for (const auto& endpoint : endpoints)
    answers.push_back(ping_endpoint(locator->ice_endpoints({endpoint}), timeout, now));
  return answers;
}

}  // namespace muster::grid::ice
