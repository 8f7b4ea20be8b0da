#include "muster/grid/ice/admin/admin_client.hpp"

#include <algorithm>
#include <exception>
#include <type_traits>

#include <Ice/Ice.h>
#include <IceGrid/Registry.h>
#include <boost/json/parse.hpp>

#include "muster/base/release.hpp"
#include "muster/grid/front_end/api/texts.hpp"
#include "muster/grid/ice/admin/api_servant.hpp"
#include "muster/grid/ice/admin/registry_search.hpp"
#include "muster/grid/ice/admin/request_context.hpp"
#include "muster/grid/ice/locate/locator_failure.hpp"
#include "muster/grid/ice/trust/login_guard.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::ice {
namespace {

constexpr int admin_request_timeout_ms = 30'000;
// The timeout for changing an application. It is long because the registry may stop servers before it answers.
constexpr int deployment_timeout_ms = 300'000;
constexpr int logout_timeout_ms = 2'000;

/// Converts the exception of a failed administrative call to an error. Call this in a `catch` block.
error admin_call_error() {
  try {
    throw;
  } catch (const IceGrid::ApplicationNotExistException& exception) {
    return {errc::not_found, fmt::format("the registry has no application '{}'", exception.name)};
  } catch (const IceGrid::DeploymentException& exception) {
    return {errc::conflict, muster::ice::to_one_line(exception.reason)};
  } catch (const IceGrid::AccessDeniedException& exception) {
    return {errc::locked,
            fmt::format("the session of '{}' holds the registry's update lock; try again when it has finished",
                        exception.lockUserId)};
  } catch (const Ice::Exception&) {
    return muster::ice::to_error(std::current_exception());
  }
}

template <typename Call>
result<std::invoke_result_t<Call>> request_value(const Call& call) {
  try {
    return call();
  } catch (const Ice::Exception&) {
    return fail(admin_call_error());
  }
}

template <typename Call>
result<void> request_change(const IceGrid::AdminPrx& admin, bool may_wait, const Call& call) {
  try {
    call(*admin.ice_invocationTimeout(may_wait ? -1 : deployment_timeout_ms));
    return {};
  } catch (const Ice::ConnectionLostException&) {
    if (may_wait) {
      return fail(errc::outcome_unknown,
                  "the connection to the master was lost, so the change's outcome is unknown; see `muster status`");
    }
    return fail(errc::outcome_unknown,
                "the connection to the registry was lost, so the change may or may not be stored; a registry also "
                "closes the connection if the application is larger than its Ice.MessageSizeMax");
  } catch (const Ice::InvocationTimeoutException&) {
    return fail(errc::outcome_unknown, "the registry did not answer in {} s, so the change may or may not be stored",
                deployment_timeout_ms / 1000);
  } catch (const Ice::Exception&) {
    return fail(admin_call_error());
  }
}

Ice::Context update_context(const char* style, const admin_client::waiting& wait) {
  Ice::Context context{{request_context::update, style}};
  if (wait) context[request_context::wait] = *wait;
  return context;
}

constexpr const char* master_registry = "Registry";

/// The names of the `Registry` objects at which a client may log in, in order of preference.
std::vector<std::string> registries_for(admin_client::purpose use, const std::string& replica) {
  using enum admin_client::purpose;
  if (replica.empty()) {
    return use == for_writing ? std::vector<std::string>{master_registry}
                              : std::vector<std::string>{master_registry, registry_search::own_registry};
  }
  if (use == for_promoting) return {master_registry, "Registry-" + replica};
  return {replica == "Master" ? master_registry : "Registry-" + replica};
}

/// Whether the replica that was found under `name` says that it has lost the master's role. IceGrid never says so.
bool has_stepped_down(const admin_client& client, const std::string& name, int timeout_ms) {
  std::string body;
  try {
    Ice::uncheckedCast<Muster::ApiPrx>(client.proxy(), api_facet)
        ->ice_invocationTimeout(timeout_ms)
        ->call("GET", "/api/v1/caller", "", body);
  } catch (const Ice::RequestFailedException&) {
    return false;
  }
  boost::json::error_code ignored;
  const auto caller = boost::json::parse(body, ignored);
  const auto* master = caller.find_pointer("/master", ignored);
  const auto* phase = caller.find_pointer("/phase", ignored);
  return (name == master_registry && master != nullptr && master->is_null()) ||
         (name == registry_search::own_registry && phase != nullptr && *phase == "stepped_down");
}

/// Explains why a search has found no replica at which to log in.
error explain_failure(const registry_search& search, const std::string& peer, bool is_named,
                      const std::string& locator) {
  const auto cause = search.failure() ? explain_unreachable(search.failure()) : error{errc::unavailable, ""};
  if (!search.locator() || cause.code != errc::unavailable) {
    return {cause.code, fmt::format("{} cannot be reached at the locator '{}': {}", peer, locator, cause.message)};
  }
  std::string_view reason = "it is down, or the locator does not know it";
  if (search.failure()) {
    reason = is_one_of<Ice::InvocationTimeoutException>(search.failure())
                 ? "it does not complete the login, perhaps because its disk or its permissions verifier hangs"
                 : "the locator answers, but the replica does not answer at its published address; if it runs, give "
                   "a locator that leads to it directly";
  }
  return {errc::unavailable,
          fmt::format("{} cannot be reached: {}; {}", peer, reason,
                      is_named
                          ? "`muster replicas list` shows the replicas"
                          : "if the master has failed, restart it, or replace it with `muster replicas promote NAME`")};
}

bool logs_in_by_certificate(Ice::Properties& properties) {
  return properties.getPropertyAsInt("IceGridAdmin.AuthenticateUsingSSL") > 0;
}

std::shared_ptr<IceGrid::AdminSessionPrx> create_admin_session(const std::shared_ptr<Ice::ObjectPrx>& checked,
                                                               Ice::Properties& properties) {
  const auto registry = Ice::uncheckedCast<IceGrid::RegistryPrx>(checked);
  auto session =
      logs_in_by_certificate(properties)
          ? registry->createAdminSessionFromSecureConnection()
          : registry->createAdminSession(properties.getPropertyWithDefault("IceGridAdmin.Username", "muster"),
                                         properties.getPropertyWithDefault("IceGridAdmin.Password", "none"));
  // The registry ends a session that is idle for too long, so make the connection send heartbeats. The connection is
  // null if the registry runs in the same communicator.
  const auto connection = registry->ice_getCachedConnection();
  if (!connection) return session;
  if (const int timeout_s = registry->getSessionTimeout(); timeout_s > 0) {
    connection->setACM(timeout_s, Ice::ACMClose::CloseOff, Ice::ACMHeartbeat::HeartbeatAlways);
  }
  return session->ice_fixed(connection);
}

}  // namespace

admin_client::admin_client(const std::shared_ptr<Ice::ObjectPrx>& registry, Ice::Properties& properties)
    : session_{create_admin_session(registry, properties)->ice_invocationTimeout(registry->ice_getInvocationTimeout())},
      admin_{session_->getAdmin()->ice_invocationTimeout(admin_request_timeout_ms)} {
  // Bind the proxy to the session's connection, because a registry serves a session's objects only there.
  connection_ = session_->ice_getCachedConnection();
  if (connection_) admin_ = admin_->ice_fixed(connection_);
}

result<admin_client> admin_client::log_in(const Ice::CommunicatorPtr& communicator, purpose session_purpose,
                                          location where, const std::optional<error>& if_rejected,
                                          login_timeouts timeouts) {
  const std::string replica = communicator->getProperties()->getProperty("IceGridAdmin.Replica");
  const bool accepts_any_replica = replica.empty() && session_purpose == purpose::for_reading;
  const std::string default_peer = accepts_any_replica ? "the registry" : "the master";
  const std::string peer = replica.empty() ? default_peer : fmt::format("the replica '{}'", replica);
  const auto locator = communicator->getDefaultLocator();
  if (!locator) {
    return fail(errc::invalid_argument,
                "Ice.Default.Locator is not set; set it to the registry's locator, such as 'INSTANCE/Locator:tcp -h "
                "HOST -p 4061'");
  }
  const auto names = registries_for(session_purpose, replica);
  const auto deadline = os::now() + timeouts.total;
  login_guard guard{*communicator};
  // A replica that has stepped down is the last resort: it is kept here while the search continues.
  std::optional<result<admin_client>> found;
  std::optional<registry_search> search;
  const auto try_login = [&](const std::shared_ptr<Ice::ObjectPrx>& registry, const std::string& name) {
    guard.note_locator(*search->locator());
    auto client = guard.check(registry).transform(
        [&](const auto& checked) { return admin_client{checked, *communicator->getProperties()}; });
    const bool is_final = !client || !has_stepped_down(*client, name, registry->ice_getInvocationTimeout());
    if (is_final || !found) found.emplace(std::move(client));
    return is_final;
  };
  try {
    const bool is_collocated = where == location::collocated;
    search.emplace(registry_search::options{locator, names, timeouts.first_attempt, instant_never, is_collocated})
        .run(try_login);
    if (!found && search->has_timed_out() && os::now() + timeouts.first_attempt < deadline) {
      // Use new connections, because the peer of an old one may have frozen.
      search
          .emplace(registry_search::options{locator->ice_connectionId(Ice::generateUUID()), names, timeouts.total,
                                            deadline, is_collocated})
          .run(try_login);
    }
    if (found) return *std::move(found);
    return fail(explain_failure(
        *search, peer, !replica.empty(),
        communicator->getProperties()->getPropertyWithDefault("Ice.Default.Locator", locator->ice_toString())));
  } catch (const IceGrid::PermissionDeniedException& exception) {
    if (if_rejected) return fail(*if_rejected);
    const bool uses_certificate = logs_in_by_certificate(*communicator->getProperties());
    return fail(errc::permission_denied, "{} refused to create an administrative session: {} (check {})", peer,
                exception.reason.empty() ? "it does not accept the credentials" : exception.reason,
                uses_certificate
                    ? "IceSSL.CertFile"
                    : "IceGridAdmin.Username and IceGridAdmin.Password, which --username and -p/--password set");
  } catch (const Ice::Exception&) {
    return fail(muster::ice::to_error(std::current_exception()));
  }
}

admin_client::~admin_client() {
  try {
    if (session_) session_->ice_invocationTimeout(logout_timeout_ms)->destroy();
  } catch (const Ice::Exception&) {
    // Ignore a failed logout, because the session also ends when its connection closes.
  }
}

result<std::vector<std::string>> admin_client::application_names() const {
  return request_value([&] { return admin_->getAllApplicationNames(); });
}

result<IceGrid::ApplicationInfo> admin_client::application(const std::string& name) const {
  return request_value([&] { return admin_->getApplicationInfo(name); });
}

result<std::vector<IceGrid::ApplicationInfo>> admin_client::applications() const {
  const auto names = application_names();
  if (!names) return fail(names.error());
  std::vector<IceGrid::ApplicationInfo> infos;
  for (const std::string& name : *names) {
    auto info = application(name);
    if (info) {
      infos.push_back(*std::move(info));
    } else if (info.error().code != errc::not_found) {  // skip an application that has just been removed
      return fail(info.error());
    }
  }
  std::ranges::stable_sort(infos, {}, &IceGrid::ApplicationInfo::createTime);
  return infos;
}

result<IceGrid::ApplicationDescriptor> admin_client::default_templates() const {
  return request_value([&] { return admin_->getDefaultApplicationDescriptor(); });
}

result<IceGrid::ServerState> admin_client::server_state(const std::string& id) const {
  return request_value([&] { return admin_->getServerState(id); });
}

result<int> admin_client::server_pid(const std::string& id) const {
  return request_value([&] { return admin_->getServerPid(id); });
}

result<std::vector<std::string>> admin_client::seen_nodes() const {
  return request_value([&] { return admin_->getAllNodeNames({{request_context::seen_nodes, "1"}}); });
}

result<void> admin_client::add(const IceGrid::ApplicationDescriptor& descriptor, const waiting& wait) const {
  return request_change(*admin_, wait.has_value(), [&](IceGrid::AdminPrx& admin) {
    admin.addApplication(descriptor, update_context(request_context::live, wait));
  });
}

result<void> admin_client::sync(const IceGrid::ApplicationDescriptor& descriptor, restarts policy, const waiting& wait,
                                running_rollout rollout, const std::string& rollout_id) const {
  return request_change(*admin_, wait || !rollout_id.empty(), [&](IceGrid::AdminPrx& admin) {
    auto context =
        update_context(policy == restarts::staggered ? request_context::staggered : request_context::restart, wait);
    if (!rollout_id.empty()) context[request_context::rollout] = rollout_id;
    if (rollout == running_rollout::ended) context[request_context::force] = "1";
    if (policy == restarts::refused) return admin.syncApplicationWithoutRestart(descriptor, context);
    admin.syncApplication(descriptor, context);
  });
}

result<front_end::api::response> admin_client::call(const front_end::api::request& asked) const {
  const int timeout_ms =
      asked.method != "GET" && front_end::api::waits_for_servers(asked.target) ? -1 : deployment_timeout_ms;
  const auto facet = Ice::uncheckedCast<Muster::ApiPrx>(admin_, api_facet)->ice_invocationTimeout(timeout_ms);
  try {
    front_end::api::response answer;
    answer.status = static_cast<unsigned>(facet->call(asked.method, asked.target, asked.body, answer.body));
    return answer;
  } catch (const Ice::FacetNotExistException&) {
    return fail(old_peer_refusal("the registry", "0.1.0"));
  } catch (const Ice::OperationNotExistException&) {
    return fail(errc::incompatible, "this command needs a registry that runs Muster, and this one runs IceGrid");
  } catch (const Ice::ObjectNotExistException&) {
    return fail(errc::unavailable, "the session with the registry has ended; run the command again");
  } catch (const Ice::Exception&) {
    abort();
    return fail(errc::outcome_unknown, "the registry has not answered: {}",
                muster::ice::to_text(std::current_exception()));
  }
}

bool admin_client::works(duration timeout) const {
  const auto timeout_ms = static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(timeout).count());
  // In all releases of Muster, a keep-alive passes through the thread that commits changes.
  return request_value([&] { return session_->ice_invocationTimeout(timeout_ms)->keepAlive(), true; }).has_value();
}

void admin_client::abort() const {
  if (connection_) connection_->close(Ice::ConnectionClose::Forcefully);
}

result<void> admin_client::remove(const std::string& name) const {
  return request_change(*admin_, /*may_wait=*/false, [&](IceGrid::AdminPrx& admin) { admin.removeApplication(name); });
}

}  // namespace muster::grid::ice
