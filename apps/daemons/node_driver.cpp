#include "apps/daemons/node_driver.hpp"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <tuple>
#include <utility>

#include "muster/config/endpoint_text.hpp"
#include "muster/grid/ice/trust/peer.hpp"
#include "muster/grid/node/processes/machine.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"
#include "muster/grid/registry/probes/check_warnings.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/proxies.hpp"
#include "muster/os/entropy.hpp"
#include "muster/os/host_addresses.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::apps {
namespace {

error no_programs() {
  return {errc::permission_denied, "this node runs no programs; start its agent with --run-programs"};
}

std::vector<std::string> locator_addresses_of(const grid::daemon::node_settings& settings) {
  std::vector<std::string> out;
  const auto locator = config::parse_proxy(settings.locator.default_locator).value_or(config::proxy_text{});
  out.reserve(locator.endpoints.size());
  for (const auto& endpoint : locator.endpoints) {
    out.push_back(fmt::format("{}:{}", endpoint.host.value_or(""), endpoint.port));
  }
  return out;
}

/// Returns a function that warns once if a replica sees this agent at an address that the machine does not have.
/// Returns an empty function for a plain node, and for an agent that already advertises such an address.
std::function<void(const std::string&)> nat_check_of(const grid::daemon::node_settings& settings, event_log& log) {
  if (!settings.agent || !os::may_be_own_address(settings.agent->address)) return {};
  return [&log, own = settings.agent->address,
          has_warned = std::make_shared<std::atomic<bool>>()](const std::string& seen) {
    if (os::may_be_own_address(seen) || has_warned->exchange(true)) return;
    log.write(event{severity::warning, "behind_nat"}.with(
        "message",
        fmt::format("a replica sees this agent at {}, so it is behind NAT; if other machines cannot reach it "
                    "at {}, give it the address at which they can with --advertise",
                    seen, own)));
  };
}

}  // namespace

node_driver::node_driver(const grid::daemon::node_settings& settings, inspector& inspections,
                         lifetime& process_lifetime)
    : settings_{settings}, inspector_{inspections}, lifetime_{process_lifetime}, random_{os::seeded_prng()} {}

template <typename Handle>
auto node_driver::input_callback(Handle handle) {
  return [this, handle](auto... arguments) {
    auto deliver = [this, handle, values = std::tuple{std::move(arguments)...}]() mutable {
      core_->handle_load(grid::node::processes::machine_load());
      core_->handle_wall_clock(std::chrono::milliseconds{os::wall_clock_ms()}, strand_.now());
      std::apply(handle, std::tuple_cat(std::tie(*core_), std::move(values), std::tuple{strand_.now()}));
    };
    strand_.post([this, deliver = std::move(deliver)]() mutable {
      if (core_) return deliver();
      early_inputs_.emplace_back(std::move(deliver));
    });
  };
}

result<void> node_driver::open() {
  const auto on_trash_failed = [this](const error& cause) {
    log_.write(event{severity::warning, "trash_not_emptied"}.with(
        "message", cause.message + "; the files of removed servers still use disk space"));
  };
  const auto on_output_lost = [this](const error& cause) {
    log_.write(event{severity::warning, "output_not_kept"}.with("message", cause.message));
  };
  auto host = grid::node::processes::server_host::open(
      {settings_.data_directory, settings_.output_directory, settings_.allows_root, settings_.output_bytes_max,
       /*copier_program=*/"/proc/self/exe", settings_.programs.environment_folder,
       settings_.agent ? settings_.agent->output_kept_time : std::chrono::seconds{},
       settings_.agent ? local_url_of(*settings_.agent) : "", settings_.data_kept_time},
      {.done = input_callback(&grid::node::node::handle_action_done),
       .ended = input_callback(&grid::node::node::handle_process_ended),
       .replaced = input_callback(&grid::node::node::handle_process_replaced),
       .trash_failed = on_trash_failed,
       .output_lost = on_output_lost,
       .removed_data_changed = std::bind_front(&event_log::write, &log_)});
  if (!host) return fail(std::move(host).error());
  host_ = *std::move(host);
  inspector_.report_log_changes(input_callback(&grid::node::node::handle_log_changed));
  return recall();
}

result<void> node_driver::recall() {
  const auto& files = host_->files();
  auto found = grid::node::recall(files.read_grid(), files.read_plans(), locator_addresses_of(settings_));
  if (!found) return fail(found.error());
  found_ = *std::move(found);
  for (const auto& entry : found_.events) log_.write(entry);
  const auto revoked = files.revocations_file().load(log_);
  if (!revoked) return fail(revoked.error());
  found_.revoked = grid::trust::decode_revocations(revoked->content);
  if (found_.grid) {
    view_ = std::make_shared<const grid::node::grid_view>(
        grid::node::grid_view{.database = found_.grid->database, .known_replicas = found_.grid->replicas.size()});
  }
  return {};
}

bool node_driver::has_stored_locators() const {
  return found_.grid && !found_.grid->replicas.empty() &&
         std::ranges::none_of(found_.grid->replicas, [](const auto& replica) { return replica.client.is_null(); });
}

void node_driver::add_known_locators(const Ice::CommunicatorPtr& communicator) {
  if (!found_.grid) return;
  for (const auto& replica : found_.grid->replicas) {
    const auto client = ice::to_proxy(communicator, replica.client.content()).value_or(nullptr);
    if (client) {
      search_->add(client->ice_identity({"Locator", settings_.instance_name}), grid::node::found_by::referral);
    }
  }
}

grid::node::options node_driver::core_options(const Ice::CommunicatorPtr& communicator) const {
  return {.facts = grid::node::processes::machine_facts(settings_.name, host_->data_directory(),
                                                        settings_.processor_sockets),
          .incarnation = os::random_uuid(),
          .server_configuration = {.default_locator = communicator->getProperties()->getProperty("Ice.Default.Locator"),
                                   .discovery = settings_.discovery,
                                   .overrides = settings_.properties_override,
                                   .output_directory = host_->output_directory().string(),
                                   .redirects_error_to_output = settings_.redirects_error_to_output,
                                   .default_user = settings_.programs.default_user,
                                   .local_locator = local_locator_ != nullptr ? local_locator_->proxy() : ""},
          .wait_time = settings_.wait_time,
          .disable_on_failure = settings_.disable_on_failure,
          .allows_endpoints_override = settings_.allows_endpoints_override,
          .maps_users = !settings_.user_account_mapper.empty() || !settings_.user_accounts.empty(),
          .traces_servers = settings_.trace.server > 0 || settings_.trace.activator > 0,
          .traces_adapters = settings_.trace.adapter > 0,
          .traces_replicas = settings_.trace.replica > 0,
          .is_drained = was_drained(),
          .is_agent = agent_.has_value(),
          .bound_address = settings_.agent ? settings_.agent->bound_address : "",
          .advertised_address = settings_.agent ? settings_.agent->advertised_address() : "",
          .runs_programs = settings_.runs_programs,
          .grid = found_.grid,
          .former_grid = found_.former_grid,
          .locator_addresses = locator_addresses_of(settings_),
          .starts_without_replica = settings_.starts_without_replica && settings_.runs_programs,
          .stored_plans = found_.plans,
          .revoked = gate_ ? std::optional{found_.revoked} : std::nullopt};
}

void node_driver::start(const Ice::CommunicatorPtr& communicator,
                        const std::shared_ptr<Ice::LocatorPrx>& collocated_locator,
                        grid::ice::server_calls::accounts users,
                        std::function<grid::node::protocol::certificate_warning()> certificate_warning) {
  using grid::node::node;
  const auto endpoints = config::parse_endpoints(settings_.endpoints);
  const bool requires_tls =
      endpoints && !endpoints->empty() && std::ranges::all_of(*endpoints, &config::endpoint_text::is_encrypted);
  if (ice::requires_roles(*communicator)) {
    gate_.emplace(grid::ice::install_revocation_gate(communicator, log_)).set(found_.revoked);
  }
  links_.emplace(communicator, grid::ice::replica_connector::options{settings_.instance_name, requires_tls},
                 grid::ice::replica_connector::handlers{
                     input_callback(&node::handle_connected), input_callback(&node::handle_message),
                     input_callback(&node::handle_closed),
                     settings_.agent ? nat_check_of(settings_, log_) : input_callback(&node::handle_seen_address)});
  search_.emplace(communicator->getDefaultLocator(), settings_.instance_name, log_,
                  input_callback(&node::handle_replica_found));
  if (local_locator_ != nullptr) search_->ask_all_locators();
  if (collocated_locator) add_collocated_locator(collocated_locator);
  add_known_locators(communicator);
  lifetime_.on_reload_refused(input_callback(&node::handle_reload_refused));
  calls_.emplace(communicator, std::move(users));
  condition_.emplace(
      grid::registry::probes::condition_watch::subjects{{host_->data_directory(), host_->output_directory()},
                                                        std::move(certificate_warning)},
      [this, pass_on = input_callback(&node::handle_condition)](const grid::node::protocol::daemon_condition& found) {
        last_condition_ = std::make_shared<const grid::node::protocol::daemon_condition>(found);
        pass_on(found);
      });
  strand_.post([this, options = core_options(communicator)] {
    core_.emplace(options, host_->found_servers(), random_, strand_.now());
    for (auto& input : std::exchange(early_inputs_, {})) input();
    strand_.at_turn_end([this] { apply_effects(); });
    keep_measuring();
  });
}

void node_driver::keep_measuring() {
  constexpr std::chrono::seconds usage_interval{5};
  strand_.at(strand_.now() + usage_interval, [this] { keep_measuring(); });
  host_->delete_old_data();
  grid::node::protocol::usage_report wanted;
  for (const auto& status : core_->statuses()) {
    if (status.pid != 0) wanted.servers[status.id].pid = status.pid;
  }
  if (!wanted.servers.empty()) host_->measure(std::move(wanted), input_callback(&grid::node::node::handle_usage));
}

void node_driver::apply_effects() {
  if (core_->has_stopped()) return;
  auto effects = core_->poll_ready(strand_.now());
  if (auto view = core_->view(); view != *view_.load()) {
    view_ = std::make_shared<const grid::node::grid_view>(std::move(view));
  }
  if (effects.revoked) gate_->set(*effects.revoked);
  for (const auto& entry : effects.events) log_.write(entry);
  for (auto& record : effects.records) host_->store(std::move(record));
  for (auto& action : effects.actions) perform(std::move(action));
  if (effects.is_drained && agent_) agent_->drained(*effects.is_drained);
  if (!effects.changed_servers.empty()) agent_->servers(std::move(effects.changed_servers));
  for (const auto& message : effects.messages) links_->send(message);
  for (const auto& call : effects.calls) {
    call.changes_process() ? host_->after_queued(call.server, [this, call] { perform(call); }) : perform(call);
  }
  for (const auto& job : effects.inspections) inspect(job);
  for (const auto link : effects.closed_links) links_->close(link);
  for (const auto& link : effects.new_links) links_->open(link);
  if (!effects.foreign_replicas.empty()) search_->forget(effects.foreign_replicas);
  if (!effects.members.empty()) search_->forget_all_but(effects.members);
  if (effects.wants_search) search_->ask(effects.connected_replicas);
  for (auto& happened : effects.for_agent) agent_->session(std::move(happened));
  if (local_locator_ != nullptr) serve_local_locator(effects);
  strand_.wake_at(core_->next_deadline());

  if (core_->has_applied_assignment()) lifetime_.reach(servers_installed_);
  if (!core_->has_stopped()) return;
  lifetime_.end(core_->failure());
  stopped_.set_value();
}

void node_driver::serve_local_locator(grid::node::ready& effects) {
  for (const auto& reply : effects.local_replies) {
    if (const auto entry = local_requests_.extract(reply.request)) {
      entry.mapped()(reply.failure ? fail(*reply.failure) : result<void>{});
    }
  }
  if (!effects.own_objects.empty()) local_locator_->note_objects(std::move(effects.own_objects));
}

grid::local_locator::node_access node_driver::access() {
  const auto read = [this](std::function<void(const grid::node::node&)> use) {
    strand_.post([this, use = std::move(use)] { use(*core_); });
  };
  const auto command = [this](grid::node::node& core, grid::node::protocol::command content,
                              std::function<void(const result<void>&)> done, instant now) {
    local_requests_.emplace(++last_local_request_, std::move(done));
    core.handle_local_request({last_local_request_, std::move(content)}, now);
  };
  return {read, input_callback(command)};
}

std::vector<std::shared_ptr<Ice::LocatorPrx>> node_driver::replica_locators(std::string_view preferred) {
  auto replicas = view()->replicas;
  // Sort the best replicas first. Ties are broken by a hash that includes the node's name, which spreads the nodes over
  // the replicas.
  std::ranges::sort(replicas, {}, [&](const grid::node::replica_contact& replica) {
    const auto& name = replica.address.name;
    return std::tuple{replica.is_stale, replica.is_silent, name != preferred,
                      std::hash<std::string>{}(settings_.name + name)};
  });
  std::vector<std::shared_ptr<Ice::LocatorPrx>> out;
  std::set<std::string> connected;
  for (const auto& replica : replicas) {
    const auto& endpoints = *connected.insert(grid::catalog::endpoints_text(replica.address.internal.view())).first;
    if (auto locator = search_->locator_of(endpoints)) out.push_back(std::move(locator));
  }
  if (out.size() < replicas.size() && os::now() >= next_locator_search_) {
    next_locator_search_ = os::now() + std::chrono::seconds{1};
    search_->ask(connected);
  }
  return out;
}

std::vector<std::string> node_driver::own_problems() {
  const auto condition = last_condition_.load();
  if (!condition) return {};
  std::vector<std::string> out{to_text(condition->certificate), to_text(condition->disk)};
  std::erase(out, "");
  for (const auto grid = view(); const auto& failure : grid->failures) out.push_back(failure);
  for (const auto& [endpoint, failure] : search_->failures()) out.push_back(fmt::format("{}: {}", endpoint, failure));
  return out;
}

first_contact node_driver::contact() {
  first_contact out;
  for (const auto grid = view(); const auto& replica : grid->replicas) out.replicas.insert(replica.address.name);
  if (search_) out.failures = search_->failures();
  if (local_locator_ != nullptr) out.local_locator = local_locator_->proxy();
  return out;
}

void node_driver::send_for_agent(grid::node::protocol::link_id link, const bytes& content) {
  strand_.post([this, message = grid::node::outgoing{link, grid::node::protocol::agent_data{content}}] {
    links_->send(message);
  });
}

std::function<void(uuid, uuid)> node_driver::grid_changer() {
  return input_callback(&grid::node::node::handle_grid_changed);
}

void node_driver::close_for_agent(grid::node::protocol::link_id link) {
  input_callback (&grid::node::node::handle_closed)(link, std::string{"the agent cannot use this session"});
}

void node_driver::perform(grid::node::host_action action) {
  const bool runs_program = std::holds_alternative<grid::node::install_server>(action.content) ||
                            std::holds_alternative<grid::node::check_spawn>(action.content) ||
                            std::holds_alternative<grid::node::spawn_process>(action.content);
  if (settings_.runs_programs || !runs_program) return host_->perform(std::move(action));
  input_callback (&grid::node::node::handle_action_done)(
      grid::node::action_done{action.server, action.ticket, no_programs()});
}

void node_driver::perform(const grid::node::remote_call& call) {
  const call_answer finish = [deliver = input_callback(&grid::node::node::handle_call_done), server = call.server,
                              ticket = call.ticket](const result<std::string>& outcome) {
    deliver(grid::node::call_done{server, ticket, outcome ? std::nullopt : std::optional{outcome.error()},
                                  outcome.value_or("")});
  };
  std::visit([&](const auto& content) { this->perform(content, finish); }, call.content);
}

void node_driver::perform(const grid::node::check_port& call, const call_answer& finish) {
  const auto look_for_warning = [this, call, finish](const result<void>& outcome) {
    if (!outcome || !call.wants_warning) return finish(outcome.transform([] { return std::string{}; }));
    const grid::registry::probes::listing listed{call.listed_address, call.bound_address, call.must_listen_there,
                                                 call.listed_ports.number, call.listed_ports.named};
    grid::registry::probes::find_check_warning(checks_, call.check.value_or(grid::catalog::descriptor::health_check{}),
                                               listed, finish);
  };
  call.check ? checks_.run(*call.check, look_for_warning) : look_for_warning({});
}

void node_driver::perform(const grid::node::read_error_output& call, const call_answer& finish) {
  inspector_.read_error_output(
      call, host_->tools().accounts, [finish](const result<grid::node::protocol::inspection_result>& read) {
        finish(
            read.transform([](const auto& lines) { return std::get<grid::node::protocol::file_chunk>(lines).text; }));
      });
}

void node_driver::inspect(const grid::node::inspection_job& job) {
  const auto done = [deliver = input_callback(&grid::node::node::handle_inspected), link = job.link,
                     request = job.request](const result<grid::node::protocol::inspection_result>& outcome) {
    deliver(grid::node::outgoing{link, grid::node::protocol::make_reply(request, outcome)});
  };
  // A node that runs no programs reads no server logs either, because a descriptor may name any file as a log.
  if (job.server && !settings_.runs_programs) return done(fail(no_programs()));
  if (const auto* read = std::get_if<grid::node::protocol::file_read>(&job.content);
      job.server && read != nullptr && read->log == grid::node::protocol::last_lines_log) {
    const auto offset = host_->last_start_of(job.server->id).error_offset;
    return inspector_.read_error_output({job.server, offset}, host_->tools().accounts, done);
  }
  inspector_.perform(job, host_->tools().accounts, done);
}

void node_driver::end_with(void (grid::node::node::*last_input)(instant)) {
  const bool has_started = links_.has_value();
  if (has_started && strand_.post([this, last_input] { std::invoke(last_input, *core_, strand_.now()); })) {
    const auto stopped = stopped_.get_future();
    if (is_stop_interactive_ && last_input == &grid::node::node::handle_stop) await_stop_interactively(stopped);
    stopped.wait();
  }
  strand_.stop();
}

void node_driver::await_stop_interactively(const std::future<void>& stopped) {
  const auto stops_soon = [&] { return stopped.wait_for(std::chrono::milliseconds{250}) == std::future_status::ready; };
  if (stops_soon()) return;
  std::ignore = std::fputs("Waiting for the programs to stop. Press Ctrl-C again to kill them.\n", stderr);
  const auto kill_servers = [this] {
    if (core_->has_stopped()) return;
    for (const auto& server : core_->statuses()) {
      core_->handle_local_request({++last_local_request_, grid::node::protocol::signal_server{server.id, "SIGKILL"}},
                                  strand_.now());
    }
  };
  while (!stops_soon()) {
    if (lifetime_.is_interrupted_again()) strand_.post(kill_servers);
  }
}

}  // namespace muster::apps
