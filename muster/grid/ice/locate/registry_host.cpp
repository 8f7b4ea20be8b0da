#include "muster/grid/ice/locate/registry_host.hpp"

#include <utility>

#include <fmt/format.h>

#include "muster/grid/ice/locate/bootstrap_servant.hpp"
#include "muster/grid/ice/locate/discovery_servant.hpp"
#include "muster/grid/ice/locate/encoded_proxies.hpp"
#include "muster/grid/ice/locate/finder_servant.hpp"
#include "muster/grid/ice/locate/locator_registry_servant.hpp"
#include "muster/grid/ice/locate/locator_servant.hpp"
#include "muster/grid/ice/locate/published_host.hpp"
#include "muster/grid/ice/locate/query_servant.hpp"
#include "muster/grid/ice/locate/referring_servant.hpp"
#include "muster/grid/ice/locate/stock_refusal_servant.hpp"
#include "muster/grid/ice/locate/user_account_servant.hpp"
#include "muster/grid/registry/replica/replication_report.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {

namespace {

std::string adapter_name(std::string_view role) { return fmt::format("IceGrid.Registry.{}", role); }

void deactivate(const Ice::ObjectAdapterPtr& adapter) {
  if (!adapter) return;
  try {
    adapter->deactivate();
  } catch (const Ice::LocalException&) {
    // Ignore the exception: the communicator is being destroyed, which also deactivates its adapters.
  }
}

// Destroys `adapter` if it is set. This waits for the adapter's requests, so none of them may be slow.
void destroy(const Ice::ObjectAdapterPtr& adapter) {
  if (adapter) adapter->destroy();
}

}  // namespace

registry_host::registry_host(Ice::CommunicatorPtr communicator, registry_host_options options, ports dependencies,
                             callbacks handlers)
    : communicator_{std::move(communicator)},
      options_{std::move(options)},
      background_{dependencies.background},
      log_{dependencies.log},
      metrics_{dependencies.metrics},
      filters_{options_.filters ? options_.filters : std::make_shared<registry_filters>()},
      callbacks_{std::move(handlers)} {}

registry_host::~registry_host() = default;

result<std::unique_ptr<registry_host>> registry_host::make(Ice::CommunicatorPtr communicator,
                                                           registry_host_options options, ports dependencies,
                                                           callbacks handlers) {
  std::unique_ptr<registry_host> host{
      new registry_host{std::move(communicator), std::move(options), dependencies, std::move(handlers)}};
  if (auto internal = host->make_internal_adapter(); !internal) return fail(std::move(internal).error());
  return host;
}

result<Ice::ObjectAdapterPtr> registry_host::make_adapter(const std::string& name, bool is_enabled) {
  if (!is_enabled) return nullptr;
  const auto property = name + ".Endpoints";
  try {
    auto adapter = communicator_->createObjectAdapter(name);
    for (const auto& endpoint : adapter->getEndpoints()) {
      for (auto layer = endpoint->getInfo(); layer; layer = layer->underlying) {
        const auto tcp = std::dynamic_pointer_cast<Ice::TCPEndpointInfo>(layer);
        if (tcp) port_watch_.add(property, static_cast<std::uint16_t>(tcp->port));
      }
    }
    return publish_host(*adapter, options_.host_name).transform([&] { return adapter; });
  } catch (const Ice::Exception&) {
    return fail(errc::unavailable, "cannot listen at {}={}: {}", property,
                communicator_->getProperties()->getProperty(property), muster::ice::to_text(std::current_exception()));
  }
}

result<void> registry_host::make_internal_adapter() {
  auto adapter = make_adapter(adapter_name("Internal"), /*is_enabled=*/true);
  if (!adapter) return fail(std::move(adapter).error());
  internal_ = *std::move(adapter);
  const auto& settings = options_.settings;
  // IceGrid's own ("stock") nodes and replicas call this identity. The servant tells them that they cannot join.
  internal_->add(std::make_shared<stock_refusal_servant>(log_),
                 {"InternalRegistry-" + settings.replica_name, settings.instance_name});
  if (options_.user_accounts) {
    const auto mapper = std::make_shared<user_account_servant>(*options_.user_accounts);
    internal_->add(mapper, {"RegistryUserAccountMapper", settings.instance_name});
    internal_->add(mapper, {"RegistryUserAccountMapper-" + settings.replica_name, settings.instance_name});
  }
  return {};
}

registry::replica_report registry_host::endpoints() const {
  const auto& settings = options_.settings;
  auto out = registry::with_settings(/*report=*/{}, settings);
  out.host = options_.host_name;
  out.published.name = settings.replica_name;
  out.published.internal = published_endpoints(internal_);
  out.published.has_user_account_mapper = options_.user_accounts.has_value();
  const mutex_guard lock{mutex_};
  out.published.client = published_endpoints(client_ ? client_ : bootstrap_servant_);
  out.published.server = published_endpoints(server_);
  out.published.session_manager = published_endpoints(session_manager_);
  out.published.admin_session_manager = published_endpoints(admin_session_manager_);
  return out;
}

void registry_host::report_endpoints() {
  runtime_->strand().post([&replica = *runtime_, published = endpoints().published] {
    replica.edit_report([&](registry::replica_report& report) { report.published = published; });
  });
}

void registry_host::start() { internal_->activate(); }

void registry_host::publish_current_addresses() {
  mutex_lock lock{mutex_};
  const std::vector adapters{internal_, client_, server_, session_manager_, admin_session_manager_};
  lock.unlock();
  try {
    for (const auto& adapter : adapters) {
      if (!adapter || !communicator_->getProperties()->getProperty(adapter->getName() + ".PublishedHost").empty()) {
        continue;
      }
      adapter->refreshPublishedEndpoints();
      (void)publish_host(*adapter, options_.host_name);  // cannot fail without a `PublishedHost`
    }
    report_endpoints();
  } catch (const Ice::Exception&) {
    exit_unless_closed();
  }
}

void registry_host::close() {
  std::vector<Ice::ObjectAdapterPtr> adapters;
  {
    const mutex_guard lock{mutex_};
    is_closed_ = true;
    is_open_ = false;
    adapters = {discovery_, client_, server_, session_manager_, admin_session_manager_};
  }
  for (const auto& adapter : adapters) deactivate(adapter);
  filters_->close();
}

bool registry_host::is_closed() const {
  const mutex_guard lock{mutex_};
  return is_closed_;
}

void registry_host::on_serving() {
  const auto open_soon = [this] { background_.post([this] { open(); }); };
  options_.icegrid != nullptr ? options_.icegrid->when_reached(open_soon) : open_soon();
}

void registry_host::on_awaits_bootstrap(bool awaits) {
  background_.post([this, awaits] { awaits ? open_for_bootstrap() : destroy(replace_bootstrap(nullptr)); });
}

Ice::ObjectAdapterPtr registry_host::replace_bootstrap(Ice::ObjectAdapterPtr adapter) {
  const mutex_guard lock{mutex_};
  return std::exchange(bootstrap_servant_, std::move(adapter));
}

void registry_host::open_for_bootstrap() {
  auto adapter = make_adapter(adapter_name("Client"), /*is_enabled=*/true);
  if (!adapter) return on_exit_required(adapter.error().message);
  replace_bootstrap(*std::move(adapter));
  const auto& settings = options_.settings;
  try {
    const Ice::Identity replica{"MusterReplica", settings.instance_name};
    bootstrap_servant_->add(std::make_shared<bootstrap_servant>(settings.replica_name, replica, internal_),
                            {"Locator", settings.instance_name});
    report_endpoints();  // a bootstrap needs to know at which addresses each server is listed
    bootstrap_servant_->activate();
  } catch (const Ice::Exception&) {
    exit_unless_closed();
  }
}

void registry_host::on_exit_required(std::string message) {
  if (callbacks_.on_end) callbacks_.on_end(std::move(message));
}

void registry_host::open() {
  if (auto created = make_adapters(); !created) {
    if (!is_closed()) on_exit_required(created.error().message);
    return;
  }
  try {
    add_own_servants();
    const auto& settings = options_.settings;
    const auto locator =
        Ice::uncheckedCast<Ice::LocatorPrx>(client_->createDirectProxy({"Locator", settings.instance_name}));
    const servant_context context{settings,         communicator_,          *runtime_, client_,     server_, internal_,
                                  session_manager_, admin_session_manager_, locator,   background_, log_};
    for (const auto& add : callbacks_.add_servants) {
      if (const auto added = add(context); !added) {
        on_exit_required(added.error().message);
        return;
      }
    }
  } catch (const Ice::Exception&) {
    exit_unless_closed();
    return;
  }
  // Even the first client must find this replica's well-known objects. So the adapters take requests only after
  // the service has published the new endpoints. `describe` serves only as a barrier: the service handles calls in
  // order, so the callback runs after `report_endpoints` has taken effect.
  report_endpoints();
  runtime_->roles().handle_listening();
  runtime_->describe([this](const replication::status&) { background_.post([this] { activate_adapters(); }); });
}

void registry_host::exit_unless_closed() {
  try {
    throw;
  } catch (const Ice::ObjectAdapterDeactivatedException&) {
    // Not an error: `close` has deactivated the adapter meanwhile.
  } catch (const Ice::CommunicatorDestroyedException&) {
  } catch (const Ice::Exception&) {
    on_exit_required(
        fmt::format("the replica cannot start serving clients: {}", muster::ice::to_text(std::current_exception())));
  }
}

void registry_host::activate_adapters() {
  try {
    for (const auto& adapter : {client_, server_, session_manager_, admin_session_manager_}) {
      if (adapter) adapter->activate();
    }
  } catch (const Ice::Exception&) {
    exit_unless_closed();
    return;
  }
  {
    const mutex_guard lock{mutex_};
    if (is_closed_) return;
    is_open_ = true;
  }
  open_discovery();
  if (callbacks_.on_ready) callbacks_.on_ready();
}

result<void> registry_host::make_adapters() {
  const auto& configured = options_.settings.endpoints;
  auto client = make_adapter(adapter_name("Client"), /*is_enabled=*/true);
  if (!client) return fail(std::move(client).error());
  auto server = make_adapter(adapter_name("Server"), /*is_enabled=*/true);
  if (!server) return fail(std::move(server).error());
  auto session_manager = make_adapter(adapter_name("SessionManager"), !configured.session_manager.empty());
  if (!session_manager) return fail(std::move(session_manager).error());
  auto admin_session_manager =
      make_adapter(adapter_name("AdminSessionManager"), !configured.admin_session_manager.empty());
  if (!admin_session_manager) return fail(std::move(admin_session_manager).error());

  const mutex_guard lock{mutex_};
  if (is_closed_) {
    for (const auto& unused : {*client, *server, *session_manager, *admin_session_manager}) destroy(unused);
    return fail(errc::unavailable, "the replica was shut down while it was opening its ports");
  }
  client_ = *std::move(client);
  server_ = *std::move(server);
  session_manager_ = *std::move(session_manager);
  admin_session_manager_ = *std::move(admin_session_manager);
  return {};
}

void registry_host::add_own_servants() {
  const auto& settings = options_.settings;
  const auto& instance = settings.instance_name;
  // Other replicas and nodes look up this identity at the locator to learn this replica's internal endpoints.
  auto replica = [internal = internal_, instance] {
    return published_endpoints(internal).with_identity({"MusterReplica", instance});
  };
  auto* const icegrid = options_.icegrid;
  const auto for_clients = [&](const std::shared_ptr<Ice::Object>& servant) {
    const auto referring = with_referrals(servant, *runtime_, settings.replica_name);
    return icegrid != nullptr ? with_icegrid_peers(referring, *icegrid) : referring;
  };
  const auto locator = for_clients(
      std::make_shared<locator_servant>(*runtime_, metrics_, log_, *filters_,
                                        locator_servant_options{std::move(replica), options_.seed,
                                                                /*logs_unknown=*/settings.trace.locator > 0, icegrid}));
  client_->add(locator, {"Locator", instance});
  client_->add(locator, {"Locator-" + settings.replica_name, instance});
  client_->add(for_clients(std::make_shared<query_servant>(*runtime_, metrics_, *filters_, options_.seed + 1)),
               {"Query", instance});
  client_->add(std::make_shared<finder_servant>(*runtime_), {"LocatorFinder", "Ice"});
  const auto registry = std::make_shared<locator_registry_servant>(*runtime_, metrics_, log_, settings);
  server_->add(icegrid != nullptr ? with_icegrid_registrations(registry, *icegrid, *runtime_) : registry,
               {"LocatorRegistry", instance});
}

void registry_host::open_discovery() {
  const auto& discovery = options_.settings.discovery;
  if (!discovery.enabled) return;
  Ice::ObjectAdapterPtr adapter;
  try {
    adapter = communicator_->createObjectAdapter(adapter_name("Discovery"));
    adapter->add(std::make_shared<discovery_servant>(*runtime_, communicator_, log_, options_.settings.trace.discovery),
                 {"Lookup", "IceLocatorDiscovery"});
    {
      const mutex_guard lock{mutex_};
      if (!is_closed_) discovery_ = adapter;
    }
    if (!discovery_) {
      destroy(adapter);
      return;
    }
    adapter->activate();
  } catch (const Ice::Exception&) {
    // This is only a warning, because clients that are configured with the registry's address do not need discovery.
    log_.write(event{severity::warning, "discovery_unavailable"}
                   .with("endpoints", discovery.endpoints)
                   .with("message", fmt::format("this replica cannot answer multicast discovery ({}); fix multicast, "
                                                "or set IceGrid.Registry.Discovery.Enabled=0",
                                                muster::ice::to_text(std::current_exception()))));
    destroy(adapter);
  }
}

}  // namespace muster::grid::ice
