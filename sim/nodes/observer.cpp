#include "sim/nodes/observer.hpp"

namespace muster::sim::nodes {
namespace {

std::string observed_value(const observation::server_summary& server) {
  if (server == observation::server_summary{}) return {};
  return fmt::format("{} {} {}", static_cast<int>(server.state), server.pid, server.is_enabled);
}

std::string observed_value(const node_protocol::active_adapter& adapter) {
  const auto proxy = adapter.proxy.content();
  return adapter.proxy.is_null() ? std::string{} : std::string{proxy.begin(), proxy.end()};
}

}  // namespace

observer::facts observer::facts_of(const deployment::grid_state& nodes) {
  facts all;
  for (const auto& active : nodes.nodes) all[{active.facts.name, ""}] = "up";
  const auto add_server = [&](const deployment::reported_server& server) {
    if (observation::is_gone(server.status)) return;
    all[{server.node, server.status.id}] = observed_value(observation::summary_of(server.status));
    for (const auto& adapter : server.status.adapters) all[{server.node, '@' + adapter.id}] = observed_value(adapter);
  };
  nodes.servers.for_each(add_server);
  nodes.leaving_servers.for_each(add_server);
  std::erase_if(all, [](const auto& fact) { return fact.second.empty(); });
  return all;
}

void observer::handle_grid_state(const deployment::grid_state& nodes) {
  present_ = nodes;
  feed_.handle_nodes(nodes);
  turn();
}

void observer::turn() {
  const auto effects = feed_.poll_ready();
  if (!effects.overflowed.empty()) {
    subscription_ = feed_.subscribe(observation::topic::nodes);
    is_busy_ = false;
    return turn();
  }
  if (is_busy_) {
    if (!effects.deliveries.empty()) site_.violate("an observer gets two deliveries at once");
    return;
  }
  for (const auto& next : effects.deliveries) {
    for (const auto& call : next.notifications) receive(*call);
    is_busy_ = true;
    site_.clock.after(site_.delay(std::chrono::seconds{3}), [this, id = next.subscription] {
      if (id == subscription_) is_busy_ = false;
      feed_.handle_delivered(id);
      turn();
    });
  }
  if (known_ != facts_of(present_)) site_.violate("an observer has missed a change");
}

void observer::receive(const observation::notification& call) {
  if (site_.defect == sabotage::loses_notifications && site_.random.chance(1, 20)) return;
  if (const auto* first = std::get_if<observation::initial_state>(&call)) {
    known_ = facts_of(first->state->nodes);
  } else if (const auto* up = std::get_if<observation::node_up>(&call)) {
    for (const auto& [subject, value] : facts_of(up->nodes)) {
      if (subject.first == up->name) learn(subject, value);
    }
  } else if (const auto* down = std::get_if<observation::node_down>(&call)) {
    learn({down->name, ""}, "");
    std::erase_if(known_, [&](const auto& fact) { return fact.first.first == down->name; });
  } else if (const auto* change = std::get_if<observation::server_adapter_changed>(&call)) {
    learn({change->node, '@' + change->adapter.id}, observed_value(change->adapter));
  } else if (const auto& server = std::get<observation::server_changed>(call);
             server.summary.state == node_protocol::server_state::destroyed) {
    known_.erase({server.node, server.id});
  } else {
    learn({server.node, server.id}, observed_value(server.summary));
  }
}

void observer::learn(const facts::key_type& subject, const std::string& value) {
  if (std::exchange(known_[subject], value) == value) {
    site_.violate("an observer is told twice about '{}' on {}", subject.second, subject.first);
  }
  if (value.empty()) known_.erase(subject);
}

}  // namespace muster::sim::nodes
