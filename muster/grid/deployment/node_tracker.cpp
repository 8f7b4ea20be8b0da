#include "muster/grid/deployment/node_tracker.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/release.hpp"

namespace muster::grid::deployment {
namespace {

using session_kind = node::protocol::session_event::kind;

// How often the tracker looks for expired requests and rollouts. Their timeouts are seconds long, so this is enough.
constexpr duration timeout_check_interval = std::chrono::milliseconds{250};

bool is_same_term(const node::protocol::position& left, const node::protocol::position& right) {
  return left.database == right.database && left.term == right.term;
}

bool stays_master_in_term(const replica_state& previous, const replica_state& current) {
  return previous.accepts_changes && current.accepts_changes &&
         is_same_term(previous.status.log_position, current.status.log_position);
}

bool nodes_need_new_status(const node::protocol::replica_status& previous,
                           const node::protocol::replica_status& current) {
  return previous.is_master != current.is_master || !is_same_term(previous.log_position, current.log_position) ||
         previous.replicas != current.replicas || previous.terms != current.terms;
}

name_set nodes_named_in(const catalog::state& state) {
  name_set names;
  for (const auto& application : state.applications()) {
    names.insert(application.owned->nodes.begin(), application.owned->nodes.end());
  }
  return names;
}

void log_changes(const std::vector<server_change>& changes, shared_state& shared) {
  const auto log = [&](std::string_view name, const catalog::descriptor::server_entry& server) {
    shared.log(event{severity::info, name}.with("server", server.id).with("node", server.node));
  };
  for (const auto& [before, after] : changes) {
    if (before == nullptr && after != nullptr) log("server_added", *after);
    if (before != nullptr && after == nullptr) log("server_removed", *before);
  }
}

}  // namespace

// --- The replica ---

void node_tracker::handle_replica_state(replica_state current, instant now) {
  if (is_stopped_) return;
  shared_.now = now;
  const auto previous = std::exchange(shared_.replica, std::move(current));
  const auto& replica = shared_.replica;
  const bool applications_changed = !previous.catalog.applications().is_same_as(replica.catalog.applications());
  if (applications_changed) grid_.handle_applications_changed(previous.catalog);
  if (!stays_master_in_term(previous, replica)) assignments_.forget_own_changes();
  if (!replica.is_serving) {
    sessions_.close_all("this replica is no longer serving");
  } else if (!previous.is_serving) {
    // This replica has just begun to serve. Give each node some time to connect and send its first report.
    for (const auto& node : nodes_named_in(replica.catalog)) grid_.expect(node);
  } else {
    if (nodes_need_new_status(previous.status, replica.status)) sessions_.broadcast_status();
    if (previous.members != replica.members) sessions_.broadcast_members();
    if (applications_changed) handle_applications_changed(previous);
  }
}

void node_tracker::handle_applications_changed(const replica_state& previous) {
  const bool is_own_change = stays_master_in_term(previous, shared_.replica);
  const auto style = is_own_change ? next_style_ : update_style{};
  auto changes = changes_between(previous.catalog, shared_.replica.catalog);
  if (is_own_change && !style.keeps_data) {
    const auto settled = without_ended_rollouts(previous.catalog, shared_.replica.catalog);
    const bool ends_rollout = !settled.applications().is_same_as(previous.catalog.applications());
    assignments_.record_removals(ends_rollout ? changes_between(settled, shared_.replica.catalog) : changes);
  }
  if (style.is_reviewed) add_unchanged(changes, shared_.replica.catalog, style.application);
  name_set affected_nodes;
  for (const auto& [node, node_changes] : changes) {
    if (shared_.settings.logs_servers) log_changes(node_changes, shared_);
    if (assignments_.handle_changes(node, node_changes, style)) affected_nodes.insert(node);
  }
  if (!is_own_change) return;
  affected_nodes.merge(assignments_.settle_kept_servers(previous.catalog));
  rollouts_.begin(previous.status.log_position.serial + 1, std::move(affected_nodes));
}

void node_tracker::set_revocations(const trust::revocations& list) {
  shared_.revoked = std::make_shared<const trust::revocations>(list);
  sessions_.broadcast_revocations();
}

void node_tracker::handle_stop(instant now) {
  shared_.now = now;
  shared_.replica.is_serving = false;
  is_stopped_ = true;
  activations_.fail_all(stop_failure());
  requests_.fail_all(stop_failure());
  rollouts_.give_up_all();
  sessions_.close_all("this replica is shutting down");
}

request_failure node_tracker::stop_failure() const {
  auto message = fmt::format("replica '{}' is shutting down: use another one", shared_.settings.replica_name);
  return {failure_origin::replica, {errc::unavailable, std::move(message)}};
}

// --- Nodes ---

void node_tracker::handle_message(node::protocol::link_id link, trust::peer origin, node::protocol::to_replica message,
                                  instant now) {
  shared_.now = now;
  if (auto* hello = std::get_if<node::protocol::hello>(&message)) {
    sessions_.handle_hello({link, std::move(origin), std::move(*hello)});
    return;
  }
  const auto node = sessions_.handle_traffic(link);
  if (!node) return;
  if (auto* report = std::get_if<node::protocol::report>(&message)) {
    handle_report(link, *node, std::move(*report));
  } else if (const auto* pong = std::get_if<node::protocol::pong>(&message)) {
    sessions_.handle_pong(*node);
    grid_.handle_load(*node, pong->load);
  } else if (const auto* reply = std::get_if<node::protocol::reply>(&message)) {
    requests_.handle_reply(*node, *reply);
  } else if (const auto* applied = std::get_if<node::protocol::applied>(&message)) {
    if (const auto confirmed = assignments_.handle_applied(*node, *applied)) {
      rollouts_.handle_confirmation(*node, *confirmed);
    }
  } else if (auto* data = std::get_if<node::protocol::agent_data>(&message)) {
    shared_.effects.for_agents.push_back({session_kind::data, link, *node, std::move(data->content)});
  } else if (const auto* problem_report = std::get_if<node::protocol::problem_report>(&message)) {
    grid_.handle_problem_report(*node, problem_report->text);
  } else if (auto* missing = std::get_if<node::protocol::missing_changes>(&message)) {
    grid_.handle_missing_changes(*node, std::move(*missing));
  } else if (auto* usage = std::get_if<node::protocol::usage_report>(&message)) {
    grid_.handle_usage(*node, std::move(*usage));
  } else if (auto* unreached = std::get_if<node::protocol::unreached_replicas>(&message)) {
    grid_.handle_unreached(*node, std::move(*unreached));
  } else if (const auto* notice = std::get_if<node::protocol::log_notice>(&message)) {
    grid_.handle_log_changed(*node, notice->server);
  } else if (auto* revocations = std::get_if<node::protocol::revocation_list>(&message)) {
    handle_revocations(*node, std::move(revocations->entries));
  } else if (std::holds_alternative<node::protocol::reload_notice>(message)) {
    grid_.expect(*node);
    sessions_.close_link(link, "the node is being reloaded");
  } else if (std::get<node::protocol::subscription>(message).is_wanted) {
    assignments_.subscribe(*node);
  } else {
    assignments_.unsubscribe(*node);
  }
}

void node_tracker::handle_report(node::protocol::link_id link, const std::string& node, node::protocol::report report) {
  if (const auto recent = check_peer_release(node, report.node.daemon.version); !recent) {
    return sessions_.expel(node, recent.error());
  }
  const bool is_first_report = grid_.current().nodes.find(node) == nullptr;
  const auto& origin = sessions_.origin_of(node);
  if (!origin.certificate.may_run_programs) {
    report.runs_programs = false;
    report.servers.clear();
  }
  if (is_first_report) shared_.effects.node_updates.push_back({node, origin, report.runs_programs});
  if (const auto outcome = grid_.handle_report(node, std::move(report)); !outcome) {
    shared_.log(event{severity::warning, "node_refused"}.with("node", node).with("message", outcome.error().message));
    sessions_.close_link(link, outcome.error().message);
  } else if (is_first_report) {
    // Clear any problem that the node reported earlier, because it may have joined this grid since. If the problem
    // persists, the node reports it again.
    grid_.handle_problem_report(node, /*text=*/{});
    grid_.handle_refusal(node, /*text=*/{});
    requests_.handle_presence_changed(node);
  }
}

void node_tracker::handle_revocations(const std::string& node, trust::revocations stored) {
  if (!shared_.revoked || stored.size() > trust::revocations_max) return;
  auto further = stored;
  std::erase_if(further, [&](const auto& entry) { return trust::includes(*shared_.revoked, entry); });
  if (!further.empty()) {
    shared_.effects.node_updates.push_back({node, sessions_.origin_of(node), {}, std::move(further)});
  }
  grid_.handle_revocations(node, std::move(stored));
}

void node_tracker::handle_closed(node::protocol::link_id link, instant now) {
  shared_.now = now;
  sessions_.handle_closed(link);
}

void node_tracker::on_opened(const connecting_node& node) {
  shared_.effects.node_updates.push_back({node.name(), node.origin});
  grid_.handle_opened(node);
}

void node_tracker::on_silence_changed(const std::string& node, bool is_silent) {
  shared_.effects.for_agents.push_back(
      {.what = is_silent ? session_kind::silent : session_kind::responsive, .peer = node});
  grid_.handle_silence(node, is_silent);
  requests_.handle_presence_changed(node);
}

void node_tracker::on_ended(const std::string& node) {
  shared_.effects.for_agents.push_back({.what = session_kind::closed, .peer = node});
  assignments_.unsubscribe(node);
  grid_.handle_ended(node);
  requests_.handle_presence_changed(node);
}

void node_tracker::on_duplicate_refused(const std::string& node, const std::string& text) {
  grid_.handle_name_conflict(node, text);
}

// --- Callers ---

void node_tracker::handle_request(ticket caller, const std::string& node, node::protocol::command command,
                                  instant now) {
  shared_.now = now;
  if (is_stopped_) {
    shared_.effects.answers.emplace_back(caller, std::unexpected{stop_failure()});
  } else {
    requests_.start(caller, node, std::move(command));
  }
}

void node_tracker::handle_locate(ticket caller, const std::string& id, locator::activation_candidates candidates,
                                 instant now) {
  shared_.now = now;
  if (is_stopped_) {
    shared_.effects.answers.emplace_back(caller, std::unexpected{stop_failure()});
  } else {
    activations_.locate(caller, id, std::move(candidates));
  }
}

void node_tracker::handle_owner_changed(const std::string& server, const catalog::descriptor::server_owner& owner,
                                        instant now) {
  shared_.now = now;
  grid_.handle_owner_changed(server, owner);
  assignments_.handle_owner_changed(server);
}

void node_tracker::handle_await_applied(ticket caller, std::uint64_t serial, instant now) {
  shared_.now = now;
  rollouts_.await(caller, serial);
}

// --- Effects ---

ready node_tracker::poll_ready(instant now) {
  shared_.now = now;
  const bool is_due = now >= next_deadline();
  if (is_due) tick();
  if (is_due || grid_.has_changed() || requests_.has_finished()) {
    // Send moved servers to their new nodes if they have now stopped on their old ones.
    assignments_.send_withheld();
    do {
      deliver_request_outcomes();
      activations_.advance_searches();
    } while (requests_.has_finished());
  }
  if (grid_.take_change() && !is_stopped_) shared_.effects.grid_state = grid_.current();
  return std::exchange(shared_.effects, {});
}

void node_tracker::tick() {
  next_timeout_check_ = shared_.now + timeout_check_interval;
  sessions_.tick();
  grid_.tick();
  requests_.tick();
  rollouts_.tick();
}

void node_tracker::deliver_request_outcomes() {
  for (auto& [owner, outcome] : requests_.take_finished()) {
    if (const auto* caller = std::get_if<ticket>(&owner)) {
      shared_.effects.answers.emplace_back(*caller, std::move(outcome));
    } else {
      activations_.handle_outcome(std::get<std::string>(owner), outcome);
    }
  }
}

instant node_tracker::next_deadline() const noexcept {
  const bool has_timers = grid_.has_timers() || requests_.has_timers() || rollouts_.has_timers();
  return std::min(sessions_.next_deadline(), has_timers ? next_timeout_check_ : instant_never);
}

}  // namespace muster::grid::deployment
