#include "muster/grid/ice/locate/communicator.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "muster/config/number_text.hpp"
#include "muster/ice/base/event_logger.hpp"
#include "muster/ice/base/properties.hpp"
#include "muster/ice/base/reply_size.hpp"
#include "muster/ice/base/start_failure.hpp"
#include "muster/ice/base/tls_plugin.hpp"

namespace muster::grid::ice {

namespace {

constexpr std::array<std::string_view, 6> adapter_roles{
    "Client", "Server", "Internal", "SessionManager", "AdminSessionManager", "Discovery"};

// Sets properties: `set_default` keeps the operator's value, `force` replaces it. An empty value counts as not set.
class property_setter {
 public:
  explicit property_setter(config::property_map& properties) noexcept : properties_{properties} {}

  void set_default(const std::string& name, std::string_view value) {
    auto& current = properties_[name];
    if (current.empty()) current = value;
  }
  void force(const std::string& name, std::string_view value) { properties_[name] = value; }
  [[nodiscard]] bool has(const std::string& name) const { return !value(name).empty(); }
  [[nodiscard]] std::string value(const std::string& name) const { return config::value_of(properties_, name); }
  // If the property `plugin` is "1", replaces it by `entry_point`. Ice for C++ needs the entry point to load a plug-in.
  // "1" works only in Ice's scripting languages, which have the plug-in built in.
  void set_entry_point(const std::string& plugin, std::string_view entry_point) {
    if (has(plugin) && properties_[plugin] == "1") properties_[plugin] = entry_point;
  }

 private:
  config::property_map& properties_;
};

bool needs_tls(const daemon::registry_settings& settings) {
  const auto& endpoints = settings.endpoints;
  return muster::ice::has_secure_endpoint(endpoints.client) || muster::ice::has_secure_endpoint(endpoints.server) ||
         muster::ice::has_secure_endpoint(endpoints.internal) ||
         muster::ice::has_secure_endpoint(endpoints.session_manager) ||
         muster::ice::has_secure_endpoint(endpoints.admin_session_manager) ||
         muster::ice::has_secure_endpoint(settings.locator.default_locator) ||
         muster::ice::has_secure_endpoint(settings.icegrid_locator);
}

// Returns the size limit, in KB, for messages from other replicas: `general_limit`, but at least 64 MB. Replication
// needs only 320 KB. But a slave also forwards servers' registrations, which can be as large as the slave's
// `Ice.MessageSizeMax`, and that may exceed `general_limit`. The size cannot be unlimited, because Ice allocates as
// much memory as a message's header asks for, even if the sender is unknown.
std::string internal_message_size_max(const std::string& general_limit) {
  constexpr std::int64_t min_kb = 65536;
  const auto kb = config::parse_integer(general_limit).value_or(0);
  return fmt::to_string(std::max(kb, min_kb));
}

void set_adapter_properties(const daemon::registry_settings& settings, property_setter& setter) {
  const auto& endpoints = settings.endpoints;
  setter.force("IceGrid.Registry.Client.Endpoints", endpoints.client);
  setter.force("IceGrid.Registry.Server.Endpoints", endpoints.server);
  setter.force("IceGrid.Registry.Internal.Endpoints", endpoints.internal);
  setter.force("IceGrid.Registry.SessionManager.Endpoints", endpoints.session_manager);
  setter.force("IceGrid.Registry.AdminSessionManager.Endpoints", endpoints.admin_session_manager);
  setter.force("IceGrid.Registry.Discovery.Endpoints", settings.discovery.endpoints);
  for (const auto name : adapter_roles) {
    const auto prefix = fmt::format("IceGrid.Registry.{}.", name);
    setter.force(prefix + "AdapterId", "");
    setter.force(prefix + "ReplicaGroupId", "");
    // Each adapter has its own thread pool, so its requests never wait for those of another adapter.
    setter.set_default(prefix + "ThreadPool.Size", "1");
  }
  // Serialize dispatch, so that each server's registrations and each replica's messages are handled in order of
  // arrival.
  setter.force("IceGrid.Registry.Server.ThreadPool.Serialize", "1");
  setter.force("IceGrid.Registry.Internal.ThreadPool.Serialize", "1");
  setter.set_default("IceGrid.Registry.Internal.MessageSizeMax",
                     internal_message_size_max(setter.value("Ice.MessageSizeMax")));

  const auto& sessions = settings.sessions;
  if (sessions.session_timeout) {
    setter.set_default("IceGrid.Registry.Client.ACM.Timeout", fmt::to_string(sessions.session_timeout->count()));
  }
  // Heartbeats keep a Glacier2 router's connection open, so a closed connection means that the router has stopped.
  for (const std::string_view name : {"SessionManager", "AdminSessionManager"}) {
    setter.set_default(fmt::format("IceGrid.Registry.{}.ACM.Heartbeat", name), "3");  // HeartbeatAlways
  }
  setter.set_default("IceGrid.Registry.Server.ACM.Timeout", "30");
  setter.set_default("IceGrid.Registry.Internal.ACM.Timeout", fmt::to_string(sessions.replica_session_timeout.count()));
}

// Sets the properties that registry replicas and node daemons have in common.
void set_daemon_properties(const daemon::locator_settings& locator, property_setter& setter) {
  // Keep Ice from opening syslog a second time, with Ice's default facility. This program writes to syslog itself.
  setter.force("Ice.UseSyslog", "");
  // Turn off Ice's warning about unused properties. This program reads its properties without Ice, so Ice would report
  // them as unused.
  setter.force("Ice.Warn.UnusedProperties", "");
  setter.force("Ice.ServerIdleTime", "0");
  // Delays the admin adapter, so that this program can first install a `Process` facet that ends the process cleanly.
  setter.force("Ice.Admin.DelayCreation", "1");
  // This enables the admin facets but opens no port: administrators reach the facets through their sessions.
  setter.set_default("Ice.Admin.Enabled", "1");
  // The `Logger` facet uses a communicator of its own to send log messages. If a remote logger is stuck, these timeouts
  // limit how many messages queue up and how long a shutdown takes.
  setter.set_default("Ice.Admin.Logger.Properties", "Ice.Override.Timeout=5000 Ice.Override.CloseTimeout=500");
  // A slave or a node receives messages from replicas on connections that it has opened itself. Ice dispatches such
  // messages in the client thread pool, which must keep their order.
  setter.force("Ice.ThreadPool.Client.Serialize", "1");
  // Turns off Ice's automatic retry. This program handles failed calls itself, and a retry would double each timeout.
  setter.set_default("Ice.RetryIntervals", "-1");
  // Keep Ice from logging each rejected request, because a client could fill the log that way. This program counts and
  // answers such requests.
  setter.set_default("Ice.Warn.Dispatch", "0");

  setter.set_entry_point("Ice.Plugin.IceLocatorDiscovery", "IceLocatorDiscovery:createIceLocatorDiscovery");
  if (locator.uses_discovery_plugin) {
    // The discovery plug-in does not use `peer_connector`, so it tries addresses one by one. Keep their order, because
    // a host's real address usually precedes those of its bridge interfaces.
    setter.set_default("Ice.Default.EndpointSelection", "Ordered");
    setter.set_default("Ice.Override.ConnectTimeout", "4000");
  }
  if (locator.uses_discovery_plugin && !locator.discovery_instance.empty()) {
    // Give the discovery plug-in the instance name. Otherwise it would use the first grid that answers.
    setter.set_default("IceLocatorDiscovery.InstanceName", locator.discovery_instance);
  }
}

config::property_map with_node_defaults(const daemon::node_settings& settings, config::property_map properties) {
  property_setter setter{properties};
  set_daemon_properties(settings.locator, setter);
  // An unresponsive replica delays the exit of this process by at most this time.
  setter.set_default("Ice.Override.CloseTimeout", "500");
  muster::ice::configure_tls_plugin(properties,
                                    muster::ice::has_secure_endpoint(settings.endpoints) ||
                                        muster::ice::has_secure_endpoint(settings.locator.default_locator) ||
                                        (settings.registry && needs_tls(*settings.registry)));
  return properties;
}

// Creates a communicator from the properties `completed`, which are `configured` plus this program's defaults and
// overrides. Error messages quote the `configured` values, because those are what the operator wrote.
result<Ice::CommunicatorPtr> initialize(const config::property_map& configured, const config::property_map& completed,
                                        event_log& log) {
  try {
    // Register the TLS plug-in, which is linked into the program. Ice loads it only if a property names it.
    Ice::registerIceSSL(/*loadOnInitialize=*/false);
    Ice::InitializationData init_data;
    init_data.properties = muster::ice::to_ice_properties(completed);
    init_data.logger = std::make_shared<muster::ice::event_logger>(log);
    auto communicator = Ice::initialize(init_data);
    muster::ice::set_large_reply_log(*communicator, log);
    return communicator;
  } catch (const Ice::Exception&) {
    return fail(errc::invalid_argument, "{}", muster::ice::explain_start_failure(configured, std::current_exception()));
  }
}

}  // namespace

config::property_map with_registry_defaults(const daemon::registry_settings& settings,
                                            config::property_map properties) {
  property_setter setter{properties};
  set_daemon_properties(settings.locator, setter);
  setter.force("Ice.ACM.Server.Close", "3");  // CloseOnInvocationAndIdle
  // An unresponsive client delays the exit of this process by at most this time.
  setter.set_default("Ice.Override.CloseTimeout", "2000");
  set_adapter_properties(settings, setter);
  muster::ice::configure_tls_plugin(properties, needs_tls(settings));
  return properties;
}

result<Ice::CommunicatorPtr> make_communicator(const daemon::registry_settings& settings,
                                               const config::property_map& properties, event_log& log) {
  return initialize(properties, with_registry_defaults(settings, properties), log);
}

result<Ice::CommunicatorPtr> make_communicator(const daemon::node_settings& settings,
                                               const config::property_map& properties, event_log& log) {
  return initialize(properties, with_node_defaults(settings, properties), log);
}

}  // namespace muster::grid::ice
