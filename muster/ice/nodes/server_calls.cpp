#include "muster/ice/nodes/server_calls.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include <IceGrid/UserAccountMapper.h>

#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::ice {
namespace {

constexpr duration call_timeout = std::chrono::seconds{5};

template <typename Proxy>
std::shared_ptr<Proxy> bounded_by(duration timeout, const std::shared_ptr<Ice::ObjectPrx>& proxy) {
  const auto ms = static_cast<int>(std::clamp<std::int64_t>(
      std::chrono::ceil<std::chrono::milliseconds>(timeout).count(), 1, std::numeric_limits<int>::max()));
  return Ice::uncheckedCast<Proxy>(proxy->ice_twoway()->ice_timeout(ms)->ice_invocationTimeout(ms));
}

}  // namespace

server_calls::server_calls(Ice::CommunicatorPtr communicator, accounts users,
                           std::function<void(grid_node::call_done)> done)
    : communicator_{std::move(communicator)}, users_{std::move(users)}, done_{std::move(done)} {}

void server_calls::perform(const grid_node::remote_call& call) {
  const answer finish = [this, server = call.server, ticket = call.ticket](const result<std::string>& outcome) {
    done_({server, ticket, outcome ? std::nullopt : std::optional{outcome.error()}, outcome.value_or("")});
  };
  try {
    std::visit([&](const auto& content) { start(content, finish); }, call.content);
  } catch (const Ice::LocalException&) {
    finish(fail(to_error(std::current_exception())));
  }
}

void server_calls::start(const grid_node::shut_down_process& call, const answer& finish) {
  const auto process = to_proxy(communicator_, call.process.content());
  if (!process) return finish(fail(process.error()));
  bounded_by<Ice::ProcessPrx>(call.timeout, *process)
      ->shutdownAsync([finish] { finish({}); },
                      [finish](const std::exception_ptr& failure) { finish(fail(to_error(failure))); });
}

void server_calls::start(const grid_node::set_properties& call, const answer& finish) {
  const auto process = to_proxy(communicator_, call.process.content());
  if (!process) return finish(fail(process.error()));
  bounded_by<Ice::PropertiesAdminPrx>(call_timeout, (*process)->ice_facet(call.facet))
      ->setPropertiesAsync(
          call.changes, [finish] { finish({}); },
          [finish](const std::exception_ptr& failure) { finish(fail(to_error(failure))); });
}

void server_calls::start(const grid_node::map_user& call, const answer& finish) {
  const auto& user = call.user.empty() ? users_.default_user : call.user;
  if (user.empty()) return finish({});
  result<std::string> unmapped;
  if (!call.user.empty()) {
    unmapped = fail(errc::not_found, "IceGrid.Node.{} has no account for user '{}'",
                    users_.mapper ? "UserAccountMapper" : "UserAccounts", user);
  }
  if (!users_.mapper) {
    const auto found = users_.by_user.find(user);
    return finish(found == users_.by_user.end() ? unmapped : found->second);
  }
  const auto failed = [finish, unmapped, user](const std::exception_ptr& failure) {
    try {
      std::rethrow_exception(failure);
    } catch (const IceGrid::UserAccountNotFoundException&) {
      finish(unmapped);
    } catch (...) {
      finish(
          fail(errc::unavailable, "IceGrid.Node.UserAccountMapper failed for user '{}': {}", user, to_text(failure)));
    }
  };
  bounded_by<IceGrid::UserAccountMapperPrx>(call_timeout, users_.mapper)->getUserAccountAsync(user, finish, failed);
}

}  // namespace muster::ice
