#include "muster/grid/registry/nodes/node_registry.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/deployment/node_tracker.hpp"
#include "muster/grid/node/protocol/histories.hpp"
#include "muster/grid/registry/state/command_age.hpp"

namespace muster::grid::registry {
namespace {

deployment::replica_state to_replica_state(const published_state& state, const lineage::history& history) {
  deployment::replica_state replica{
      .catalog = state.view.state, .is_serving = state.is_serving, .accepts_changes = state.accepts_changes};
  replica.status.is_master = state.role == replication::role::master && !state.master_name.empty();
  replica.status.log_position = {history.database, history.terms.current().number, history.last.value()};
  replica.status.terms = node::protocol::terms_of(history);
  for (const auto& endpoints : state.replicas->replicas) {
    replica.status.replicas.push_back({endpoints.published.name, endpoints.published.internal});
  }
  if (state.accepts_changes) replica.members = *state.members;
  return replica;
}

template <typename Callbacks, typename Outcome>
void run_callback(Callbacks& callbacks, deployment::ticket ticket, Outcome outcome) {
  const auto done = std::move(callbacks.at(ticket.value()));
  callbacks.erase(ticket.value());
  done(std::move(outcome));
}

}  // namespace

node_registry::node_registry(executor& strand, event_log& log, daemon::metrics::registry_metrics& metrics,
                             deployment::options options, grid_state_observer publish, session_observer for_agents,
                             node_update_observer on_node_update)
    : strand_{strand},
      log_{log},
      metrics_{metrics},
      publish_{std::move(publish)},
      for_agents_{std::move(for_agents)},
      on_node_update_{std::move(on_node_update)},
      tracker_{std::make_unique<deployment::node_tracker>(std::move(options))} {}

node_registry::~node_registry() = default;

// --- Calls from any thread ---

void node_registry::handle_message(node::protocol::link_id link, trust::peer origin,
                                   node::protocol::to_replica message) {
  strand_.post([this, link, origin = std::move(origin), message = std::move(message)]() mutable {
    tracker_->handle_message(link, std::move(origin), std::move(message), strand_.now());
    if (publishes_steps_) perform(tracker_->poll_ready(strand_.now()));
  });
}

void node_registry::handle_closed(node::protocol::link_id link) {
  strand_.post([this, link] { tracker_->handle_closed(link, strand_.now()); });
}

template <typename Start>
void node_registry::post_request(request_done done, Start start) {
  auto shared_done = std::make_shared<request_done>(std::move(done));
  auto posted = strand_.try_post([this, shared_done, start = std::move(start)]() mutable {
    requests_.emplace(++last_ticket_, std::move(*shared_done));
    start(deployment::ticket{last_ticket_});
  });
  if (posted) return;
  (*shared_done)(
      std::unexpected{deployment::request_failure{deployment::failure_origin::replica, std::move(posted).error()}});
}

void node_registry::send(std::string node, node::protocol::command command, request_done done) {
  post_request(std::move(done),
               [this, node = std::move(node), command = std::move(command)](deployment::ticket ticket) mutable {
                 tracker_->handle_request(ticket, node, std::move(command), strand_.now());
               });
}

void node_registry::send_promptly(std::string node, node::protocol::command command, request_done done) {
  post_request(std::move(done), [this, node = std::move(node), command = std::move(command),
                                 asked_at = strand_.now()](deployment::ticket ticket) mutable {
    auto is_recent = check_command_age(strand_.now() - asked_at);
    if (is_recent) return tracker_->handle_request(ticket, node, std::move(command), strand_.now());
    deployment::request_failure failure{deployment::failure_origin::replica, std::move(is_recent).error()};
    run_callback(requests_, ticket, deployment::request_outcome{std::unexpected{std::move(failure)}});
  });
}

void node_registry::set_owner(std::string server, catalog::descriptor::server_owner owner) {
  strand_.post([this, server = std::move(server), owner = std::move(owner)] {
    tracker_->handle_owner_changed(server, owner, strand_.now());
  });
}

void node_registry::await_active(std::string id, locator::activation_candidates candidates, request_done done) {
  post_request(std::move(done),
               [this, id = std::move(id), candidates = std::move(candidates)](deployment::ticket ticket) mutable {
                 tracker_->handle_locate(ticket, id, std::move(candidates), strand_.now());
               });
}

void node_registry::set_disabled_by_import(std::vector<std::string> servers) {
  strand_.post(
      [this, servers = std::move(servers)] { tracker_->set_disabled_by_import({servers.begin(), servers.end()}); });
}

void node_registry::set_update_style(deployment::update_style style) {
  strand_.post([this, style = std::move(style)] { tracker_->set_update_style(style); });
}

void node_registry::await_applied(lineage::serial serial, rollout_done done) {
  auto shared_done = std::make_shared<rollout_done>(std::move(done));
  const bool posted = strand_.post([this, serial, shared_done] {
    rollouts_.emplace(++last_ticket_, std::move(*shared_done));
    tracker_->handle_await_applied(deployment::ticket{last_ticket_}, serial.value(), strand_.now());
  });
  if (!posted) (*shared_done)({});
}

// --- Calls on the strand ---

void node_registry::turn(const std::shared_ptr<const published_state>& state, const lineage::history& history) {
  const bool is_term_replicated = history.terms.term_of(history.replicated) == history.terms.current();
  if (std::exchange(was_term_replicated_, is_term_replicated) != is_term_replicated || state != last_state_) {
    last_state_ = state;
    tracker_->handle_replica_state(to_replica_state(*state, history), strand_.now());
  }
  perform(tracker_->poll_ready(strand_.now()));
  waiters_.turn(strand_.now());
}

instant node_registry::next_deadline() const noexcept {
  return std::min(tracker_->next_deadline(), waiters_.next_deadline());
}

void node_registry::set_revocations(const trust::revocations& list) { tracker_->set_revocations(list); }

void node_registry::close() {
  waiters_.close();
  tracker_->handle_stop(strand_.now());
  perform(tracker_->poll_ready(strand_.now()));
}

void node_registry::perform(deployment::ready effects) {
  update_metrics(effects);
  if (effects.grid_state) publish_(*effects.grid_state);
  for (const auto& message : effects.messages) transport_->send(message.link, message.content);
  for (const auto link : effects.links_to_close) transport_->close(link);
  for (const auto& line : effects.events) log_.write(line);
  for (auto& [ticket, outcome] : effects.answers) run_callback(requests_, ticket, std::move(outcome));
  for (auto& [ticket, outcome] : effects.rollouts) run_callback(rollouts_, ticket, std::move(outcome));
  for (const auto& happened : effects.for_agents) for_agents_(happened);
  for (const auto& update : effects.node_updates) on_node_update_(update);
}

void node_registry::update_metrics(const deployment::ready& effects) {
  if (effects.grid_state) {
    metrics_.active_nodes.set_count(effects.grid_state->nodes.size());
    metrics_.active_adapters.set_count(effects.grid_state->activity.adapters.size());
    metrics_.disabled_servers.set_count(effects.grid_state->activity.disabled_servers);
  }
  metrics_.locates_waiting.set_count(tracker_->waiting_locates());
  metrics_.node_sessions_ended.add(effects.sessions_ended);
  metrics_.nodes_refused.add(effects.nodes_refused);
  for (const auto& activation : effects.activations) {
    if (activation.has_succeeded) {
      metrics_.activation_latency.observe(activation.elapsed);
    } else {
      metrics_.activations_failed.add();
    }
  }
}

}  // namespace muster::grid::registry
