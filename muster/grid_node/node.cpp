#include "muster/grid_node/node.hpp"

#include <algorithm>

namespace muster::grid_node {

node::node(options settings, const std::vector<found_server>& found, prng& random, instant now)
    : shared_{std::move(settings), random, now}, sessions_{shared_} {
  for (const auto& directory : found) {
    servers_.try_emplace(directory.id, directory, shared_);
    found_.insert(directory.id);
    advance(directory.id);
  }
}

// --- Replicas ---

void node::handle_replica_found(const catalog::encoded_proxy& internal, instant now) {
  shared_.now = now;
  sessions_.handle_replica_found(internal);
}

void node::handle_connected(link_id link, instant now) {
  shared_.now = now;
  if (!sessions_.has_link(link)) return;
  const auto& settings = shared_.settings;
  shared_.effects.messages.push_back(
      {link, node_protocol::hello{.incarnation = settings.incarnation, .facts = settings.facts, .load = load_}});
}

void node::handle_closed(link_id link, const std::string& reason, instant now) {
  shared_.now = now;
  sessions_.handle_closed(link, reason);
}

void node::handle_message(link_id link, node_protocol::to_node message, instant now) {
  shared_.now = now;
  if (!sessions_.has_link(link)) return;
  const bool is_welcome = std::holds_alternative<node_protocol::welcome>(message);
  if (is_welcome == sessions_.is_open(link) && !std::holds_alternative<node_protocol::refusal>(message)) {
    return sessions_.handle_closed(link, "it sent a message out of order");
  }
  sessions_.handle_traffic(link);
  std::visit([&](auto& content) { receive(link, content); }, message);
}

void node::receive(link_id link, const node_protocol::refusal& message) {
  sessions_.handle(link, message);
  // `already_exists` means that another node has the same name. If this node has already been assigned its servers, it
  // keeps running, because the other node may be the misconfigured one.
  if (message.reason.code != errc::already_exists || sessions_.has_assignment()) return;
  failure_ = message.reason.message;
  handle_stop(shared_.now);
}

void node::receive(link_id link, const node_protocol::welcome& message) { sessions_.handle(link, message); }

void node::receive(link_id link, const node_protocol::replica_status& message) { sessions_.handle(link, message); }

void node::receive(link_id link, const node_protocol::ping& message) {
  sessions_.handle(link, message);
  shared_.effects.messages.push_back({link, node_protocol::pong{load_}});
}

void node::receive(link_id link, const node_protocol::removal_notice& message) {
  if (sessions_.may_remove(link)) announced_removals_ = {message.servers.begin(), message.servers.end()};
}

void node::receive(link_id link, node_protocol::assignment& message) {
  auto announced = std::exchange(announced_removals_, {});
  if (!sessions_.accept(link, message)) return;
  std::set<std::string> changed;
  const auto change = [&](const std::string& id) -> server& {
    changed.insert(id);
    return servers_.try_emplace(id, found_server{id}, shared_).first->second.life_cycle;
  };

  auto dropped = std::exchange(found_, {});
  dropped.insert(message.dropped.begin(), message.dropped.end());
  if (message.is_complete) {
    dropped.merge(undecided_);
    for (const auto& [id, known] : servers_) {
      if (known.life_cycle.is_assigned()) dropped.insert(id);
    }
  }
  if (!sessions_.may_remove(link)) message.removed.clear();
  for (const auto& [id, service] : message.removed) {
    change(id).remove_data(service);
    if (!service.empty()) continue;
    change(id).assign(nullptr);
    dropped.erase(id);
  }
  for (auto& plan : message.servers) {
    auto configured =
        std::make_shared<descriptor::server_plan>(configure(std::move(plan), shared_.settings.server_configuration));
    dropped.erase(configured->id);
    change(configured->id).assign(configured);
  }
  for (const auto& id : dropped) {
    change(id).assign(nullptr);
    if (announced.contains(id)) continue;
    shared_.effects.events.push_back(
        event{severity::warning, "server_data_kept"}
            .with("server", id)
            .with("message",
                  "the registry does not assign this server to this node; delete its directory if it is not needed"));
  }
  for (const auto& id : changed) {
    undecided_.erase(id);
    advance(id);
  }
  undecided_.merge(announced);
  assignments_.push_back({link, {message.number}, std::move(changed)});
}

template <typename Command>
void node::execute(const Command& command, const caller& asking) {
  const auto found = servers_.find(command.server);
  if (found == servers_.end() || !found->second.life_cycle.is_assigned()) {
    return shared_.answer(
        asking, fail(errc::not_found, "node '{}' has no server '{}'", shared_.settings.facts.name, command.server));
  }
  found->second.life_cycle.handle(command, asking);
  advance(command.server);
}

void node::execute(const node_protocol::register_adapter& command, const caller& asking) {
  if (!command.server.empty()) return execute<node_protocol::register_adapter>(command, asking);
  for (const auto& [id, known] : servers_) {
    if (!known.life_cycle.runs_with_adapter(command.adapter)) continue;
    return execute<node_protocol::register_adapter>({id, command.adapter, command.proxy}, asking);
  }
  shared_.answer(asking, fail(errc::not_found, "no running server has adapter '{}'", command.adapter));
}

void node::execute(const node_protocol::inspect& command, const caller& asking) {
  if (!command.server.empty()) return execute<node_protocol::inspect>(command, asking);
  shared_.effects.inspections.push_back({asking.link, asking.request, command.content});
}

void node::handle_inspected(outgoing reply, instant now) {
  shared_.now = now;
  shared_.answers.push_back(std::move(reply));
}

void node::execute(const node_protocol::ping_node& /*command*/, const caller& asking) {
  shared_.effects.messages.push_back({asking.link, node_protocol::pong{load_}});
  shared_.answer(asking, {});
}

void node::execute(const node_protocol::shut_down_node& /*command*/, const caller& asking) {
  shared_.answer(asking, {});
  handle_stop(shared_.now);
}

void node::receive(link_id link, const node_protocol::request& message) {
  std::visit([&](const auto& command) { execute(command, caller{link, message.id}); }, message.content);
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

void node::handle_action_done(const action_done& done, instant now) { pass_to_server(done, now); }
void node::handle_call_done(const call_done& done, instant now) { pass_to_server(done, now); }
void node::handle_process_ended(const process_ended& ended, instant now) { pass_to_server(ended, now); }

void node::handle_stop(instant now) {
  shared_.now = now;
  shared_.is_stopping = true;
  for (const auto& [id, known] : servers_) advance(id);
}

void node::advance(const std::string& id) {
  auto& known = servers_.at(id);
  known.life_cycle.advance();
  advanced_.insert(id);
  deadlines_.erase({known.deadline, id});
  known.deadline = known.life_cycle.next_deadline();
  if (known.deadline != instant_never) deadlines_.emplace(known.deadline, id);
}

// --- The end of a turn ---

ready node::poll_ready(instant now) {
  if (has_stopped_) return {};
  shared_.now = now;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) advance(std::string{deadlines_.begin()->second});
  sessions_.advance();
  settle_assignments();
  report();
  for (auto& answer : std::exchange(shared_.answers, {})) {
    if (sessions_.has_link(answer.link)) shared_.effects.messages.push_back(std::move(answer));
  }
  const auto is_idle = [](const auto& known) { return known.second.life_cycle.is_idle(); };
  if (shared_.is_stopping && std::ranges::all_of(servers_, is_idle)) {
    has_stopped_ = true;
    sessions_.close_all();
    shared_.effects.new_links.clear();
  }
  return std::exchange(shared_.effects, {});
}

void node::settle_assignments() {
  for (auto& [link, answer, unsettled] : assignments_) {
    for (const auto& id : advanced_) {
      const auto& life_cycle = servers_.at(id).life_cycle;
      if (!life_cycle.is_settled() || unsettled.erase(id) == 0 || life_cycle.install_failure().empty()) continue;
      answer.failures.push_back(fmt::format("server '{}': {}", id, life_cycle.install_failure()));
    }
  }
  std::erase_if(assignments_, [&](const auto& assignment) { return !sessions_.has_link(assignment.link); });
  // Assignments are answered in order, so an answer also confirms all earlier assignments.
  while (!assignments_.empty() && assignments_.front().unsettled.empty()) {
    shared_.answers.push_back({assignments_.front().link, std::move(assignments_.front().answer)});
    assignments_.erase(assignments_.begin());
    has_servers_ = true;
  }
}

void node::report() {
  node_protocol::report changes;
  for (const auto& id : std::exchange(advanced_, {})) {
    auto& known = servers_.at(id);
    const auto status = known.life_cycle.status();
    if (known.reported ? *known.reported != status : known.life_cycle.is_assigned()) {
      changes.servers.push_back(status);
      known.reported = status;
    }
    if (status.state != node_protocol::server_state::destroyed) continue;
    known.reported.reset();
    // The entry of a disabled server is kept, so that it is still disabled if it is assigned again.
    if (status.is_enabled && known.life_cycle.is_settled()) servers_.erase(id);
  }
  // A replica treats the node as active from its first report on. So send no report until the node knows its servers.
  if (!sessions_.has_assignment()) return;
  auto links = sessions_.open_links();
  for (const auto link : links) {
    if (std::ranges::find(informed_, link) == informed_.end()) {
      shared_.effects.messages.push_back({link, node_protocol::report{statuses()}});
    } else if (!changes.servers.empty()) {
      shared_.effects.messages.push_back({link, changes});
    }
  }
  informed_ = std::move(links);
}

instant node::next_deadline() const noexcept {
  if (has_stopped_) return instant_never;
  return std::min(sessions_.next_deadline(), deadlines_.empty() ? instant_never : deadlines_.begin()->first);
}

std::vector<node_protocol::server_status> node::statuses() const {
  std::vector<node_protocol::server_status> all;
  for (const auto& [id, known] : servers_) {
    if (known.reported) all.push_back(*known.reported);
  }
  return all;
}

}  // namespace muster::grid_node
