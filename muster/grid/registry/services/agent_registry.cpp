#include "muster/grid/registry/services/agent_registry.hpp"

#include <limits>

namespace muster::grid::registry {

agent_registry::agent_registry(const std::string& replica_name, const daemon::service_settings& settings,
                               std::vector<std::string> arbiter_endpoints, duration session_timeout, state_store file,
                               const ports& dependencies)
    : ports_{dependencies},
      old_sessions_end_{instant{} + session_timeout},
      sessions_{settings, replica_name},
      tracker_{settings, std::move(file), ports_.wall_clock_ms, sessions_, ports_.log},
      facts_{.arbiter_endpoints = std::move(arbiter_endpoints)} {}

void agent_registry::publish() {
  sessions_.handle_tick(ports_.strand.now());
  ports_.publisher.set_agents(sessions_.reports().current());
}

void agent_registry::serve() {
  const auto state = ports_.publisher.current();
  update_facts(*state);
  sessions_.handle_staleness(state->is_stale, ports_.strand.now());
  auto effects = sessions_.poll_ready(state->services, state->knows_services, facts_, ports_.strand.now());
  for (const auto& entry : effects.events) ports_.log.write(entry);
  for (auto& [links, content] : effects.messages) {
    const node::protocol::to_node data = node::protocol::agent_data{std::move(content)};
    for (const auto link : links) ports_.nodes.send_to_agent(link, data);
  }
  tracker_.follow(effects.presence, *state, ports_.strand.now());
  ports_.publisher.set_lost_agents(tracker_.lost());
  for (auto& wanted : effects.wakes) ports_.on_demand_starter.wake(std::move(wanted));
  for (auto& [link, content] : effects.forwarded) {
    auto* call = std::get_if<services::agents::http_call>(&content);
    call != nullptr ? begin_call(link, std::move(*call))
                    : cancel_calls(link, std::get<services::agents::http_cancel>(content).id);
  }
}

void agent_registry::retire(const std::string& name, std::function<void(const result<void>&)> done) {
  ports_.strand.post([this, name, done = std::move(done)] {
    const auto state = ports_.publisher.current();
    const auto* node = state->nodes.activity.nodes.find(name);
    if (node != nullptr && node->presence == locator::node_presence::responsive) {
      return done(fail(errc::conflict, "node '{}' is running, so it cannot be forgotten; stop it first", name));
    }
    for (const auto& server : state->view.state.servers()) {
      if (server.entry.node != name) continue;
      return done(fail(errc::conflict,
                       "server '{}' is deployed on node '{}'; move or remove that server before you forget the node",
                       server.id(), name));
    }
    // Answer after this turn has published the change.
    ports_.strand.post([done, outcome = tracker_.forget(name)] { done(outcome); });
  });
}

void agent_registry::update_facts(const published_state& state) {
  if (!tokens_.is_same_as(state.view.state.tokens()) || facts_.requires_token() != state.requires_token) {
    tokens_ = state.view.state.tokens();
    facts_.tokens = list_of(tokens_);
    if (state.requires_token) facts_.tokens.insert(facts_.tokens.begin(), services::agents::anonymous_without_right());
  }
  if (replicas_ == state.replicas && master_name_ == state.master_name) return;
  replicas_ = state.replicas;
  master_name_ = state.master_name;
  auto snapshot = snapshot_of(state);
  facts_.knows_master = snapshot.knows_master;
  facts_.leader = std::move(snapshot.leader);
  facts_.peers = std::move(snapshot.peers);
}

void agent_registry::begin_call(services::agents::link_id link, services::agents::http_call call) {
  const call_key key{link, call.id};
  const auto is_open = std::make_shared<std::atomic<bool>>(true);
  if (!routes_ || !open_calls_.emplace(key, is_open).second) return;
  auto answer = [this, &strand = ports_.strand, key](services::agents::http_answer given) {
    strand.post([this, key, given = std::move(given)]() mutable {
      if (!open_calls_.contains(key)) return;
      if (!given.is_event) open_calls_.erase(key);
      given.id = key.second;
      sessions_.handle_answer(key.first, std::move(given));
    });
  };
  routes_({std::move(call), std::move(answer), is_open});
}

void agent_registry::cancel_calls(services::agents::link_id link, std::uint64_t id) {
  const auto first = open_calls_.lower_bound({link, id});
  const auto end = open_calls_.upper_bound({link, id != 0 ? id : std::numeric_limits<std::uint64_t>::max()});
  for (auto next = first; next != end; ++next) *next->second = false;
  open_calls_.erase(first, end);
}

}  // namespace muster::grid::registry
