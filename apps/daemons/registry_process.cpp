#include "apps/daemons/registry_process.hpp"

#include <algorithm>
#include <chrono>
#include <future>
#include <utility>

#include "apps/common/application_file.hpp"
#include "apps/daemons/console_pages.hpp"
#include "apps/daemons/host_names.hpp"
#include "apps/daemons/recovery_options.hpp"
#include "apps/daemons/replica_database.hpp"
#include "muster/arbiter/connect.hpp"
#include "muster/grid/daemon/configured_hosts.hpp"
#include "muster/grid/daemon/encrypted_key.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/tls_endpoints.hpp"
#include "muster/grid/daemon/user_account_file.hpp"
#include "muster/grid/front_end/audit_log.hpp"
#include "muster/grid/front_end/first_token.hpp"
#include "muster/grid/ice/admin/process_facet.hpp"
#include "muster/grid/ice/admin/session_host.hpp"
#include "muster/grid/ice/locate/communicator.hpp"
#include "muster/grid/ice/plugins/filter_threads.hpp"
#include "muster/grid/ice/plugins/plugin_libraries.hpp"
#include "muster/grid/ice/trust/peer.hpp"
#include "muster/grid/registry/clients/allocations.hpp"
#include "muster/grid/registry/replica/replication_options.hpp"
#include "muster/grid/replication/store/backup_folder.hpp"
#include "muster/grid/replication/store/undecided_tails.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"
#include "muster/os/entropy.hpp"
#include "muster/os/file.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::apps {
namespace {

// Waits for one step of the shutdown, with a timeout in case a disk or a peer hangs.
void await_stop_step(const std::function<void(std::function<void()>)>& begin, event_log& log) {
  constexpr std::chrono::seconds stop_timeout{5};
  auto promise = std::make_shared<std::promise<void>>();
  auto ended = promise->get_future();
  begin([promise] { promise->set_value(); });
  if (ended.wait_for(stop_timeout) != std::future_status::ready) {
    log.write(event{severity::warning, "stop_overdue"}
                  .with("seconds", stop_timeout.count())
                  .with("message",
                        "a step of the shutdown timed out, so the replica stops without waiting for it; look for a "
                        "slow disk or an overloaded host"));
  }
}

grid::daemon::health to_health(const grid::registry::published_state& state, bool is_open, const std::string& replica) {
  return {.is_serving = state.is_serving && is_open && !state.is_stuck(),
          .replica = replica,
          .role = std::string{grid::replication::to_string(state.role)},
          .phase = std::string{grid::replication::to_string(state.phase)},
          .master = state.master_name,
          .term = state.term.number,
          .serial = state.serial.value(),
          .status_message = state.status_message,
          .problems = state.problems.size(),
          .waiting = waiting_reason(state, is_open)};
}

/// Resolves the other replicas' names before they are needed, so that a failover does not have to wait for DNS.
void prefetch_hosts_of_replicas(const grid::registry::published_state& state) {
  for (const auto& replica : state.replicas->replicas) {
    for (const auto* proxy : {&replica.published.internal, &replica.published.client}) {
      for (const auto& endpoint : ip_endpoints_of(proxy->view())) os::prefetch_host(std::string{endpoint.host});
    }
  }
}

/// Sets one field of the replica's report, from any thread.
template <typename Field, typename Value>
void report(grid::registry::replica_runtime& replica, Field field, Value value) {
  replica.strand().post([&replica, field, value = std::move(value)] {
    replica.edit_report([&](grid::registry::replica_report& own) { own.*field = value; });
  });
}

grid::front_end::password_verifier to_password_verifier(
    const std::shared_ptr<grid::ice::permissions_verifier>& verifier) {
  if (!verifier) return {};
  const auto check = [verifier](const std::string& user, const std::string& password, const auto& done) {
    verifier->check(user, password, /*context=*/{}, [done](const result<grid::ice::verdict>& verdict) {
      done(verdict.transform([](const grid::ice::verdict& given) { return given.is_allowed; }));
    });
  };
  return {check, verifier->accepts_all()};
}

std::string http_url(const grid::daemon::http_settings& http, std::uint16_t port) {
  if (!http.url.empty()) return http.url;
  const auto host = http.host == "0.0.0.0" || http.host == "::" ? os::host_name() : http.host;
  return fmt::format("{}://{}", http.uses_tls ? "https" : "http", grid::catalog::authority_of(host, port));
}

}  // namespace

// --- The setup and the storage ---

result<void> replica_setup::open_passwords(std::string_view property, const std::string& file,
                                           std::unique_ptr<grid::daemon::crypt_password_worker>& worker,
                                           grid::ice::password_check& check) {
  if (file.empty()) return {};
  auto loaded = grid::daemon::crypt_password_file::load(file);
  if (!loaded) return fail(loaded.error().code, "{}: {}", property, loaded.error().message);
  warnings.insert(warnings.end(), loaded->warnings().begin(), loaded->warnings().end());
  worker = std::make_unique<grid::daemon::crypt_password_worker>(std::move(*loaded));
  check = std::bind_front(&grid::daemon::crypt_password_worker::check, worker.get());
  return {};
}

result<void> replica_setup::apply() {
  host_options.settings = settings;
  host_options.host_name = os::host_name();
  host_options.seed = os::entropy_seed();
  auto opened = open_passwords("IceGrid.Registry.CryptPasswords", settings.client_permissions.crypt_passwords,
                               own_workers.client_passwords, passwords.client_passwords);
  if (!opened) return opened;
  opened = open_passwords("IceGrid.Registry.AdminCryptPasswords", settings.admin_permissions.crypt_passwords,
                          own_workers.admin_passwords, passwords.admin_passwords);
  if (!opened) return opened;
  if (!settings.access.token_file.empty()) {
    const auto tokens = grid::front_end::read_tokens(settings.access.token_file);
    if (!tokens) return fail(tokens.error().code, "Muster.Registry.Http.Tokens: {}", tokens.error().message);
  }
  if (!settings.user_accounts.empty()) {
    auto accounts = grid::daemon::load_user_accounts(settings.user_accounts);
    if (!accounts) return fail(accounts.error().code, "IceGrid.Registry.UserAccounts: {}", accounts.error().message);
    host_options.user_accounts = *std::move(accounts);
  }
  if (!settings.arbiter.kind.empty() && !settings.start.read_only) {
    auto port = arbiter::connect(settings.arbiter, settings.replication.takeover_timeout);
    if (!port) {
      return fail(port.error().code, "Muster.Registry.Arbiter={}: {}", settings.arbiter.kind, port.error().message);
    }
    own_workers.arbiter = *std::move(port);
  }
  if (auto resolved = grid::daemon::check_hosts(settings); !resolved) return resolved;
  if (auto usable = grid::daemon::check_encrypted_key(properties); !usable) return usable;
  host_options.filters = std::make_shared<grid::ice::registry_filters>(
      std::make_unique<grid::ice::filter_threads>(grid::ice::filter_threads::limits{}, log));
  facade = std::make_shared<grid::ice::plugin_facade>(host_options.filters);
  if (auto offered = grid::ice::offer_facade(properties, facade); !offered) return offered;
  if (settings.http && settings.http->uses_tls) {
    https_files = std::make_unique<net::tls_files>(properties, net::tls_use::https, log);
  }
  // Creating the communicator also reads the TLS certificates and keys, and initializes the plug-ins.
  auto made = grid::ice::make_communicator(settings, properties, log);
  if (!made) return fail(std::move(made).error());
  communicator = *std::move(made);
  inspections.open(communicator, [this] { process_lifetime.end(/*reason=*/{}); });
  try {
    if (const auto icegrid = communicator->stringToProxy(settings.icegrid_locator)) {
      host_options.icegrid = &bridge.emplace(icegrid);
    }
  } catch (const Ice::LocalException&) {
    return fail(errc::invalid_argument, "Muster.Registry.IceGrid.Locator: {}", ice::to_text(std::current_exception()));
  }
  certificate.use(ice::tls_context_of(communicator));
  if (settings.server_endpoints_require_role) ice::require_role_at(communicator, "IceGrid.Registry.Server");
  const auto warning = grid::daemon::check_tls_endpoints(properties);
  if (!warning) return fail(warning.error());
  tls_warning = *warning;
  if (!warning->empty()) warnings.push_back(*warning);
  // The permissions verifiers are created here only to check their proxies. An invalid proxy then shows at startup,
  // and not at the first login.
  const auto verifiers = grid::ice::make_verifiers(communicator, settings, passwords);
  return verifiers ? result<void>{} : fail(verifiers.error());
}

void replica_setup::close_communicator() {
  if (bridge) bridge->stop();
  if (facade) facade->attach(/*host=*/nullptr);
  inspections.close();  // destroys the communicator, because the inspector must release Ice's logger first
}

result<std::string> replica_storage::save(const grid::replication::save_tail& tail) {
  const auto file = directory.path() / tail.suggested_name;
  if (const auto marked = tail.needs_decision ? grid::replication::mark_undecided(file) : result<void>{}; !marked) {
    return fail(marked.error());
  }
  return os::save_file(file, tail.content).transform([&] { return file.string(); });
}

result<std::vector<std::string>> replica_storage::find_undecided() {
  return grid::replication::find_undecided_tails(directory.path());
}

result<std::string> replica_storage::save_database(const grid::registry::backup& data) {
  return save_beside_database(directory, settings, data);
}

void replica_storage::mark_stale(bool is_stale) { grid::replication::mark_stale(directory.path(), is_stale); }

// --- The core ---

result<void> replica_core::open(std::function<void()> on_ready, const own_node& node) {
  auto trusted = open_trust(node);
  if (!trusted) return fail(std::move(trusted).error());
  auto replication = grid::registry::to_replication_options(settings_);
  peers_ = grid::ice::replica_transport::make(setup_.communicator,
                                              {.instance_name = settings_.instance_name,
                                               .replica_name = settings_.replica_name,
                                               .locator_is_discovered = settings_.locator.uses_discovery_plugin,
                                               .search_timeout = settings_.replication.discovery_timeout,
                                               .forward_timeout = settings_.requests.forward_timeout,
                                               .in_flight_bytes_max = settings_.replication.in_flight_bytes_max,
                                               .requires_certificate_name = settings_.require_replica_certificate_name,
                                               .master_names = settings_.master_names,
                                               .keeps_role = replication.keeps_role,
                                               .can_bootstrap = replication.can_bootstrap && arbiter() == nullptr},
                                              log_);

  auto host = grid::ice::registry_host::make(
      setup_.communicator, setup_.host_options, {.background = background_, .log = log_, .metrics = setup_.metrics},
      {.add_servants = {std::bind_front(&replica_core::add_servants, this)},
       .on_ready = std::move(on_ready),
       .on_end = [this](std::string reason) { setup_.process_lifetime.end(std::move(reason)); }});
  if (!host) return fail(std::move(host).error());
  host_ = std::move(*host);
  host_->internal_adapter()->add(peers_->servant(), peers_->identity());
  peers_->set_own_proxy(host_->internal_adapter()->createDirectProxy(peers_->identity()));

  if (!settings_.replication.bootstraps_alone || arbiter() == nullptr) {
    replication.locators = peers_->configured_locators();
  }
  auto runtime =
      grid::registry::replica_runtime::make({.instance_name = settings_.instance_name,
                                             .own_report = host_->endpoints(),
                                             .dynamic_registration = settings_.dynamic_registration,
                                             .replication = std::move(replication),
                                             .sessions = {.sessions_max_per_kind = settings_.sessions.sessions_max},
                                             .nodes = {.logs_nodes = settings_.trace.node > 0,
                                                       .logs_servers = settings_.trace.server > 0,
                                                       .session_timeout = settings_.sessions.node_session_timeout,
                                                       .replication_timeout = settings_.replication.acknowledge_timeout,
                                                       .is_migrating = setup_.bridge.has_value()},
                                             .replica_trace = settings_.trace.replica,
                                             .observer_queue_max = settings_.sessions.observer_queue_max,
                                             .services = settings_.services,
                                             .arbiter_endpoints = arbiter::endpoints_of(settings_.arbiter),
                                             .accepts_deployments = settings_.accepts_deployments},
                                            {.strand = strand_,
                                             .store = *storage_.store,
                                             .peers = *peers_,
                                             .tails = storage_,
                                             .log = log_,
                                             .metrics = setup_.metrics,
                                             .listener = *host_,
                                             .audit = make_audit_sink(),
                                             .wall_clock_ms = os::wall_clock_ms,
                                             .prober = &prober_,
                                             .on_services_changed = [this] { announce_services(); },
                                             .arbiter = arbiter(),
                                             .known_agents = open_known_agents_store(storage_.directory, log_),
                                             .trust = *std::move(trusted),
                                             .on_other_database = node.on_other_database},
                                            os::entropy_seed());
  if (!runtime) return fail(std::move(runtime).error());
  runtime_ = std::move(*runtime);
  peers_->attach(*runtime_);
  host_->attach(*runtime_);
  runtime_->inspections().attach(std::bind_front(&inspector::inspect_this_process, &setup_.inspections));
  nodes_.emplace(host_->internal_adapter(), settings_, *runtime_, log_);
  open_administration();
  return {};
}

grid::registry::audit_sink replica_core::make_audit_sink() {
  const auto bytes_max = settings_.database.event_log_bytes_max;
  if (bytes_max == 0) return {};
  grid::replication::event_file_writer files{storage_.directory.path(), bytes_max};
  return std::bind_front(&grid::front_end::audit_log::append,
                         std::make_shared<grid::front_end::audit_log>(std::move(files), log_, setup_.metrics));
}

result<grid::registry::trust_ports> replica_core::open_trust(const own_node& node) {
  auto machines = open_state_store(storage_.directory, "machines", log_);
  auto revocations = open_state_store(storage_.directory, "revocations", log_);
  // Fail the start if the files of machines or revocations cannot be read, because the replica would accept revoked
  // certificates.
  if (!machines || !revocations) return fail(machines ? revocations.error() : machines.error());
  grid::registry::trust_ports out{*std::move(machines), *std::move(revocations), node.revoked};
  if (settings_.requires_roles) {
    const auto gate = grid::ice::install_revocation_gate(setup_.communicator, log_);
    out.enforce = std::bind_front(&grid::daemon::revocation_gate::set, gate);
    out.is_refused = std::bind_front(&grid::daemon::revocation_gate::is_refused, gate);
  }
  return out;
}

void replica_core::open_administration() {
  administration_ = std::make_shared<grid::registry::administration>(
      settings_, grid::registry::administration::ports{.runtime = *runtime_,
                                                       .log = log_,
                                                       .wall_clock_ms = os::wall_clock_ms,
                                                       .make_uuid = [] { return Ice::generateUUID(); },
                                                       .read_templates = read_default_templates});
  http_front_end_.emplace(std::bind_front(&replica_core::backend_on, this),
                          std::bind_front(&grid::ice::replica_transport::forward_route, peers_.get()), log_);
  peers_->offer_routes(std::bind_front(&grid::front_end::http_front_end::take_forwarded, &*http_front_end_));
  runtime_->agents().offer_routes(
      std::bind_front(&grid::front_end::http_front_end::take_from_agent, &*http_front_end_));
}

grid::front_end::api::backend replica_core::backend_on(executor& strand) const {
  return {settings_,
          *runtime_,
          strand,
          administration_,
          os::wall_clock_ms,
          std::bind_front(grid::front_end::read_event_page, storage_.directory.path()),
          setup_.metrics,
          [this] {
            grid::replication::mark_backed_up(storage_.directory.path());
            setup_.metrics.last_backup_seconds.set(grid::replication::time_of_last_backup(storage_.directory.path()));
          },
          std::bind_front(&grid::ice::replica_transport::forward_route, peers_.get())};
}

result<void> replica_core::add_servants(const grid::ice::servant_context& adapters) {
  auto passwords = setup_.passwords;
  passwords.locator = adapters.locator;
  const auto verifiers = grid::ice::make_verifiers(setup_.communicator, settings_, passwords);
  if (!verifiers) return fail(verifiers.error());
  http_front_end_->set_verifier(to_password_verifier(verifiers->admin));
  const auto sessions = grid::ice::add_administration(adapters, administration_, *verifiers);
  setup_.facade->attach(sessions);
  const auto replica = backend_on(routes_);
  sessions->offer_api([this, replica](const grid::registry::requester& caller, grid::front_end::api::request asked,
                                      const grid::front_end::api::responder& done) {
    const auto posted = routes_.try_post([=, asked = std::move(asked)] {
      grid::front_end::api::handle(replica, caller, grid::front_end::api::right::admin, asked, done);
    });
    if (!posted) done(grid::front_end::api::to_response(posted.error()));
  });
  return {};
}

result<std::unique_ptr<grid::front_end::dns::dns_server>> replica_core::listen_for_dns() {
  const auto view_for = [this](const auto& /*names*/) -> result<std::shared_ptr<const grid::services::view>> {
    const auto state = runtime_->current();
    if (!state->knows_services) {
      return fail(errc::unavailable, "this replica is still waiting for its nodes to report their services; try again");
    }
    return std::shared_ptr<const grid::services::view>{state, &state->services};
  };
  dns_front_end_.emplace(
      settings_.services,
      grid::front_end::dns::dns_front_end::ports{
          view_for, std::bind_front(&grid::registry::on_demand_starter::wake, &runtime_->on_demand_starter()),
          [this] { return runtime_->current()->is_stale; }});
  return dns_front_end_->listen(settings_.services.dns,
                                grid::daemon::full_port_log{"Muster.Registry.Dns.Endpoint", &log_});
}

void replica_core::start() {
  host_->start();
  runtime_->start();
  administration_->rollouts().take_over();
  has_started_ = true;
}

grid::catalog::encoded_proxy replica_core::publish_current_addresses() {
  std::packaged_task<grid::catalog::encoded_proxy()> publish{[this] {
    host_->publish_current_addresses();
    peers_->set_own_proxy(host_->internal_adapter()->createDirectProxy(peers_->identity()));
    return host_->endpoints().published.internal;
  }};
  auto published = publish.get_future();
  background_.post(std::move(publish));
  return published.get();
}

void replica_core::attach_cluster_bridge(grid::services::cluster_bridge::view_sink sink) {
  strand_.post([this, sink = std::move(sink)] {
    to_cluster_bridge_ = sink;
    announce_services();
  });
}

void replica_core::announce_services() {
  if (settings_.http || settings_.services.accepts_agents) http_front_end_->wake();
  if (dns_front_end_) dns_front_end_->wake();
  if (const auto state = runtime_->current(); to_cluster_bridge_ && state->knows_services) {
    to_cluster_bridge_(state->services);
  }
}

void replica_core::pass_role_on() {
  if (arbiter() == nullptr || !has_started_) return;
  await_stop_step(
      [this](const std::function<void()>& done) {
        // Try twice, because the first slave that is chosen may have just failed.
        runtime_->roles().hand_over(/*attempts=*/2, [this, done](const result<void>& outcome) {
          if (!outcome) {
            log_.write(event{severity::warning, "handover_failed"}.with(
                "message", "the master stops without a completed switchover: " + outcome.error().message));
          }
          done();
        });
      },
      log_);
}

replica_core::~replica_core() {
  if (dns_front_end_) dns_front_end_->stop();
  routes_.stop();
  // First stop allocating objects to clients. Otherwise, closing one client's connection would pass its objects to a
  // waiting client, whose connection is about to close too.
  if (has_started_) runtime_->allocation_service().stop();
  if (host_) host_->close();
  if (setup_.bridge) setup_.bridge->stop();
  if (has_started_) await_stop_step(std::bind_front(&grid::registry::replica_runtime::stop, runtime_.get()), log_);
  if (peers_) peers_->close();
  background_.stop();
  // Destroy the communicator while the strand still runs, because Ice's callbacks post to the strand.
  setup_.close_communicator();
  strand_.stop();
}

// --- The front ends ---

result<void> replica_front_ends::open(grid::daemon::http_routes pages) {
  if (auto opened = open_http(std::move(pages)); !opened) return opened;
  if (!setup_.settings.services.dns.host.empty()) {
    auto server = core_.listen_for_dns();
    if (!server) return fail(server.error().code, "Muster.Registry.Dns.Endpoint: {}", server.error().message);
    dns_ = *std::move(server);
  }
  auto joined = cluster_front_end::join(setup_.properties, setup_.settings.replica_name, setup_.log);
  if (!joined) return fail(joined.error());
  cluster_ = *std::move(joined);
  return {};
}

result<void> replica_front_ends::open_http(grid::daemon::http_routes pages) {
  const auto& http = setup_.settings.http;
  if (!http) return {};
  auto* certificate = http->uses_tls ? ice::tls_context_of(setup_.communicator) : nullptr;
  if (http->uses_tls && certificate == nullptr) {
    return fail(
        errc::invalid_argument,
        "Muster.Registry.Http.Tls=1: the plug-in IceSSL is not loaded; set Ice.Plugin.IceSSL=IceSSL:createIceSSL");
  }
  auto server = grid::daemon::http_server::start(
      {.host = http->host,
       .port = http->port,
       .certificate = certificate,
       .log = grid::daemon::full_port_log{"Muster.Registry.Http.Endpoint", &setup_.log}},
      std::move(pages), std::bind_front(&grid::front_end::http_front_end::take, &core_.http_front_end()));
  if (!server) return fail(server.error().code, "Muster.Registry.Http.Endpoint: {}", server.error().message);
  http_ = std::move(*server);
  if (!https_files_) return {};
  return https_files_->start(std::bind_front(&replica_front_ends::renew_https_certificate, this));
}

result<void> replica_front_ends::renew_https_certificate(const net::tls_context& renewed) {
  if (auto replaced = http_->replace_certificate(renewed.get()); !replaced) return replaced;
  // Monitor the renewed certificate's expiry only if Ice does not use TLS. Otherwise keep monitoring the old
  // certificate, which IceSSL uses until a restart.
  if (!ice_uses_tls(setup_.properties)) setup_.certificate.use(renewed.get());
  return {};
}

void replica_front_ends::start() {
  auto& runtime = core_.runtime();
  if (http_) report(runtime, &grid::registry::replica_report::url, http_url(*setup_.settings.http, http_->port()));
  if (!cluster_) return;
  core_.attach_cluster_bridge(cluster_->start_cluster_bridge(
      std::bind_front(&grid::registry::publisher::set_cluster, &runtime.publisher()),
      std::bind_front(&grid::registry::on_demand_starter::wake, &runtime.on_demand_starter())));
}

// --- The process ---

result<void> registry_process::hold_clients_for_icegrid(const grid::replication::data_directory& directory) {
  if (!setup_.bridge) return {};
  const auto file = grid::ice::first_contact_file(directory.path());
  std::error_code ignored;
  const bool is_new = !std::filesystem::exists(directory.database_file(), ignored);
  if (auto saved = is_new ? file.save({}) : result<void>{}; !saved) return saved;
  if (std::filesystem::exists(file.path, ignored)) setup_.bridge->await_first_contact([file] { file.remove(); });
  return {};
}

result<void> registry_process::open_storage() {
  auto directory = grid::replication::data_directory::acquire(setup_.settings.database.path);
  if (!directory) {
    const auto& cause = directory.error();
    return fail(cause.code, "IceGrid.Registry.LMDB.Path={}: {}", setup_.settings.database.path, cause.message);
  }
  if (auto held = hold_clients_for_icegrid(*directory); !held) return held;
  auto store = open_replica_database(storage_.emplace(*std::move(directory), setup_.settings).directory,
                                     setup_.settings, setup_.log);
  if (!store) return fail(std::move(store).error());
  storage_->store = *std::move(store);
  keep_spent_options(setup_.settings, setup_.log);
  return {};
}

result<void> registry_process::open(std::function<void()> on_ready) {
  if (auto applied = setup_.apply(); !applied) return applied;
  if (auto opened = open_storage(); !opened) return opened;
  if (!node_) store_host_names(storage_->directory.path());  // a node stores them in its own directory
  auto& core = core_.emplace(setup_, *storage_);
  const auto on_serving = [this, on_ready = std::move(on_ready)] {
    spend_options(setup_.settings, setup_.log);
    on_ready();
  };
  if (auto opened = core.open(on_serving, node_.value_or(own_node{})); !opened) return opened;
  auto& front_ends = front_ends_.emplace(setup_, core);
  auto* bridge = setup_.bridge ? &*setup_.bridge : nullptr;
  auto import = grid::ice::icegrid_sync::start(storage_->directory.path(), setup_.properties, bridge, core.runtime(),
                                               core.host(), setup_.log);
  if (!import) return fail(import.error());
  import_ = *std::move(import);
  if (auto opened = front_ends.open(pages()); !opened) return opened;
  return grid::ice::open_process_administration(setup_.communicator,
                                                [this] { setup_.process_lifetime.end(/*reason=*/{}); });
}

void registry_process::start() {
  for (const auto& warning : setup_.warnings) {
    setup_.log.write(event{severity::warning, "configuration_warning"}.with("message", warning));
  }
  if (has_lost_database()) {
    setup_.log.write(
        event{severity::error, "database_awaited"}.with("message", core_->runtime().current()->status_message));
  }
  core_->start();
  auto& runtime = core_->runtime();
  stall_.emplace(runtime, core_->arbiter(), setup_.settings.replication.takeover_timeout / 5);
  front_ends_->start();
  condition_.emplace(
      grid::registry::probes::condition_watch::subjects{
          {storage_->directory.path()},
          [this] { return to_warning(setup_.certificate.status()); },
          [this] { return map_warning(); },
          [this] {
            setup_.metrics.last_backup_seconds.set(grid::replication::time_of_last_backup(storage_->directory.path()));
            prefetch_hosts_of_replicas(*core_->runtime().current());
          }},
      std::bind_front(&grid::registry::replica_runtime::set_condition, &runtime));
  reachability_.emplace(
      setup_.communicator, setup_.settings, std::bind_front(&grid::registry::replica_runtime::current, &runtime),
      [&runtime](auto found) { report(runtime, &grid::registry::replica_report::unreachable, std::move(found)); });
  waits_.emplace([this] { return health(); }, setup_.log);
  address_.emplace(core_->host().endpoints().published.internal,
                   grid::registry::probes::address_watch::ports{
                       std::bind_front(&replica_core::publish_current_addresses, &*core_),
                       std::bind_front(&grid::registry::publisher::set_lost_address, &runtime.publisher())});
}

registry_process::~registry_process() {
  leave_rollouts();
  import_.reset();  // Stop the import first, because the master would reject the imported changes during a switchover.
  if (core_) core_->pass_role_on();
}

grid::node::protocol::disk_warning registry_process::map_warning() const {
  const auto usage = storage_->store->current_usage();
  const auto percent =
      usage.used_bytes * 100 / std::max<std::uint64_t>(usage.map_limit_bytes - usage.reserved_bytes, 1);
  if (percent < setup_.settings.database.map_warn_percent) return {};
  return {grid::node::protocol::disk_fault::filling,
          fmt::format("the database has reached {}% of its size limit", percent)};
}

grid::daemon::http_routes registry_process::pages() {
  auto out = console_pages();
  out["/metrics"] = [this] {
    return grid::daemon::http_response{200, std::string{grid::daemon::metrics::prometheus_content_type},
                                       metrics_text()};
  };
  out["/health"] = [this] { return grid::daemon::to_http(health()); };
  out["/health?writable"] = [this] {
    auto answer = grid::daemon::to_http(health());
    if (!core_->runtime().current()->is_writable()) answer.status = 503;
    return answer;
  };
  return out;
}

grid::daemon::health registry_process::health() const {
  auto out = to_health(*core_->runtime().current(), core_->host().is_open(), setup_.settings.replica_name);
  const auto certificate = setup_.certificate.status();
  if (certificate.found == cluster::certificate_status::verdict::lapsed &&
      grid::daemon::has_only_tls(setup_.properties, setup_.settings.endpoints.client)) {
    out.is_serving = false;
  }
  if (out.status_message.empty() && setup_.bridge && !core_->host().is_open()) {
    out.status_message = setup_.bridge->status_message();
  }
  if (out.status_message.empty()) {
    out.status_message = certificate.is_usable() ? setup_.tls_warning : certificate.message;
  }
  return out;
}

std::string registry_process::metrics_text() {
  const auto usage = storage_->store->current_usage();
  setup_.metrics.map_used_bytes.set_count(usage.used_bytes);
  setup_.metrics.map_bytes.set_count(usage.map_bytes);
  setup_.metrics.map_limit_bytes.set_count(usage.map_limit_bytes);
  const auto state = core_->runtime().current();
  grid::daemon::metrics::registry_metrics::counts by_kind;
  for (const auto kind : grid::services::problems::kind_names) by_kind[kind] = 0;
  for (const auto& problem : state->problems) ++by_kind[to_string(problem.kind)];
  setup_.metrics.set_problems_and_servers(std::move(by_kind), grid::front_end::api::count_servers(*state));
  setup_.metrics.set_server_metrics(grid::front_end::api::metrics_of_servers(*state));
  return grid::daemon::metrics::to_prometheus_text(setup_.metrics, MUSTER_VERSION);
}

std::string registry_process::locator() const {
  const auto proxy =
      core_->host().endpoints().published.client.with_identity({"Locator", setup_.settings.instance_name});
  return ice::to_proxy(setup_.communicator, proxy.content()).value()->ice_toString();
}

bool registry_process::has_peers(std::string_view own_node) const {
  const auto state = core_->runtime().current();
  const auto& nodes = state->nodes.nodes;
  return state->replicas->replicas.size() > 1 || nodes.size() > (nodes.find(own_node) != nullptr ? 1U : 0U);
}

bool registry_process::awaits_first_token() const {
  return grid::front_end::needs_first_token(*core_->runtime().current(), setup_.settings.access.first_token_file);
}

}  // namespace muster::apps
