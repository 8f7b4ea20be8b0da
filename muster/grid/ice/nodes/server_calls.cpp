#include "muster/grid/ice/nodes/server_calls.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include <IceGrid/UserAccountMapper.h>

#include "muster/base/duration_text.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

constexpr duration call_timeout = std::chrono::seconds{5};

template <typename Proxy>
std::shared_ptr<Proxy> with_timeout(duration timeout, const std::shared_ptr<Ice::ObjectPrx>& proxy) {
  const auto timeout_ms = static_cast<int>(std::clamp<std::int64_t>(
      std::chrono::ceil<std::chrono::milliseconds>(timeout).count(), 1, std::numeric_limits<int>::max()));
  return Ice::uncheckedCast<Proxy>(proxy->ice_twoway()->ice_timeout(timeout_ms)->ice_invocationTimeout(timeout_ms));
}

}  // namespace

server_calls::server_calls(Ice::CommunicatorPtr communicator, accounts users)
    : communicator_{std::move(communicator)}, accounts_{std::move(users)} {}

void server_calls::start(const node::ping_adapter& call, const answer_callback& finish) {
  const auto adapter = muster::ice::to_proxy(communicator_, call.proxy.content());
  if (!adapter) return finish(fail(adapter.error()));
  const auto on_failure = [finish, timeout = call.timeout](const std::exception_ptr& failure) {
    try {
      std::rethrow_exception(failure);
    } catch (const Ice::TimeoutException&) {
      finish(fail(errc::timed_out, "no answer to a ping within {}", to_duration_text(timeout)));
    } catch (const Ice::ConnectFailedException&) {
      finish(fail(muster::ice::to_error(failure)));
    } catch (...) {
      // Count all other errors as a successful ping, because they do not show that the server is down. The server may
      // have answered that it lacks the object or does not trust this node, or this node may lack the adapter's
      // transport.
      finish({});
    }
  };
  with_timeout<Ice::ObjectPrx>(call.timeout, *adapter)->ice_pingAsync([finish] { finish({}); }, on_failure);
}

void server_calls::start(const node::shut_down_process& call, const answer_callback& finish) {
  const auto process = muster::ice::to_proxy(communicator_, call.process.content());
  if (!process) return finish(fail(process.error()));
  with_timeout<Ice::ProcessPrx>(call.timeout, *process)
      ->shutdownAsync([finish] { finish({}); },
                      [finish](const std::exception_ptr& failure) { finish(fail(muster::ice::to_error(failure))); });
}

void server_calls::start(const node::set_properties& call, const answer_callback& finish) {
  const auto process = muster::ice::to_proxy(communicator_, call.process.content());
  if (!process) return finish(fail(process.error()));
  with_timeout<Ice::PropertiesAdminPrx>(call_timeout, (*process)->ice_facet(call.facet))
      ->setPropertiesAsync(
          call.changes, [finish] { finish({}); },
          [finish](const std::exception_ptr& failure) { finish(fail(muster::ice::to_error(failure))); });
}

void server_calls::start(const node::map_user& call, const answer_callback& finish) {
  const auto& user = call.user.empty() ? accounts_.default_user : call.user;
  if (user.empty()) return finish({});
  result<std::string> result_if_no_account;  // A missing account is an error only if the call names a user.
  if (!call.user.empty()) {
    result_if_no_account = fail(errc::not_found, "IceGrid.Node.{} has no account for user '{}'",
                                accounts_.mapper ? "UserAccountMapper" : "UserAccounts", user);
  }
  if (!accounts_.mapper) {
    const auto found = accounts_.by_user.find(user);
    return finish(found == accounts_.by_user.end() ? result_if_no_account : found->second);
  }
  const auto on_failure = [finish, result_if_no_account, user](const std::exception_ptr& failure) {
    try {
      std::rethrow_exception(failure);
    } catch (const IceGrid::UserAccountNotFoundException&) {
      finish(result_if_no_account);
    } catch (...) {
      finish(fail(errc::unavailable, "IceGrid.Node.UserAccountMapper failed for user '{}': {}", user,
                  muster::ice::to_text(failure)));
    }
  };
  with_timeout<IceGrid::UserAccountMapperPrx>(call_timeout, accounts_.mapper)
      ->getUserAccountAsync(user, finish, on_failure);
}

}  // namespace muster::grid::ice
