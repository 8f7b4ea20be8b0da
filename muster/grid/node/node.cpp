#include "muster/grid/node/node.hpp"

#include <algorithm>

#include "muster/config/ip_network.hpp"
#include "muster/grid/node/advertised_endpoints.hpp"
#include "muster/grid/node/replicas/newer_servers.hpp"

namespace muster::grid::node {
namespace {

void set_drained(context& shared, const protocol::drain_node& command) {
  auto& time = shared.drained_at;
  time = std::min(time.value_or(instant_never), shared.now + command.delay);
  if (!command.is_drained) time.reset();
  shared.effects.is_drained = command.is_drained;
  shared.effects.events.push_back(event{severity::info, command.is_drained ? "node_drained" : "node_resumed"});
}

/// Collects the plans of the assigned servers, and adds the stored plans of any other servers.
std::map<std::string, own_plan> own_plans(const auto& servers, const plan_store& stored,
                                          const configuration& node_settings) {
  constexpr auto always = catalog::descriptor::activation_mode::always;
  std::map<std::string, own_plan> out;
  for (const auto& [id, record] : servers) {
    const auto& plan = record.life_cycle.plan();
    if (plan) out[id] = {plan, plan->activation == always || record.life_cycle.status().pid != 0};
  }
  for (const auto& [id, plan] : stored.plans()) {
    if (out.contains(id)) continue;
    out[id] = {std::make_shared<catalog::descriptor::server_plan>(configure(plan, node_settings)),
               plan.activation == always};
  }
  return out;
}

/// Builds a placeholder plan that only names a server's default output files, including the combined output log of a
/// non-Ice program. It is used to read the output of a removed server.
shared_plan plan_of_output(const std::string& server, const configuration& node_settings) {
  catalog::descriptor::server_plan plan{.id = server};
  plan.communicators.emplace_back().properties.push_back({"Muster.Ice", "0"});
  return std::make_shared<catalog::descriptor::server_plan>(configure(std::move(plan), node_settings));
}

event awaiting_plan(const std::string& server) {
  return event{severity::warning, "server_awaits_replica"}
      .with("server", server)
      .with("message",
            "the server is not started, because the replica lacks its latest change; bring an up-to-date "
            "replica back (see `muster status`)");
}

}  // namespace

node::node(options settings, const std::vector<found_server>& directories, prng& random, instant now)
    : shared_{std::move(settings), random, now} {
  if (shared_.settings.is_drained) shared_.drained_at = now;
  for (const auto& directory : directories) {
    servers_.try_emplace(directory.id, directory, shared_);
    found_on_disk_.insert(directory.id);
    advance(directory.id);
  }
}

// --- Replicas ---

void node::handle_replica_found(const catalog::encoded_proxy& internal_proxy, found_by origin, instant now) {
  shared_.now = now;
  sessions_.handle_replica_found(internal_proxy, origin);
}

void node::handle_connected(link_id link, instant now) {
  shared_.now = now;
  if (!sessions_.has_link(link)) return;
  const auto& settings = shared_.settings;
  shared_.effects.messages.push_back(
      {link, protocol::hello{.incarnation = settings.incarnation, .facts = settings.facts, .load = load_}});
}

void node::handle_closed(link_id link, const std::string& reason, instant now) {
  shared_.now = now;
  if (std::erase(notified_links_, link) == 0) sessions_.handle_closed(link, reason);
}

void node::handle_grid_changed(const uuid& former, const uuid& database, instant now) {
  shared_.now = now;
  if (grid_.database() == database) return;
  grid_.database() == former ? grid_.join(database) : grid_.join_with_servers(database);
}

void node::handle_message(link_id link, protocol::to_node message, instant now) {
  shared_.now = now;
  if (!sessions_.has_link(link)) return;
  // `welcome` must come first, and only once. A `refusal` may come at any time.
  const bool is_welcome = std::holds_alternative<protocol::welcome>(message);
  if (is_welcome == sessions_.is_open(link) && !std::holds_alternative<protocol::refusal>(message)) {
    return sessions_.handle_closed(link, "the replica sent a message out of order");
  }
  sessions_.handle_traffic(link);
  std::visit([&](auto& content) { receive(link, content); }, message);
}

void node::receive(link_id link, const protocol::refusal& message) {
  sessions_.handle(link, message);
  // `already_exists` means that another node has the same name. If this node has already been assigned its servers, it
  // keeps running, because the other node may be the misconfigured one.
  if (message.reason.code != errc::already_exists || sessions_.has_assignment()) return;
  failure_ = message.reason.message;
  handle_stop(shared_.now);
}

template <typename SessionMessage>
void node::receive(link_id link, const SessionMessage& message) {
  sessions_.handle(link, message);
}

void node::receive(link_id link, const protocol::ping& message) {
  sessions_.handle(link, message);
  shared_.effects.messages.push_back({link, protocol::pong{load_}});
}

void node::receive(link_id link, const protocol::removal_notice& message) {
  if (sessions_.may_remove(link)) announced_.removals = {message.servers.begin(), message.servers.end()};
}

void node::receive(link_id link, protocol::update_notice& message) {
  if (sessions_.is_source(link)) announced_.update = std::move(message);
}

void node::receive(link_id link, protocol::server_notice& message) {
  if (!sessions_.is_source(link)) return;
  for (const auto& object : message.objects) shared_.effects.own_objects.push_back(object);
  announced_.servers = std::move(message);
}

void node::receive(link_id link, const protocol::revocation_list& message) {
  for (const auto& name : revocations_.take(link, message)) sessions_.close_links_to(name);
}

void node::receive(link_id link, protocol::agent_data& message) {
  shared_.tell_agent(
      {.what = protocol::session_event::kind::data, .link = link, .content = std::move(message.content)});
}

void node::receive(link_id link, protocol::assignment& message) {
  auto announced = std::exchange(announced_.removals, {});
  const auto notice = sessions_.is_source(link) ? std::exchange(announced_.update, {}) : protocol::update_notice{};
  const auto about = sessions_.is_source(link) ? std::exchange(announced_.servers, {}) : protocol::server_notice{};
  const std::set<std::string> disabled{about.disabled.begin(), about.disabled.end()};
  const auto source = sessions_.accept(link, message);
  if (!source) return;
  if (!sessions_.may_remove(link)) message.removed.clear();
  const auto& node_settings = shared_.settings.server_configuration;
  const auto own = message.is_complete ? own_plans(servers_, plans_, node_settings) : std::map<std::string, own_plan>{};
  const auto kept = keep_newer_servers(message, *source, own, node_settings, grid_);
  if (!source->is_stale) grid_.note_plans(message.servers, about.objects);
  std::set<std::string> live{notice.live.begin(), notice.live.end()};
  std::set<std::string> reviewed{notice.reviewed.begin(), notice.reviewed.end()};
  std::set<std::string> changed;
  const auto modify_server = [&](const std::string& id) -> server& {
    changed.insert(id);
    return servers_.try_emplace(id, found_server{id}, shared_).first->second.life_cycle;
  };

  // A *dropped* server is stopped, but keeps its data. A *removed* server is stopped and also loses its data.
  auto dropped = std::exchange(found_on_disk_, {});
  dropped.insert(message.dropped.begin(), message.dropped.end());
  if (message.is_complete) {
    dropped.merge(undecided_removals_);
    for (const auto& [id, record] : servers_) {
      if (record.life_cycle.is_assigned()) dropped.insert(id);
    }
  }
  plans_.note(message, kept);
  for (const auto& id : kept) {
    dropped.erase(id);
    if (plans_.plans().contains(id)) assign_stored_plan(plans_.plans().at(id));
    if (!own.contains(id)) shared_.effects.events.push_back(awaiting_plan(id));
  }
  for (const auto& [id, service] : message.removed) {
    modify_server(id).remove_data(service);
    if (!service.empty()) continue;  // Only this IceBox service is removed, not the whole server.
    modify_server(id).assign(nullptr);
    dropped.erase(id);
  }
  for (auto& plan : message.servers) {
    const bool has_new_properties = modify_server(plan.id).note_assigned_properties(hash_of_properties(plan));
    auto configured_plan = std::make_shared<catalog::descriptor::server_plan>(
        configure(std::move(plan), shared_.settings.server_configuration));
    const auto& id = configured_plan->id;
    dropped.erase(id);
    if (disabled.contains(id)) modify_server(id).disable_at_once();
    const bool is_live = live.contains(id);
    modify_server(id).assign(configured_plan, is_live || !has_new_properties);
    if (reviewed.contains(id)) modify_server(id).review(is_live);
  }
  for (const auto& id : dropped) {
    modify_server(id).assign(nullptr);
    if (announced.contains(id)) continue;
    shared_.effects.events.push_back(
        event{severity::warning, "server_data_kept"}
            .with("server", id)
            .with("message",
                  "the registry does not assign this server to this node, so the node does not run it, but keeps its "
                  "data; delete the server's directory if you no longer need that data"));
  }
  for (const auto& id : changed) {
    undecided_removals_.erase(id);
    advance(id);
  }
  undecided_removals_.merge(announced);
  assignments_.push_back(
      {link, {message.number}, std::move(changed), message.is_complete, std::move(live), std::move(reviewed)});
}

void node::assign_stored_plan(const catalog::descriptor::server_plan& plan) {
  auto& life_cycle = servers_.try_emplace(plan.id, found_server{plan.id}, shared_).first->second.life_cycle;
  if (life_cycle.is_assigned()) return;  // the server already has a plan, for example from its adoption
  shared_.effects.events.push_back(event{severity::warning, "server_without_replica"}
                                       .with("server", plan.id)
                                       .with("message",
                                             "no up-to-date replica has assigned this server, so the node uses its "
                                             "stored configuration; check the replicas with `muster status`"));
  (void)life_cycle.note_assigned_properties(hash_of_properties(plan));
  life_cycle.assign(
      std::make_shared<catalog::descriptor::server_plan>(configure(plan, shared_.settings.server_configuration)));
  advance(plan.id);
}

template <typename Command>
void node::execute(const Command& command, const caller& requester) {
  const auto found = servers_.find(command.server);
  if (found == servers_.end() || !found->second.life_cycle.is_assigned()) {
    return shared_.answer(
        requester, fail(errc::not_found, "node '{}' has no server '{}'", shared_.settings.facts.name, command.server));
  }
  found->second.life_cycle.handle(command, requester);
  advance(command.server);
}

void node::execute(const protocol::register_adapter& command, const caller& requester) {
  if (!command.server.empty()) return execute<protocol::register_adapter>(command, requester);
  for (const auto& [id, record] : servers_) {
    if (!record.life_cycle.runs_with_adapter(command.adapter)) continue;
    return execute<protocol::register_adapter>({id, command.adapter, command.proxy}, requester);
  }
  shared_.answer(requester, fail(errc::not_found, "no running server has adapter '{}'", command.adapter));
}

void node::execute(const protocol::inspect& command, const caller& requester) {
  inspection_job job{requester.link, requester.request, command.content};
  if (!command.server.empty()) {
    const auto found = servers_.find(command.server);
    job.is_removed = found == servers_.end() || !found->second.life_cycle.is_assigned();
    if (!job.is_removed || !std::holds_alternative<protocol::file_read>(command.content)) {
      return execute<protocol::inspect>(command, requester);
    }
    job.server = plan_of_output(command.server, shared_.settings.server_configuration);
  }
  shared_.effects.inspections.push_back(std::move(job));
}

void node::handle_inspected(outgoing reply, instant now) {
  shared_.now = now;
  shared_.answers.push_back(std::move(reply));
}

void node::handle_log_changed(const std::string& server_id, instant now) {
  shared_.now = now;
  for (const auto link : sessions_.open_links(protocol::version_with_log_notice)) {
    shared_.answers.push_back({link, protocol::log_notice{server_id}});
  }
}

void node::execute(const protocol::ping_node& /*command*/, const caller& requester) {
  shared_.effects.messages.push_back({requester.link, protocol::pong{load_}});
  shared_.answer(requester, {});
}

void node::execute(const protocol::shut_down_node& /*command*/, const caller& requester) {
  shared_.answer(requester, {});
  handle_stop(shared_.now);
}

void node::execute(const protocol::drain_node& command, const caller& requester) {
  shared_.effects.actions.push_back({/*server=*/{}, ++shared_.last_ticket, store_drained{command.is_drained}});
  drains_.add(shared_.last_ticket, command, requester);
}

void node::execute(const protocol::check_start& command, const caller& requester) {
  const auto present = find_server(command.plan.id);
  checks_.begin(command, present ? present->plan : nullptr, requester);
}

void node::handle_condition(protocol::daemon_condition condition, instant now) {
  shared_.now = now;
  condition_ = std::move(condition);
  const bool has_failed = std::exchange(shared_.has_failing_disk, condition_.has_failing_disk());
  if (!has_failed || shared_.has_failing_disk) return;
  for (const auto& [id, record] : servers_) advance(id);
}

void node::handle_reload_refused(std::string reason, instant now) {
  shared_.now = now;
  reload_refusal_ = std::move(reason);
}

void node::handle_usage(const protocol::usage_report& usage, instant now) {
  shared_.now = now;
  for (const auto link : sessions_.open_links()) shared_.answers.push_back({link, usage});
}

void node::receive(link_id link, const protocol::request& message) {
  std::visit([&](const auto& command) { execute(command, caller{link, message.id}); }, message.content);
}

void node::handle_local_request(const protocol::request& asked, instant now) {
  shared_.now = now;
  receive(local_link, asked);
}

// --- Servers ---

template <typename Input>
void node::pass_to_server(const Input& input, instant now) {
  shared_.now = now;
  const auto found = servers_.find(input.server);
  if (found == servers_.end()) return;
  found->second.life_cycle.handle(input);
  advance(input.server);
}

void node::handle_action_done(const action_done& done, instant now) {
  shared_.now = now;
  if (done.server.empty()) host_.note_done(now);
  if (grid_.handle(done) || plans_.handle(done) || revocations_.handle(done) || checks_.handle(done)) return;
  const auto requester = drains_.finish(done);
  if (!requester) return pass_to_server(done, now);
  if (const auto command = drains_.take_effective()) {
    set_drained(shared_, *command);
    for (const auto& [id, record] : servers_) advance(id);
  }
  shared_.answer(*requester, done.failure ? fail(*done.failure) : result<void>{});
}

void node::handle_call_done(const call_done& done, instant now) {
  if (!checks_.handle(done)) pass_to_server(done, now);
}

void node::handle_process_ended(const process_ended& ended, instant now) { pass_to_server(ended, now); }
void node::handle_process_replaced(const process_replaced& replaced, instant now) { pass_to_server(replaced, now); }

void node::handle_seen_address(const std::string& address, instant now) {
  shared_.now = now;
  const auto parsed = config::parse_ip_address(address);
  if (!parsed || parsed->is_loopback() || std::exchange(shared_.bound_address, address) == address) return;
  for (const auto& [id, record] : servers_) advance(id);
}

void node::handle_stop(instant now) {
  shared_.now = now;
  shared_.is_stopping = true;
  reload_deadline_ = instant_never;
  for (const auto& [id, record] : servers_) advance(id);
}

void node::handle_reload(instant now) {
  shared_.now = now;
  if (shared_.is_stopping || reload_deadline_ != instant_never) return;
  reload_deadline_ = now + std::chrono::seconds{1};
  for (const auto& [id, record] : servers_) {
    if (record.report_at != instant_never) advance(id);  // the next process needs a current adoption record
  }
  for (const auto link : sessions_.open_links()) {
    shared_.effects.messages.push_back({link, protocol::reload_notice{}});
    notified_links_.push_back(link);
  }
}

bool node::may_end() const {
  if (shared_.is_stopping) {
    return std::ranges::all_of(servers_, [](const auto& item) {
      return item.second.life_cycle.is_idle() || item.second.life_cycle.is_stuck();
    });
  }
  return reload_deadline_ != instant_never && (notified_links_.empty() || shared_.now >= reload_deadline_);
}

void node::advance(const std::string& id) {
  auto& record = servers_.at(id);
  record.life_cycle.advance();
  const auto delay = record.life_cycle.take_report_delay();
  const bool reports_now = delay == duration{} || reload_deadline_ != instant_never;
  if (reports_now) dirty_servers_.insert(id);
  record.report_at = reports_now ? instant_never : std::min(record.report_at, shared_.now + delay);
  deadlines_.erase({record.deadline, id});
  record.deadline = std::min(record.life_cycle.next_deadline(), record.report_at);
  if (record.deadline != instant_never) deadlines_.emplace(record.deadline, id);
}

// --- Effects and state ---

ready node::poll_ready(instant now) {
  if (has_stopped()) return {};
  shared_.now = now;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) advance(std::string{deadlines_.begin()->second});
  if (reload_deadline_ == instant_never) sessions_.advance();
  if (reload_deadline_ == instant_never && plans_.poll_due(sessions_.hears_source())) {
    for (const auto& [id, plan] : plans_.plans()) assign_stored_plan(plan);
  }
  store_files();
  for (const auto& id : dirty_servers_) servers_.at(id).life_cycle.update_adoption_record();
  settle_assignments();
  send_reports();
  for (auto& answer : std::exchange(shared_.answers, {})) {
    if (answer.link == local_link) {
      {
        shared_.effects.local_replies.push_back(std::get<protocol::reply>(answer.message));
      }
    }
    if (sessions_.has_link(answer.link)) shared_.effects.messages.push_back(std::move(answer));
  }
  if (may_end()) {
    shared_.has_stopped = true;
    store_files();
    sessions_.close_all();
    shared_.effects.new_links.clear();
  }
  host_.note_actions(static_cast<std::size_t>(std::ranges::count(shared_.effects.actions, "", &host_action::server)),
                     now);
  return std::exchange(shared_.effects, {});
}

void node::store_files() {
  grid_.store();
  plans_.store();
  revocations_.advance();
}

/// Acknowledges each assignment once all its servers have applied it or failed. The acknowledgement lists the failures.
void node::settle_assignments() {
  for (auto& assignment : assignments_) {
    for (const auto& id : dirty_servers_) {
      const auto& life_cycle = servers_.at(id).life_cycle;
      if (!(life_cycle.is_settled() || life_cycle.is_stuck()) || assignment.unsettled_servers.erase(id) == 0) continue;
      auto failure = life_cycle.is_settled() ? life_cycle.install_failure() : server::stuck_text;
      if (failure.empty() && assignment.live_servers.contains(id)) {
        failure = life_cycle.delivery_failure(/*is_strict=*/assignment.reviewed_servers.contains(id));
      }
      if (!failure.empty()) assignment.answer.failures.push_back(fmt::format("server '{}': {}", id, failure));
    }
  }
  for (auto& assignment : std::exchange(assignments_, {})) {
    if (!sessions_.has_link(assignment.link)) continue;
    if (!assignment.unsettled_servers.empty()) {
      assignments_.push_back(std::move(assignment));
    } else {
      shared_.answers.push_back({assignment.link, std::move(assignment.answer)});
      has_applied_assignment_ |= assignment.is_complete;
    }
  }
}

void node::send_reports() {
  protocol::report changes{.runs_programs = shared_.settings.runs_programs};
  for (const auto& id : std::exchange(dirty_servers_, {})) {
    auto& record = servers_.at(id);
    auto status = record.life_cycle.status();
    if (const auto& plan = record.life_cycle.plan()) advertise_endpoints(status.adapters, *plan, shared_.settings);
    // If the server was left by an earlier node process, do not report it to the agent until the node has its plan.
    const bool is_known =
        record.last_reported || record.life_cycle.is_assigned() || status.state == protocol::server_state::destroyed;
    if (shared_.settings.is_agent && is_known) shared_.effects.changed_servers.push_back(status);
    if (record.last_reported ? *record.last_reported != status : record.life_cycle.is_assigned()) {
      changes.servers.push_back(status);
      record.last_reported = status;
    }
    if (status.state != protocol::server_state::destroyed) continue;
    record.last_reported.reset();
    // Forget a destroyed server, but keep a disabled one, so that it is still disabled if it is assigned again.
    if (!status.is_enabled || !record.life_cycle.is_settled()) continue;
    deadlines_.erase({record.deadline, id});
    servers_.erase(id);
  }
  // A replica treats the node as active from its first report on. So send no report until the node knows its servers.
  if (!sessions_.has_assignment()) return;
  auto links = sessions_.open_links();
  changes.node = {condition_, shared_.drained_at.has_value(), reload_refusal_};
  if (shared_.now >= host_.stuck_at() && !condition_.has_failing_disk()) {
    changes.node.daemon.disk = {protocol::disk_fault::failing,
                                "the node is stuck in writing its state files; check the disk of its data directory"};
  }
  const bool has_new_condition = std::exchange(reported_condition_, changes.node) != changes.node;
  for (const auto link : links) {
    if (!std::ranges::contains(reported_links_, link)) {
      shared_.effects.messages.push_back({link, protocol::report{statuses(), changes.node, changes.runs_programs}});
    } else if (!changes.servers.empty() || has_new_condition) {
      shared_.effects.messages.push_back({link, changes});
    }
  }
  reported_links_ = std::move(links);
}

instant node::next_deadline() const noexcept {
  if (has_stopped()) return instant_never;
  if (reload_deadline_ != instant_never) return reload_deadline_;
  const auto stuck_at = host_.stuck_at() > shared_.now ? host_.stuck_at() : instant_never;
  return std::min({sessions_.next_deadline(), plans_.next_deadline(), grid_.next_deadline(),
                   revocations_.next_deadline(), stuck_at,
                   deadlines_.empty() ? instant_never : deadlines_.begin()->first});
}

std::optional<own_server> node::find_server(const std::string& id) const {
  const auto found = servers_.find(id);
  if (found == servers_.end() || !found->second.life_cycle.is_assigned()) return std::nullopt;
  return own_server{found->second.life_cycle.plan(), found->second.life_cycle.status()};
}

std::vector<own_server> node::servers_with(std::string_view adapter_or_group) const {
  const auto is_named = [&](const catalog::descriptor::adapter_plan& adapter) {
    return adapter.id == adapter_or_group || adapter.replica_group == adapter_or_group;
  };
  std::vector<own_server> out;
  for (const auto& [id, record] : servers_) {
    const auto& plan = record.life_cycle.plan();
    if (plan && std::ranges::any_of(plan->adapters, is_named)) out.push_back({plan, record.life_cycle.status()});
  }
  return out;
}

std::vector<protocol::server_status> node::statuses() const {
  std::vector<protocol::server_status> out;
  for (const auto& [id, record] : servers_) {
    if (record.last_reported) out.push_back(*record.last_reported);
  }
  return out;
}

}  // namespace muster::grid::node
