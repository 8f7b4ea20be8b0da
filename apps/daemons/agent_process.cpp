#include "apps/daemons/agent_process.hpp"

#include <chrono>
#include <filesystem>
#include <utility>

#include "apps/daemons/console_pages.hpp"
#include "muster/arbiter/connect.hpp"
#include "muster/base/json_output.hpp"
#include "muster/ice/base/tls_plugin.hpp"

namespace muster::apps {
namespace {

constexpr std::chrono::seconds open_request_wait_max{3};

grid::agent::agent_driver::options driver_options_of(const grid::daemon::node_settings& node) {
  return {node.name,
          node.registry.has_value(),
          *node.agent,
          std::filesystem::path{node.data_directory} / "muster" / "services",
          node.registry ? arbiter::endpoints_of(node.registry->arbiter) : std::vector<std::string>{},
          node.programs.default_user};
}

grid::agent::agent_front_end::replica_front_end front_end_of(registry_process* collocated) {
  if (collocated == nullptr) return {};
  return {std::bind_front(&grid::front_end::http_front_end::take_screened, &collocated->http_front_end()),
          std::bind_front(&registry_process::has_lost_database, collocated),
          std::bind_front(&registry_process::knows_services, collocated),
          std::bind_front(&registry_process::is_empty, collocated),
          std::bind_front(&grid::front_end::http_front_end::is_from_root, &collocated->http_front_end()),
          collocated->http_front_end().first_token_file()};
}

}  // namespace

agent_process::agent_process(const grid::daemon::node_settings& settings, registry_process* collocated,
                             node_driver& node, event_log& log)
    : name_{settings.name},
      directory_{settings.data_directory},
      settings_{*settings.agent},
      collocated_{collocated},
      log_{log},
      driver_{driver_options_of(settings),
              {log, std::bind_front(&node_driver::send_for_agent, &node),
               std::bind_front(&node_driver::close_for_agent, &node),
               [this] {
                 front_end_.wake();
                 resolver_.wake();
               },
               node.process_tools(), std::bind_front(&node_driver::database, &node)}},
      front_end_{driver_,
                 name_,
                 settings_,
                 front_end_of(collocated),
                 std::bind_front(&agent_process::metrics_page, this),
                 std::bind_front(&node_driver::own_problems, &node)},
      resolver_{settings_.services, grid::agent::dns_backend_of(driver_)} {}

agent_process::~agent_process() {
  if (https_files_) https_files_->stop();
  http_.reset();
  https_.reset();
  dns_.reset();
  driver_.stop();  // the driver calls both front ends, so stop it before they are destroyed
}

result<void> agent_process::open(const config::property_map& properties, const Ice::CommunicatorPtr& communicator,
                                 std::function<void()> on_address_lost, grid::daemon::passed_sockets inherited) {
  inherited_ = std::move(inherited);
  if (auto opened = driver_.open(); !opened) return opened;
  machine_.emplace(grid::agent::machine_watch::subjects{settings_.address, directory_, std::move(on_address_lost)},
                   driver_, log_);
  auto http = start_http(settings_.http, /*certificate=*/nullptr);
  if (!http) return fail(http.error().code, "Muster.Agent.Http.Endpoint: {}", http.error().message);
  http_ = *std::move(http);
  if (auto started = start_https(properties, communicator); !started) {
    return fail(started.error().code, "Muster.Agent.Https.Endpoint: {}", started.error().message);
  }
  if (const auto& wanted = settings_.services.dns; !wanted.host.empty()) {
    auto dns = resolver_.listen(wanted, grid::daemon::full_port_log{"Muster.Agent.Dns.Endpoint", &log_}, &inherited_);
    if (!dns) return fail(dns.error().code, "Muster.Agent.Dns.Endpoint: {}", dns.error().message);
    dns_ = *std::move(dns);
  }
  inherited_ = {};
  return {};
}

void agent_process::read_definitions() {
  driver_.reload([&log = log_](const result<void>& outcome) {
    log.write(outcome ? event{severity::info, "definitions_read"}
                      : event{severity::error, "definitions_refused"}.with("message", outcome.error().message));
  });
}

grid::daemon::passed_sockets agent_process::hand_over() {
  const auto deadline = [] { return std::chrono::steady_clock::now() + open_request_wait_max; };
  grid::daemon::passed_sockets sockets;
  http_->begin_hand_over();
  if (https_) https_->begin_hand_over();
  front_end_.stop_blocking();
  const auto http_deadline = deadline();
  http_->finish_hand_over(http_deadline, sockets);
  if (https_) https_->finish_hand_over(http_deadline, sockets);
  // Hand over DNS last, because resolvers have the shortest timeouts.
  if (dns_) dns_->hand_over(deadline(), sockets);
  return sockets;
}

result<std::unique_ptr<grid::daemon::http_server>> agent_process::start_http(const grid::daemon::http_settings& wanted,
                                                                             ssl_ctx_st* certificate) {
  auto pages = collocated_ != nullptr ? collocated_->pages() : console_pages();
  pages.erase("/metrics");  // the front end serves this page, after checking the caller's right
  pages.try_emplace("/health", [this] { return health(); });
  pages.try_emplace("/health?writable", [this] {
    auto answer = health();
    if (!driver_.current()->snapshot.knows_master) answer.status = 503;
    return answer;
  });
  const auto* property = wanted.uses_tls ? "Muster.Agent.Https.Endpoint" : "Muster.Agent.Http.Endpoint";
  return grid::daemon::http_server::start({.host = wanted.host,
                                           .port = wanted.port,
                                           .certificate = certificate,
                                           .inherited = &inherited_,
                                           .log = grid::daemon::full_port_log{property, &log_}},
                                          std::move(pages), [this, uses_tls = wanted.uses_tls](const auto& exchange) {
                                            front_end_.take(exchange, uses_tls);
                                          });
}

result<void> agent_process::start_https(const config::property_map& properties,
                                        const Ice::CommunicatorPtr& communicator) {
  if (!settings_.https) return {};
  auto* certificate = ice::tls_context_of(communicator);
  if (certificate == nullptr) {
    return fail(errc::invalid_argument, "the plug-in IceSSL is not loaded; set Ice.Plugin.IceSSL=IceSSL:createIceSSL");
  }
  auto server = start_http(*settings_.https, certificate);
  if (!server) return fail(server.error());
  https_ = *std::move(server);
  return https_files_.emplace(properties, net::tls_use::https, log_).start([this](const net::tls_context& renewed) {
    return https_->replace_certificate(renewed.get());
  });
}

grid::daemon::http_response agent_process::metrics_page() const {
  const auto of_replica = collocated_ != nullptr ? collocated_->metrics_text() : "";
  return {200, std::string{grid::daemon::metrics::prometheus_content_type}, of_replica + machine_->metrics_text()};
}

grid::daemon::http_response agent_process::health() const {
  const boost::json::object out{{"node", name_}, {"stale", !driver_.current()->has_source}};
  return {200, "application/json", serialize_json(out) + '\n'};
}

}  // namespace muster::apps
