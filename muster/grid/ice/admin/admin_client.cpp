#include "muster/grid/ice/admin/admin_client.hpp"

#include <algorithm>
#include <exception>
#include <type_traits>

#include <Ice/Ice.h>
#include <IceGrid/Registry.h>

#include "muster/grid/front_end/api/texts.hpp"
#include "muster/grid/ice/admin/api_servant.hpp"
#include "muster/grid/ice/admin/request_context.hpp"
#include "muster/grid/ice/locate/locator_failure.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/grid/ice/trust/login_guard.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::ice {
namespace {

constexpr int login_timeout_ms = 10'000;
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
    return {errc::conflict, to_one_line(exception.reason)};
  } catch (const IceGrid::AccessDeniedException& exception) {
    return {errc::locked,
            fmt::format("the session of '{}' holds the registry's update lock; try again when it has finished",
                        exception.lockUserId)};
  } catch (const Ice::Exception&) {
    return to_error(std::current_exception());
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
result<void> request_change(const IceGrid::AdminPrx& admin, const admin_client::waiting& wait, const Call& call) {
  try {
    call(*admin.ice_invocationTimeout(wait ? -1 : deployment_timeout_ms));
    return {};
  } catch (const Ice::ConnectionLostException&) {
    if (wait) {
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

/// Finds the `Registry` object at which a client logs in. Its functions throw Ice's exceptions.
class registry_finder {
 public:
  explicit registry_finder(admin_client::location where) noexcept : where_{where} {}

  void connect(const std::shared_ptr<Ice::LocatorPrx>& configured) {
    locator_ = Ice::uncheckedCast<IceGrid::LocatorPrx>(reach({configured, login_timeout}));
  }
  [[nodiscard]] const IceGrid::LocatorPrx& locator() const { return *locator_; }

  /// Returns the `Registry` object of `replica`, or null if the locator does not know that replica. An empty name means
  /// the master.
  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> find(const std::string& replica, bool fails_fast = false) const {
    const std::string name = replica.empty() ? "Registry" : "Registry-" + replica;
    try {
      return reach_registry(locator_->findObjectById({name, locator_->ice_getIdentity().category}), fails_fast);
    } catch (const Ice::ObjectNotFoundException&) {
      return nullptr;
    }
  }

  /// Finds the master, or else the named replica. An empty `replica` means the one behind the locator.
  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> find_master_or(const std::string& replica) const {
    try {
      if (auto master = find(/*replica=*/"", /*fails_fast=*/true)) return master;
    } catch (const Ice::LocalException&) {
      // The master or the locator is unreachable, so fall back to the named replica, or else to the locator's own. That
      // throws too if the locator is unreachable.
    }
    return replica.empty() ? reach_registry(locator_->getLocalRegistry(), /*fails_fast=*/false) : find(replica);
  }

  [[nodiscard]] bool locator_still_answers() const {
    const auto connection = locator_ ? locator_->ice_getCachedConnection() : nullptr;
    return connection && request_value([&] {
             return locator_->ice_fixed(connection)->ice_invocationTimeout(logout_timeout_ms)->ice_id();
           });
  }

 private:
  static constexpr std::chrono::milliseconds login_timeout{login_timeout_ms};

  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> reach(const peer_request& request) const {
    // For a collocated replica, keep the proxy's published endpoints, because Ice uses them to recognise that the
    // object is in this process.
    return where_ == admin_client::location::collocated ? request.proxy->ice_invocationTimeout(login_timeout_ms)
                                                        : connect_or_throw(request);
  }

  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> reach_registry(const std::shared_ptr<Ice::ObjectPrx>& published,
                                                               bool fails_fast) const {
    if (!published) return nullptr;
    // Prefer a secure endpoint, so that the password is not sent in clear text.
    auto registry = reach({.proxy = published->ice_preferSecure(true),
                           .timeout = login_timeout,
                           .question = ask_for_client_endpoints,
                           .fails_fast = fails_fast});
    registry->ice_ping();
    return registry;
  }

  const admin_client::location where_;
  std::shared_ptr<IceGrid::LocatorPrx> locator_;
};

bool logs_in_by_certificate(Ice::Properties& properties) {
  return properties.getPropertyAsInt("IceGridAdmin.AuthenticateUsingSSL") > 0;
}

std::shared_ptr<IceGrid::AdminSessionPrx> create_admin_session(const std::shared_ptr<Ice::ObjectPrx>& checked,
                                                               Ice::Properties& properties) {
  const auto registry = Ice::uncheckedCast<IceGrid::RegistryPrx>(checked);
  const auto session =
      logs_in_by_certificate(properties)
          ? registry->createAdminSessionFromSecureConnection()
          : registry->createAdminSession(properties.getPropertyWithDefault("IceGridAdmin.Username", "muster"),
                                         properties.getPropertyWithDefault("IceGridAdmin.Password", "none"));
  // The registry ends a session that is idle for too long, so make the connection send heartbeats. The connection is
  // null if the registry runs in the same communicator.
  const auto connection = registry->ice_getCachedConnection();
  if (!connection) return session->ice_invocationTimeout(admin_request_timeout_ms);
  if (const int timeout_s = registry->getSessionTimeout(); timeout_s > 0) {
    connection->setACM(timeout_s, Ice::ACMClose::CloseOff, Ice::ACMHeartbeat::HeartbeatAlways);
  }
  return session->ice_fixed(connection)->ice_invocationTimeout(admin_request_timeout_ms);
}

}  // namespace

result<admin_client> admin_client::log_in(const Ice::CommunicatorPtr& communicator, purpose session_purpose,
                                          location where, const std::optional<error>& if_rejected) {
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
  registry_finder finder{where};
  const auto fail_as_missing = [&](std::string_view reason) {
    return fail(errc::unavailable, "{} cannot be reached: {}; {}", peer, reason,
                replica.empty() ? "start the master, or replace it with `muster replicas promote NAME`"
                                : "`muster replicas list` shows the replicas");
  };
  try {
    finder.connect(locator);
    const auto registry = accepts_any_replica || session_purpose == purpose::for_promoting
                              ? finder.find_master_or(replica)
                              : finder.find(replica == "Master" ? "" : replica);
    if (!registry) return fail_as_missing("it is down, or the locator does not know it");
    login_guard guard{*communicator};
    guard.note_locator(finder.locator());
    const auto checked = guard.check(registry->ice_invocationTimeout(admin_request_timeout_ms));
    if (!checked) return fail(checked.error());
    admin_client client{create_admin_session(*checked, *communicator->getProperties())};
    client.admin_ = client.session_->getAdmin()->ice_invocationTimeout(admin_request_timeout_ms);
    // Bind the proxy to the session's connection, because a registry serves a session's objects only there.
    if (const auto connection = client.session_->ice_getCachedConnection()) {
      client.admin_ = client.admin_->ice_fixed(connection);
    }
    return client;
  } catch (const IceGrid::PermissionDeniedException& exception) {
    if (if_rejected) return fail(*if_rejected);
    const bool uses_certificate = logs_in_by_certificate(*communicator->getProperties());
    return fail(errc::permission_denied, "{} refused to create an administrative session: {} (check {})", peer,
                exception.reason.empty() ? "it does not accept the credentials" : exception.reason,
                uses_certificate ? "IceSSL.CertFile" : "IceGridAdmin.Username and IceGridAdmin.Password");
  } catch (const Ice::Exception&) {
    const auto cause = explain_unreachable(std::current_exception());
    if (cause.code == errc::unavailable && finder.locator_still_answers()) {
      return fail_as_missing("the locator answers, but the replica does not answer at its published address");
    }
    return fail(cause.code, "{} cannot be reached at the locator '{}': {}", peer,
                communicator->getProperties()->getPropertyWithDefault("Ice.Default.Locator", locator->ice_toString()),
                cause.message);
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
  return request_change(*admin_, wait, [&](IceGrid::AdminPrx& admin) {
    admin.addApplication(descriptor, update_context(request_context::live, wait));
  });
}

result<void> admin_client::sync(const IceGrid::ApplicationDescriptor& descriptor, restarts policy, const waiting& wait,
                                running_rollout rollout, const std::string& rollout_id) const {
  return request_change(*admin_, wait, [&](IceGrid::AdminPrx& admin) {
    auto context = update_context(policy == restarts::allowed ? request_context::restart : request_context::live, wait);
    if (!rollout_id.empty()) context[request_context::rollout] = rollout_id;
    if (rollout == running_rollout::ended) context[request_context::force] = "1";
    if (policy == restarts::refused) return admin.syncApplicationWithoutRestart(descriptor, context);
    admin.syncApplication(descriptor, context);
  });
}

result<api::response> admin_client::call(const api::request& asked) const {
  const int change_timeout_ms = api::waits_for_servers(asked.target) ? -1 : deployment_timeout_ms;
  const int timeout_ms = asked.method == "GET" ? login_timeout_ms : change_timeout_ms;
  const auto facet = Ice::uncheckedCast<Muster::ApiPrx>(admin_, api_facet)->ice_invocationTimeout(timeout_ms);
  try {
    api::response answer;
    answer.status = static_cast<unsigned>(facet->call(asked.method, asked.target, asked.body, answer.body));
    return answer;
  } catch (const Ice::FacetNotExistException&) {
    return fail(errc::incompatible, "this command needs a registry that runs Muster 0.2 or later");
  } catch (const Ice::OperationNotExistException&) {
    return fail(errc::incompatible, "this command needs a registry that runs Muster, and this one runs IceGrid");
  } catch (const Ice::ObjectNotExistException&) {
    return fail(errc::unavailable, "the session with the registry has ended; run the command again");
  } catch (const Ice::Exception&) {
    if (const auto connection = facet->ice_getCachedConnection()) connection->close(Ice::ConnectionClose::Forcefully);
    return fail(errc::outcome_unknown, "the registry has not answered: {}", to_text(std::current_exception()));
  }
}

result<void> admin_client::remove(const std::string& name) const {
  return request_change(*admin_, /*wait=*/{}, [&](IceGrid::AdminPrx& admin) { admin.removeApplication(name); });
}

}  // namespace muster::ice
