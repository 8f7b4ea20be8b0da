#include "apps/daemons/registry_process.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <future>
#include <utility>

#include "apps/common/application_file.hpp"
#include "apps/daemons/console_pages.hpp"
#include "apps/daemons/replica_database.hpp"
#include "muster/arbiter/connect.hpp"
#include "muster/grid/daemon/configured_hosts.hpp"
#include "muster/grid/daemon/encrypted_key.hpp"
#include "muster/grid/daemon/http/http_health.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/tls_endpoints.hpp"
#include "muster/grid/daemon/user_account_file.hpp"
#include "muster/grid/front_end/audit_log.hpp"
#include "muster/grid/front_end/first_token.hpp"
#include "muster/grid/ice/admin/administration.hpp"
#include "muster/grid/ice/admin/process_facet.hpp"
#include "muster/grid/ice/admin/session_host.hpp"
#include "muster/grid/ice/admin/verifiers.hpp"
#include "muster/grid/ice/locate/communicator.hpp"
#include "muster/grid/ice/plugins/filter_threads.hpp"
#include "muster/grid/ice/plugins/plugin_libraries.hpp"
#include "muster/grid/registry/allocations.hpp"
#include "muster/grid/registry/replication_options.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"
#include "muster/ice/base/tls_plugin.hpp"
#include "muster/os/entropy.hpp"
#include "muster/os/file.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::apps {
namespace {

// Waits for one step of the shutdown, but not for a disk or a peer that hangs.
void await_stop_step(const std::function<void(std::function<void()>)>& begin, event_log& log) {
  constexpr std::chrono::seconds stop_timeout{5};
  auto promise = std::make_shared<std::promise<void>>();
  auto ended = promise->get_future();
  begin([promise] { promise->set_value(); });
  if (ended.wait_for(stop_timeout) != std::future_status::ready) {
    log.write(event{severity::warning, "stop_overdue"}.with("seconds", stop_timeout.count()));
  }
}

os::health to_health(const registry::published_state& state, bool is_open, const std::string& replica) {
  return {.is_serving = state.is_serving && is_open && !state.is_stuck,
          .replica = replica,
          .role = std::string{replication::to_string(state.role)},
          .phase = std::string{replication::to_string(state.phase)},
          .master = state.master_name,
          .term = state.term.number,
          .serial = state.serial.value(),
          .trouble = state.trouble,
          .problems = state.problems.size()};
}

/// Whether one of the replica's object adapters, or its way to the master, has an endpoint with TLS.
bool ice_uses_tls(const config::property_map& properties) {
  const auto listens_with_tls = [&](const auto& property) {
    return property.first.ends_with(".Endpoints") &&
           std::ranges::any_of(config::resolved_endpoints(properties, property.second),
                               &config::endpoint_text::is_encrypted);
  };
  return std::ranges::any_of(properties, listens_with_tls) ||
         ice::has_secure_endpoint(config::value_of(properties, "Ice.Default.Locator"));
}

ice::password_check make_password_check(os::crypt_password_worker& worker) {
  return [&worker](std::string user, std::string password, std::function<void(result<bool>)> done) {
    worker.check(std::move(user), std::move(password), std::move(done));
  };
}

front_end::password_verifier to_password_verifier(const std::shared_ptr<ice::permissions_verifier>& verifier) {
  if (!verifier) return {};
  const auto check = [verifier](const std::string& user, const std::string& password, const auto& done) {
    verifier->check(user, password, /*context=*/{}, [done](const result<ice::verdict>& verdict) {
      done(verdict.map([](const ice::verdict& given) { return given.is_allowed; }));
    });
  };
  return {check, verifier->accepts_all()};
}

/// A file that cannot be read costs only the memory of missing agents, so it does not keep the replica from starting.
registry::roster_file roster_file_in(const std::filesystem::path& directory) {
  constexpr std::size_t roster_bytes_max = std::size_t{16} << 20U;
  const auto file = directory / "agents";
  return {os::read_file(file, roster_bytes_max).value_or(bytes{}),
          [file](const bytes& content) { return os::save_file(file, content); }};
}

}  // namespace

// A replica drops the tail of its replication log if the master lacks those changes. This class saves such a tail as a
// file in the database's directory.
class registry_process::tail_directory final : public registry::diverged_tail_files {
 public:
  explicit tail_directory(std::filesystem::path path) : path_{std::move(path)} {}

  result<std::string> save(const replication::save_tail& tail) override {
    const auto file = path_ / tail.suggested_name;
    if (auto saved = os::save_file(file, tail.content); !saved) return fail(std::move(saved).error());
    return file.string();
  }

 private:
  const std::filesystem::path path_;
};

registry_process::registry_process(config::registry_settings settings, config::property_map properties, event_log& log,
                                   lifetime& process_lifetime)
    : settings_{std::move(settings)},
      properties_{std::move(properties)},
      inspector_{log},
      lifetime_{process_lifetime} {}

result<void> registry_process::open_database() {
  auto directory = os::data_directory::acquire(settings_.database.path);
  if (!directory) {
    const auto& cause = directory.error();
    return fail(cause.code, "IceGrid.Registry.LMDB.Path={}: {}", settings_.database.path, cause.message);
  }
  directory_.emplace(std::move(*directory));
  auto store = open_replica_database(*directory_, settings_, log_);
  if (!store) return fail(std::move(store).error());
  store_ = *std::move(store);
  tails_ = std::make_unique<tail_directory>(directory_->path());
  return {};
}

registry::audit_sink registry_process::make_audit_sink() {
  const auto bytes_max = settings_.database.event_log_bytes_max;
  if (bytes_max == 0 || !directory_) return {};
  os::event_file_writer files{directory_->path(), bytes_max};
  return std::bind_front(&audit::audit_log::append,
                         std::make_shared<audit::audit_log>(std::move(files), log_, metrics_));
}

result<void> registry_process::open_passwords(ice::verifier_sources& passwords) {
  const auto open_file = [this](std::string_view property, const std::string& file,
                                std::unique_ptr<os::crypt_password_worker>& worker,
                                ice::password_check& check) -> result<void> {
    if (file.empty()) return {};
    auto loaded = os::crypt_password_file::load(file);
    if (!loaded) return fail(loaded.error().code, "{}: {}", property, loaded.error().message);
    warnings_.insert(warnings_.end(), loaded->warnings().begin(), loaded->warnings().end());
    worker = std::make_unique<os::crypt_password_worker>(std::move(*loaded));
    check = make_password_check(*worker);
    return {};
  };
  if (auto opened = open_file("IceGrid.Registry.CryptPasswords", settings_.client_permissions.crypt_passwords,
                              client_passwords_, passwords.client_passwords);
      !opened) {
    return opened;
  }
  return open_file("IceGrid.Registry.AdminCryptPasswords", settings_.admin_permissions.crypt_passwords,
                   admin_passwords_, passwords.admin_passwords);
}

result<void> registry_process::apply_settings(ice::registry_host_options& options, ice::verifier_sources& passwords) {
  options.settings = settings_;
  options.host_name = os::host_name();
  options.seed = os::entropy_seed();
  if (auto opened = open_passwords(passwords); !opened) return opened;
  if (!settings_.access.token_file.empty()) {
    const auto tokens = front_end::read_tokens(settings_.access.token_file);
    if (!tokens) return fail(tokens.error().code, "Muster.Registry.Http.Tokens: {}", tokens.error().message);
  }
  if (!settings_.user_accounts.empty()) {
    auto accounts = os::load_user_accounts(settings_.user_accounts);
    if (!accounts) return fail(accounts.error().code, "IceGrid.Registry.UserAccounts: {}", accounts.error().message);
    options.user_accounts = *std::move(accounts);
  }
  if (!settings_.arbiter.kind.empty() && !settings_.start.read_only) {
    auto port = arbiter::connect(settings_.arbiter);
    if (!port) {
      return fail(port.error().code, "Muster.Registry.Arbiter={}: {}", settings_.arbiter.kind, port.error().message);
    }
    arbiter_ = *std::move(port);
  }
  if (auto resolved = os::check_hosts(settings_); !resolved) return resolved;
  if (auto usable = os::check_encrypted_key(properties_); !usable) return usable;
  options.filters = std::make_shared<ice::registry_filters>(
      std::make_unique<ice::filter_threads>(ice::filter_threads::limits{}, log_));
  facade_ = std::make_shared<ice::plugin_facade>(options.filters);
  if (auto offered = ice::offer_facade(properties_, facade_); !offered) return offered;
  if (settings_.http && settings_.http->uses_tls) https_files_.emplace(properties_, net::tls_use::https, log_);
  // Creating the communicator also reads the TLS certificates and keys, and initializes the plug-ins.
  auto communicator = ice::make_communicator(settings_, properties_, log_);
  if (!communicator) return fail(std::move(communicator).error());
  communicator_ = std::move(*communicator);
  inspector_.open(communicator_, [this] { lifetime_.end(/*reason=*/{}); });
  try {
    if (const auto icegrid = communicator_->stringToProxy(settings_.icegrid_locator)) {
      options.icegrid = &bridge_.emplace(icegrid);
    }
  } catch (const Ice::LocalException&) {
    return fail(errc::invalid_argument, "Muster.Registry.IceGrid.Locator: {}", ice::to_text(std::current_exception()));
  }
  certificate_ = ice::own_certificate{properties_};
  const auto tls_warning = config::check_tls_endpoints(properties_);
  if (!tls_warning) return fail(tls_warning.error());
  tls_warning_ = *tls_warning;
  if (!tls_warning->empty()) warnings_.push_back(*tls_warning);
  // The permissions verifiers are created here only to check their proxies. An invalid proxy then shows at startup,
  // and not at the first login.
  const auto verifiers = ice::make_verifiers(communicator_, settings_, passwords);
  return verifiers ? result<void>{} : fail(verifiers.error());
}

result<void> registry_process::check() {
  ice::registry_host_options options;
  ice::verifier_sources passwords;
  return apply_settings(options, passwords);
}

result<void> registry_process::open(std::function<void()> on_ready) {
  ice::registry_host_options options;
  ice::verifier_sources passwords;
  if (auto applied = apply_settings(options, passwords); !applied) return applied;
  if (auto opened = open_database(); !opened) return opened;

  strand_ = std::make_unique<os::strand>(os::strand::options{.name = "replica"});
  background_ = std::make_unique<os::strand>(os::strand::options{.name = "background"});
  routes_ = std::make_unique<os::strand>(os::strand::options{.name = "routes", .queue_max = 1024});
  peers_ = ice::replica_transport::make(communicator_,
                                        {.instance_name = settings_.instance_name,
                                         .replica_name = settings_.replica_name,
                                         .locator_is_discovered = settings_.locator.uses_discovery_plugin,
                                         .discovery_timeout = settings_.replication.discovery_timeout,
                                         .forward_timeout = settings_.requests.forward_timeout,
                                         .in_flight_bytes_max = settings_.replication.in_flight_bytes_max,
                                         .requires_certificate_name = settings_.require_replica_certificate_name,
                                         .master_names = settings_.master_names,
                                         .keeps_role = !settings_.first_role.empty()},
                                        log_);

  auto host =
      ice::registry_host::make(communicator_, options, {.background = *background_, .log = log_, .metrics = metrics_},
                               {.add_servants = {[this, passwords](const ice::servant_context& adapters) {
                                  return add_servants(adapters, passwords);
                                }},
                                .on_ready = std::move(on_ready),
                                .on_end = [this](std::string reason) { lifetime_.end(std::move(reason)); }});
  if (!host) return fail(std::move(host).error());
  host_ = std::move(*host);
  host_->internal_adapter()->add(peers_->servant(), peers_->identity());
  peers_->set_own_proxy(host_->internal_adapter()->createDirectProxy(peers_->identity()));

  auto replication = registry::to_replication_options(settings_);
  if (!settings_.replication.founds_alone) replication.locators = peers_->configured_locators();
  auto service = registry::service::make({.instance_name = settings_.instance_name,
                                          .own_endpoints = host_->endpoints(),
                                          .dynamic_registration = settings_.dynamic_registration,
                                          .replication = std::move(replication),
                                          .sessions = {.sessions_max_per_kind = settings_.sessions.sessions_max},
                                          .nodes = {.logs_nodes = settings_.trace.node > 0,
                                                    .logs_servers = settings_.trace.server > 0,
                                                    .session_timeout = settings_.sessions.node_session_timeout,
                                                    .replication_timeout = settings_.replication.acknowledge_timeout,
                                                    .is_moving = bridge_.has_value()},
                                          .replica_trace = settings_.trace.replica,
                                          .observer_queue_max = settings_.sessions.observer_queue_max,
                                          .services = settings_.services,
                                          .arbiter_endpoints = arbiter::endpoints_of(settings_.arbiter),
                                          .accepts_deployments = settings_.accepts_deployments},
                                         {.strand = *strand_,
                                          .store = *store_,
                                          .peers = *peers_,
                                          .tails = *tails_,
                                          .log = log_,
                                          .metrics = metrics_,
                                          .listener = *host_,
                                          .audit = make_audit_sink(),
                                          .wall_clock_ms = os::wall_clock_ms,
                                          .prober = &prober_,
                                          .on_services_changed = [this] { announce_services(); },
                                          .arbiter = arbiter_.get(),
                                          .roster = roster_file_in(directory_->path()),
                                          .on_other_database = on_other_database_},
                                         os::entropy_seed());
  if (!service) return fail(std::move(service).error());
  service_ = std::move(*service);
  peers_->attach(*service_);
  host_->attach(*service_);
  service_->inspections().attach(std::bind_front(&inspector::inspect_this_process, &inspector_));
  nodes_.emplace(host_->internal_adapter(), settings_, service_->nodes(), log_);
  auto import = ice::import_keeper::start(directory_->path(), properties_, bridge_ ? &*bridge_ : nullptr, *service_);
  if (!import) return fail(import.error());
  import_ = *std::move(import);
  open_administration();
  if (auto opened = start_http(); !opened) return opened;
  if (auto opened = start_dns(); !opened) return opened;
  auto joined = cluster_door::join(properties_, settings_.replica_name, log_);
  if (!joined) return fail(joined.error());
  cluster_ = *std::move(joined);
  return ice::open_process_administration(communicator_, [this] { lifetime_.end(/*reason=*/{}); });
}

void registry_process::start() {
  for (const auto& warning : warnings_) {
    log_.write(event{severity::warning, "configuration_warning"}.with("message", warning));
  }
  if (const auto message = certificate_.warning()) {
    log_.write(event{severity::warning, "certificate_lapsed"}.with("message", *message));
  }
  if (has_lost_database()) {
    log_.write(event{severity::error, "database_awaited"}.with("message", service_->current()->trouble));
  }
  host_->start();
  service_->start();
  has_started_ = true;
  if (arbiter_) successor_.emplace(*service_, *arbiter_, settings_.replication.takeover_timeout / 5);
  if (http_) service_->set_url(http_url());
  if (cluster_) {
    strand_->post(
        [this, sink = cluster_->start_gateway(std::bind_front(&registry::service::set_cluster, service_.get()),
                                              std::bind_front(&registry::service::start_service, service_.get()))] {
          to_gateway_ = sink;
          announce_services();
        });
  }
  condition_.emplace(
      probes::condition_watch::subjects{{directory_->path()}, certificate_, [this] { return map_warning(); }},
      std::bind_front(&registry::service::set_condition, service_.get()));
}

void registry_process::open_administration() {
  administration_ = std::make_shared<registry::administration>(
      settings_, registry::administration::ports{.service = *service_,
                                                 .log = log_,
                                                 .wall_clock_ms = os::wall_clock_ms,
                                                 .make_uuid = [] { return Ice::generateUUID(); },
                                                 .read_templates = read_default_templates});
  http_door_.emplace(std::bind_front(&registry_process::backend_on, this),
                     std::bind_front(&ice::replica_transport::forward_route, peers_.get()), log_);
  peers_->offer_routes(std::bind_front(&front_end::http_door::take_forwarded, &*http_door_));
  service_->agents().offer_routes(std::bind_front(&front_end::http_door::take_from_tunnel, &*http_door_));
}

api::backend registry_process::backend_on(executor& door) const {
  return {settings_,       *service_,         door,
          administration_, os::wall_clock_ms, std::bind_front(audit::read_event_page, directory_->path()),
          metrics_};
}

result<void> registry_process::add_servants(const ice::servant_context& adapters, ice::verifier_sources passwords) {
  passwords.locator = adapters.locator;
  const auto verifiers = ice::make_verifiers(communicator_, settings_, passwords);
  if (!verifiers) return fail(verifiers.error());
  http_door_->set_verifier(to_password_verifier(verifiers->admin));
  const auto sessions = ice::add_administration(adapters, administration_, *verifiers);
  facade_->attach(sessions);
  const auto replica = backend_on(*routes_);
  sessions->offer_api(
      [this, replica](const registry::requester& caller, api::request asked, const api::responder& done) {
        const auto posted = routes_->try_post(
            [=, asked = std::move(asked)] { api::handle(replica, caller, api::right::admin, asked, done); });
        if (!posted) done(api::to_response(posted.error()));
      });
  return {};
}

std::string registry_process::map_warning() const {
  const auto usage = store_->current_usage();
  const auto percent =
      usage.used_bytes * 100 / std::max<std::uint64_t>(usage.map_limit_bytes - usage.reserved_bytes, 1);
  return percent < settings_.database.map_warn_percent
             ? ""
             : fmt::format("the database has {}% of its largest size", percent);
}

os::http_routes registry_process::pages() {
  auto out = console_pages();
  out["/metrics"] = [this] {
    return os::http_response{200, std::string{metrics::prometheus_content_type}, metrics_text()};
  };
  out["/health"] = [this] { return os::to_http(health()); };
  out["/health?writable"] = [this] {
    auto answer = os::to_http(health());
    if (!service_->current()->is_writable()) answer.status = 503;
    return answer;
  };
  return out;
}

result<void> registry_process::start_http() {
  if (!settings_.http) return {};
  auto* certificate = settings_.http->uses_tls ? ice::tls_context_of(communicator_) : nullptr;
  if (settings_.http->uses_tls && certificate == nullptr) {
    return fail(errc::invalid_argument, "Muster.Registry.Http.Tls=1: the plug-in IceSSL is not loaded");
  }
  auto server =
      os::http_server::start({.host = settings_.http->host, .port = settings_.http->port, .certificate = certificate},
                             pages(), std::bind_front(&front_end::http_door::take, &*http_door_));
  if (!server) return fail(server.error().code, "Muster.Registry.Http.Endpoint: {}", server.error().message);
  http_ = std::move(*server);
  if (!https_files_) return {};
  return https_files_->start(std::bind_front(&registry_process::renew_https_certificate, this));
}

result<void> registry_process::renew_https_certificate(const net::tls_context& renewed) {
  if (auto replaced = http_->replace_certificate(renewed.get()); !replaced) return replaced;
  // IceSSL keeps the certificate that it read at the start. If Ice uses that one, its expiry still needs a warning.
  if (!ice_uses_tls(properties_)) certificate_.replace(net::certificate_text(renewed));
  return {};
}

std::string registry_process::http_url() const {
  const auto& http = *settings_.http;
  if (!http.url.empty()) return http.url;
  const auto host = http.host == "0.0.0.0" || http.host == "::" ? os::host_name() : http.host;
  return fmt::format("{}://{}", http.uses_tls ? "https" : "http", catalog::authority_of(host, http_->port()));
}

result<void> registry_process::start_dns() {
  const auto& wanted = settings_.services.dns;
  if (wanted.host.empty()) return {};
  const auto view_for = [this](const auto& /*names*/) -> result<std::shared_ptr<const services::view>> {
    const auto state = service_->current();
    if (!state->knows_services) return fail(errc::unavailable, "this replica still awaits its nodes");
    return std::shared_ptr<const services::view>{state, &state->services};
  };
  dns_door_.emplace(settings_.services,
                    dns::dns_door::ports{view_for, std::bind_front(&registry::service::start_service, service_.get())});
  auto server = dns_door_->listen(wanted);
  if (!server) return fail(server.error().code, "Muster.Registry.Dns.Endpoint: {}", server.error().message);
  dns_ = *std::move(server);
  return {};
}

void registry_process::announce_services() {
  if (settings_.http || settings_.services.accepts_agents) http_door_->wake();
  if (dns_door_) dns_door_->wake();
  if (const auto state = service_->current(); to_gateway_ && state->knows_services) to_gateway_(state->services);
}

os::health registry_process::health() const {
  auto out = to_health(*service_->current(), host_->is_open(), settings_.replica_name);
  const auto certificate_warning = certificate_.warning();
  if (certificate_warning && config::has_only_tls(properties_, settings_.endpoints.client)) out.is_serving = false;
  if (out.trouble.empty()) out.trouble = certificate_warning.value_or(tls_warning_);
  return out;
}

std::string registry_process::metrics_text() {
  const auto usage = store_->current_usage();
  metrics_.map_used_bytes.set_count(usage.used_bytes);
  metrics_.map_bytes.set_count(usage.map_bytes);
  metrics_.map_limit_bytes.set_count(usage.map_limit_bytes);
  const auto state = service_->current();
  metrics::registry_metrics::counts by_kind;
  for (const auto kind : problems::kind_names) by_kind[kind] = 0;
  for (const auto& problem : state->problems) ++by_kind[to_string(problem.kind)];
  metrics_.set_problems_and_servers(std::move(by_kind), api::count_servers(*state));
  return metrics::to_prometheus_text(metrics_, MUSTER_VERSION);
}

std::string registry_process::locator() const {
  const auto proxy = host_->endpoints().published.client.with_identity({"Locator", settings_.instance_name});
  return ice::to_proxy(communicator_, proxy.content()).value()->ice_toString();
}

bool registry_process::awaits_first_token() const {
  return front_end::needs_first_token(*service_->current(), settings_.access.first_token_file);
}

void registry_process::pass_role_on() {
  await_stop_step(
      [this](const std::function<void()>& done) {
        // The first choice may have fallen silent just now.
        service_->hand_over(/*attempts=*/2, [this, done](const result<void>& outcome) {
          if (!outcome) {
            log_.write(event{severity::warning, "handover_failed"}.with("message", outcome.error().message));
          }
          done();
        });
      },
      log_);
}

registry_process::~registry_process() {
  import_.reset();
  if (arbiter_ && has_started_) pass_role_on();
  if (http_door_) http_door_->stop();
  if (https_files_) https_files_->stop();
  http_.reset();
  dns_.reset();
  if (dns_door_) dns_door_->stop();
  cluster_.reset();
  condition_.reset();
  successor_.reset();
  if (routes_) routes_->stop();
  // First stop allocating objects to clients. Otherwise, closing one client's connection would pass its objects to a
  // waiting client, whose connection is about to close too.
  if (service_ && has_started_) service_->allocation_service().stop();
  if (host_) host_->close();
  if (bridge_) bridge_->stop();
  if (has_started_) await_stop_step(std::bind_front(&registry::service::stop, service_.get()), log_);
  // Ice's callbacks use the service and the strands, so these must exist until the communicator is destroyed.
  if (peers_) peers_->close();
  if (background_) background_->stop();
  if (facade_) facade_->attach(/*host=*/nullptr);
  inspector_.close();  // also destroys the communicator, because the inspector must release Ice's logger first
  if (strand_) strand_->stop();
  arbiter_.reset();
  service_.reset();
  host_.reset();
  peers_.reset();
  communicator_.reset();
  client_passwords_.reset();
  admin_passwords_.reset();
  store_.reset();
}

}  // namespace muster::apps
