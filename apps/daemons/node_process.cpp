#include "apps/daemons/node_process.hpp"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <utility>

#include "apps/common/application_file.hpp"
#include "apps/daemons/daemon_certificate.hpp"
#include "apps/daemons/host_names.hpp"
#include "apps/daemons/machine_name.hpp"
#include "apps/daemons/port_check.hpp"
#include "muster/grid/agent/definition_folder.hpp"
#include "muster/grid/daemon/encrypted_key.hpp"
#include "muster/grid/daemon/own_program.hpp"
#include "muster/grid/daemon/user_account_file.hpp"
#include "muster/grid/ice/admin/process_facet.hpp"
#include "muster/grid/ice/locate/communicator.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/grid/ice/plugins/plugin_libraries.hpp"
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"
#include "muster/grid/registry/probes/disk_probe.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"
#include "muster/ice/base/tls_plugin.hpp"

namespace muster::apps {
namespace {

/// A starting node gets the list of its servers from the registry, and installs them. If that takes longer than this,
/// the node still tells the service manager that it is ready. Otherwise a node that cannot reach the registry would
/// hold up the boot of its machine.
constexpr std::chrono::seconds install_timeout{3};
constexpr std::chrono::seconds own_replica_timeout{1};
constexpr std::chrono::seconds deploy_retry_delay{1};
constexpr std::chrono::seconds replica_retry_delay{30};
/// How long each step of a shutdown may take. The servers' jobs get less than the 5 s for which the replicas wait for a
/// reload, so that one server's files do not take the other servers out of service.
constexpr std::chrono::seconds jobs_timeout{3};
constexpr std::chrono::seconds replica_timeout{30};
using grid::node::protocol::disk_timeout;

/// Before a reload: fails if this binary cannot read the data that the running daemon has stored. A corrupt state file
/// is ignored, because a daemon starts without it anyway.
result<void> check_stored_data(const grid::daemon::node_settings& settings) {
  std::vector<std::filesystem::path> files;
  for (const char* name : {"grid", "plans", "address", "locator-port", "locator-answers", "locator-objects",
                           "revocations", "services/grid", "services/knowledge"}) {
    files.push_back(std::filesystem::path{settings.data_directory} / "muster" / name);
  }
  if (settings.registry) {
    const std::filesystem::path directory = settings.registry->database.path;
    const auto database = grid::replication::measure_database(directory);
    if (!database && database.error().code != errc::not_found) return fail(database.error());
    files.insert(files.end(), {directory / "agents", directory / "icegrid-import", directory / "machines",
                               directory / "revocations"});
  }
  for (const auto& file : files) {
    const auto found = grid::node::processes::state_file{file}.read();
    if (!found && (found.error().code == errc::incompatible || found.error().code == errc::io_error)) {
      return fail(found.error());
    }
  }
  return {};
}

/// Lets the node reach the replica in its own process at the address where that listens, instead of its
/// `PublishedHost`.
void add_shortcuts_to_own_replica(const Ice::CommunicatorPtr& communicator, const config::property_map& properties) {
  for (const std::string adapter : {"IceGrid.Registry.Client", "IceGrid.Registry.Internal"}) {
    const auto published = config::value_of(properties, adapter + ".PublishedHost");
    for (const auto& one :
         grid::daemon::resolved_endpoints(properties, config::value_of(properties, adapter + ".Endpoints"))) {
      const auto host = config::parse_ip_address(one.host.value_or(""));
      if (published.empty() || !host || host->is_loopback() || one.port.empty()) continue;
      grid::ice::peer_connector::of(communicator)
          ->add_shortcut(published, {.host = *one.host, .port = std::stoi(one.port)});
    }
  }
}

}  // namespace

node_process::node_process(grid::daemon::node_settings settings, config::property_map properties,
                           std::optional<deploy_request> deploy, event_log& log, lifetime& process_lifetime)
    : settings_{std::move(settings)},
      properties_{std::move(properties)},
      deploy_{std::move(deploy)},
      inspector_{log},
      lifetime_{process_lifetime},
      // Pass no log if a replica runs in this process, because that replica already logs the certificate warnings.
      certificate_{properties_, certificate_needs_of(settings_, properties_), settings_.registry ? nullptr : &log_},
      driver_{settings_, inspector_, process_lifetime} {}

node_process::~node_process() {
  lifetime_.on_hangup(nullptr);
  lifetime_.on_reload_refused(nullptr);
  lifetime_.on_certificate_question(nullptr);
  if (has_abandoned_step_) std::_Exit(EXIT_FAILURE);  // only a failure leads here after `hand_over`
  if (registry_) registry_->leave_rollouts();
  if (agent_) agent_->driver().announce_shutdown();
  driver_.stop();
  close_within(jobs_timeout, "the servers' files", [this] { driver_.finish_jobs(); });
  // Stop the local locator after the servers, because they use it while they shut down.
  const bool is_agent_closed = close_within(disk_timeout, "the files of the agent or the local locator", [this] {
    if (locator_) locator_->stop(handed_over_);
    agent_.reset();
  });
  // The inspector destroys the communicator, which the agent and the local locator use.
  if (is_agent_closed) {
    close_within(disk_timeout, "a file read or a connection", [this] { inspector_.close(); });
    // The registry calls `driver_`, so destroy it first.
    close_within(replica_timeout, "the replica", [this] { registry_.reset(); });
  }
  if (!has_abandoned_step_) return;
  const bool is_clean_stop = lifetime_.ends_within(/*timeout=*/{}) && lifetime_.wait().empty();
  std::_Exit(is_clean_stop ? EXIT_SUCCESS : EXIT_FAILURE);
}

bool node_process::close_within(duration timeout, std::string_view part, std::function<void()> step) {
  const auto work = std::make_shared<std::packaged_task<void()>>(std::move(step));
  const auto done = work->get_future();
  if (!closing_threads_.start([work] { (*work)(); })) (*work)();
  if (done.wait_for(timeout) == std::future_status::ready) return true;
  log_.write(event{severity::warning, "shutdown_step_abandoned"}.with(
      "message", fmt::format("the daemon no longer waits for {}; check the disks and network mounts", part)));
  has_abandoned_step_ = true;
  return false;
}

grid::daemon::passed_sockets node_process::hand_over() {
  lifetime_.on_certificate_question(nullptr);
  if (registry_) registry_->leave_rollouts();
  if (agent_) handed_over_ = agent_->hand_over();
  if (locator_) close_within(disk_timeout, "the local locator's files", [this] { locator_->stop(handed_over_); });
  // Stop the agent before the node closes its sessions. Otherwise the agent would record that it has lost its replicas.
  if (agent_) close_within(disk_timeout, "the agent's files", [this] { agent_->driver().stop(/*is_reload=*/true); });
  driver_.hand_over();
  if (!has_abandoned_step_) close_within(disk_timeout, "the agent", [this] { agent_.reset(); });
  if (!has_abandoned_step_) close_within(replica_timeout, "the replica", [this] { registry_.reset(); });
  close_within(jobs_timeout, "the servers' files", [this] { driver_.finish_jobs(); });
  return std::move(handed_over_);
}

result<void> node_process::check() {
  if (auto opened = open_communicator(); !opened) return opened;
  if (settings_.agent && settings_.agent->https && ice::tls_context_of(communicator_) == nullptr) {
    return fail(
        errc::invalid_argument,
        "Muster.Agent.Https.Endpoint: the plug-in IceSSL is not loaded; set Ice.Plugin.IceSSL=IceSSL:createIceSSL");
  }
  // Reject an unusable certificate, unless the running daemon's is unusable too: then a reload loses nothing, and an
  // upgrade must stay possible.
  const bool may_be_unusable = grid::daemon::own_program::has_parent_unusable_certificate();
  if (const auto status = certificate_.status(); !status.is_usable() && !may_be_unusable) {
    return fail(error{errc::invalid_argument, status.message});
  }
  auto* const context = ice::tls_context_of(communicator_);
  if (const auto chain = grid::daemon::own_program::chain_of_parent();
      !chain.empty() && context != nullptr && !net::trusts_chain(*context, chain)) {
    return fail(
        errc::invalid_argument,
        "IceSSL.CAs={} lacks the CA of the certificate that this daemon is using, so the machine would drop out "
        "of its grid; use a certificate from the grid's CA, or see "
        "docs/guide/agents.md#replace-the-certificate-authority",
        config::value_of(properties_, "IceSSL.CAs"));
  }
  if (auto usable = check_ports(settings_, properties_); !usable) return usable;
  if (auto readable = check_stored_data(settings_); !readable) {
    return fail(readable.error().code, "the installed program cannot read the stored data: {}",
                readable.error().message);
  }
  return settings_.registry ? registry_process{*settings_.registry, properties_, log_, lifetime_}.check()
                            : result<void>{};
}

result<void> node_process::open(std::function<void()> on_ready) {
  on_ready_ = std::move(on_ready);
  if (auto opened = open_communicator(); !opened) return opened;
  if (auto opened = driver_.open(); !opened) return opened;
  store_host_names(std::filesystem::path{settings_.data_directory} / "muster");
  if (remembers_name_) store_machine_name(settings_.data_directory, settings_.name);
  auto inherited = std::move(inherited_);
  return open_registry().and_then([&] { return open_local_locator(inherited); }).and_then([&] {
    return open_agent(std::move(inherited));
  });
}

result<void> node_process::open_local_locator(grid::daemon::passed_sockets& inherited) {
  if (!settings_.local_locator) return {};
  const bool uses_tls = ice::has_secure_endpoint(settings_.endpoints) ||
                        ice::has_secure_endpoint(settings_.locator.default_locator) ||
                        (settings_.registry && ice::has_secure_endpoint(settings_.registry->endpoints.server));
  auto opened = grid::local_locator::server::open(
      {.wanted = *settings_.local_locator,
       .instance_name = settings_.instance_name,
       .directory = std::filesystem::path{settings_.data_directory} / "muster",
       .checks_callers = uses_tls,
       .advertised_address = settings_.agent ? settings_.agent->advertised_address() : "",
       .grid = std::bind_front(&node_driver::view, &driver_)},
      inherited, log_);
  if (!opened) return fail(opened.error().code, "Muster.Node.Locator.Endpoint: {}", opened.error().message);
  locator_ = *std::move(opened);
  driver_.use_local_locator(*locator_);
  return {};
}

void node_process::start_local_locator() {
  // Prefer the replica from which the agent gets its service data. It is connected to the most machines, and so knows
  // the most adapters.
  const auto replicas = [this] {
    return driver_.replica_locators(agent_ ? agent_->driver().current()->source_name : settings_.name);
  };
  locator_->start(communicator_, {driver_.access(), replicas});
}

result<void> node_process::open_communicator() {
  if (auto usable = grid::daemon::check_encrypted_key(properties_); !usable) return usable;
  const auto own_properties = settings_.registry ? grid::ice::without_registry_plugins(properties_) : properties_;
  if (!own_properties) return fail(own_properties.error());
  auto communicator = grid::ice::make_communicator(settings_, *own_properties, log_);
  if (!communicator) return fail(std::move(communicator).error());
  communicator_ = *std::move(communicator);
  certificate_.use(ice::tls_context_of(communicator_));
  // Open the inspector, which answers administrators' requests to read a file or to call an admin facet.
  inspector_.open(communicator_, [this] { lifetime_.end(/*reason=*/{}); });  // an empty reason means a clean stop
  return read_accounts();
}

result<void> node_process::open_agent(grid::daemon::passed_sockets inherited) {
  if (!settings_.agent) return {};
  agent_.emplace(settings_, registry_.get(), driver_, log_);
  agent_->driver().handle_drained(driver_.was_drained());
  if (auto opened = agent_->open(properties_, communicator_, on_address_lost_, std::move(inherited)); !opened) {
    agent_.reset();
    return opened;
  }
  lifetime_.on_hangup([&agent = *agent_] { agent.read_definitions(); });
  using grid::agent::agent_driver;
  driver_.share_with_agent({std::bind_front(&agent_driver::handle_session, &agent_->driver()),
                            std::bind_front(&agent_driver::handle_drained, &agent_->driver()),
                            std::bind_front(&agent_driver::handle_servers, &agent_->driver())});
  return {};
}

// Fails if the replica's disk is failing, because its first write would make the whole agent exit. A grid's only
// replica starts anyway, because it can answer lookups until that write.
result<void> node_process::check_replica_disk() const {
  if (!settings_.agent || driver_.view()->known_replicas < 2) return {};
  const grid::node::protocol::daemon_condition found{
      .disk = grid::registry::probes::check_writing(settings_.registry->database.path)};
  return found.has_failing_disk() ? fail(errc::io_error, "{}", to_text(found.disk)) : result<void>{};
}

result<void> node_process::open_registry() {
  if (!settings_.registry) {
    return grid::ice::open_process_administration(communicator_, [this] { lifetime_.end(/*reason=*/{}); });
  }
  auto opened = check_replica_disk().and_then([this] {
    registry_ = std::make_unique<registry_process>(*settings_.registry, properties_, log_, lifetime_);
    registry_->set_own_node({driver_.grid_changer(), driver_.stored_revocations()});
    return registry_->open([this] { lifetime_.reach(registry_ready_); });
  });
  const bool has_programs_to_run = settings_.agent && !driver_.database().is_none();
  if (opened || opened.error().code != errc::io_error || !has_programs_to_run) return opened;
  // Run the agent without its replica, so that the failing disk does not affect the programs. The agent exits after a
  // delay, so that its next start tries the replica again.
  registry_.reset();
  const auto& reason = opened.error().message;
  log_.write(event{severity::error, "replica_not_started"}.with(
      "message",
      fmt::format("{}; the agent runs without its replica, and exits in {} s so that its next start can try again",
                  reason, replica_retry_delay.count())));
  auto& timer = replica_retry_.emplace(os::strand::options{.name = "replica retry"});
  timer.at(timer.now() + replica_retry_delay, [this, reason] { lifetime_.end(reason); });
  return {};
}

result<void> node_process::read_accounts() {
  if (geteuid() == 0) users_.default_user = "nobody";
  try {
    users_.mapper = communicator_->propertyToProxy("IceGrid.Node.UserAccountMapper");
  } catch (const Ice::LocalException&) {
    return fail(errc::invalid_argument, "IceGrid.Node.UserAccountMapper={} is not a proxy: {}",
                settings_.user_account_mapper, ice::to_text(std::current_exception()));
  }
  if (settings_.user_accounts.empty()) return {};
  auto accounts = grid::daemon::load_user_accounts(settings_.user_accounts);
  if (!accounts) return fail(accounts.error().code, "IceGrid.Node.UserAccounts: {}", accounts.error().message);
  users_.by_user = *std::move(accounts);
  return {};
}

grid::daemon::own_program::running_certificate node_process::describe_certificate() const {
  // A reload loses nothing if the certificate is unusable already, or if no other machine is connected.
  if (!certificate_.status().is_usable()) return {/*is_unusable=*/true, /*trusted_chain=*/{}};
  const auto is_other = [this](const auto& replica) {
    return !registry_ || replica.address.name != settings_.registry->replica_name;
  };
  const bool has_peers =
      std::ranges::any_of(driver_.view()->replicas, is_other) || (registry_ && registry_->has_peers(settings_.name));
  auto* const context = ice::tls_context_of(communicator_);
  auto chain = has_peers && context != nullptr ? net::chain_of(*context) : "";
  // Without roles, a grid may use separate CAs for its own certificates and for those of its peers.
  if (!chain.empty() && !net::trusts_chain(*context, chain)) chain.clear();
  return {/*is_unusable=*/false, std::move(chain)};
}

void node_process::start() {
  lifetime_.on_certificate_question([this] { return describe_certificate(); });
  if (registry_) {
    registry_->start();
    // In an agent, or if the collocated replica has lost its database, start the node first if that replica is slow to
    // become ready. An agent must report to the other replicas even while its own replica waits for a master.
    const bool may_start_first = (agent_ || registry_->has_lost_database()) && communicator_->getDefaultLocator();
    const bool starts_first = may_start_first && !lifetime_.wait(registry_ready_, own_replica_timeout);
    if (starts_first && !lifetime_.ends_within(/*timeout=*/{})) start_driver(/*collocated_locator=*/nullptr);
    if (!lifetime_.wait(registry_ready_, install_timeout)) {
      // An empty replica may wait for `muster bootstrap`. Report readiness anyway, so that `systemctl start` returns
      // and the service manager does not kill the agent's programs after a timeout.
      starts_first && registry_->is_empty() ? notify_ready() : greet();
    }
    if (!lifetime_.wait(registry_ready_)) return;
    const auto locator = use_collocated_locator();
    starts_first ? driver_.add_collocated_locator(locator) : start_driver(locator);
  } else {
    start_driver(/*collocated_locator=*/nullptr);
  }
  // After a timeout, report ready anyway, unless the daemon is shutting down. Then keep waiting for the servers.
  if (!lifetime_.wait(driver_.servers_installed(), install_timeout) && !lifetime_.ends_within(/*timeout=*/{})) {
    notify_ready();
  }
  if (!lifetime_.wait(driver_.servers_installed())) return;
  await_first_token();
  if (deploy_) deploy();
  if (lifetime_.ends_within(/*timeout=*/{})) return;
  print_ready_lines();
  notify_ready();
}

void node_process::start_driver(const std::shared_ptr<Ice::LocatorPrx>& collocated_locator) {
  if (registry_) add_shortcuts_to_own_replica(communicator_, properties_);
  driver_.start(communicator_, collocated_locator, std::move(users_),
                [this] { return to_warning(certificate_.status()); });
  if (locator_) start_local_locator();
  const auto locator = communicator_->getDefaultLocator();
  const auto endpoints = locator->ice_getEndpoints();
  if (!agent_ || endpoints.empty() || driver_.has_stored_locators()) return;
  // Also try the server agents that this agent remembers, because those in --join may all be gone by now. Unlike the
  // node's list of replicas, the agent's list includes machines that the grid has forgotten.
  for (const auto& server : agent_->driver().former_servers()) {
    const auto address = grid::daemon::parse_host_port(server);
    if (!address) continue;
    try {
      const auto found = communicator_->stringToProxy(fmt::format(
          R"(any:{} -h "{}" -p {})", ice::is_secure(endpoints.front()) ? "ssl" : "tcp", address->host, address->port));
      driver_.add_locator(locator->ice_endpoints(found->ice_getEndpoints()));
    } catch (const Ice::LocalException&) {
      // Skip an invalid address. It can come from a corrupt file of an old release, which has no checksum. The file is
      // rewritten when the next replica answers.
    }
  }
}

void node_process::await_first_token() {
  constexpr std::chrono::milliseconds poll_interval{2};
  const auto deadline = os::now() + install_timeout;
  while (registry_ && registry_->awaits_first_token() && os::now() < deadline) {
    if (lifetime_.ends_within(poll_interval)) return;
  }
}

void node_process::print_ready_lines() {
  if (std::exchange(has_printed_ready_, true)) return;
  // Print the "ready" lines that scripts wait for. Ignore write errors, because a node that exits would stop its
  // servers.
  if (communicator_->getProperties()->getPropertyAsInt("Ice.PrintAdapterReady") > 0) std::puts("IceGrid.Node ready");
  if (!settings_.servers_ready_token.empty()) std::puts((settings_.servers_ready_token + " ready").c_str());
  std::fflush(stdout);
}

void node_process::greet() {
  if (lifetime_.ends_within(/*timeout=*/{})) return;
  if (!greeting_) return;
  auto contact = driver_.contact();
  if (registry_) {
    contact.status_message = registry_->status_message();
    contact.awaits_bootstrap = registry_->awaits_bootstrap() && settings_.registry->arbiter.kind.empty();
  }
  std::fputs(std::exchange(greeting_, nullptr)(contact).c_str(), stdout);
  std::fflush(stdout);
}

void node_process::notify_ready() {
  greet();
  if (on_ready_) std::exchange(on_ready_, nullptr)();
}

std::shared_ptr<Ice::LocatorPrx> node_process::use_collocated_locator() {
  const auto text = registry_->locator();
  auto locator = Ice::uncheckedCast<Ice::LocatorPrx>(communicator_->stringToProxy(text));
  if (communicator_->getDefaultLocator()) return locator;
  communicator_->setDefaultLocator(locator);
  communicator_->getProperties()->setProperty("Ice.Default.Locator", text);
  if (users_.mapper && !users_.mapper->ice_getLocator()) users_.mapper = users_.mapper->ice_locator(locator);
  return locator;
}

void node_process::deploy() {
  auto targets_and_variables = deploy_->targets;
  for (const auto& [name, value] : deploy_->variables) {
    targets_and_variables.push_back(fmt::format("{}={}", name, value));
  }
  const auto last_deployed_file = std::filesystem::path{settings_.data_directory} / "muster" / "deployed";
  const auto attempt = [&] {
    return deploy_application_file(communicator_, deploy_->file, targets_and_variables, last_deployed_file);
  };
  const auto may_pass = [](errc code) { return code == errc::unavailable || code == errc::locked; };
  auto outcome = attempt();
  for (bool is_first = true; !outcome && may_pass(outcome.error().code); is_first = false) {
    if (is_first) {
      log_.write(event{severity::warning, "deploy_waits"}.with(
          "message", outcome.error().message + "; the node keeps retrying --deploy"));
    }
    // Report readiness without waiting for the update lock, which an administrator may hold for hours. The stored
    // application is served meanwhile.
    if (outcome.error().code == errc::locked) print_ready_lines();
    notify_ready();
    if (lifetime_.ends_within(deploy_retry_delay)) return;
    outcome = attempt();
  }
  if (!outcome) {
    return log_.write(
        event{severity::warning, "deploy_failed"}.with("file", deploy_->file).with("message", outcome.error().message));
  }
  for (const auto& warning : *outcome) {
    log_.write(event{severity::warning, "descriptor_warning"}.with("message", warning));
  }
}

result<void> check_node_configuration(const configuration& next, const grid::daemon::start_options& start) {
  const auto parsed = grid::daemon::read_node_settings(next.properties, start);
  if (!parsed) return fail(parsed.error());
  const auto& agent = parsed->settings.agent;
  if (!agent) return {};
  return grid::agent::read_definition_folder(*agent).transform([](const auto&) {});
}

}  // namespace muster::apps
