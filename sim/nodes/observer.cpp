#include "sim/nodes/observer.hpp"

namespace muster::sim::nodes {
namespace {

std::string observed_value(const grid::deployment::observation::server_summary& server) {
  if (server == grid::deployment::observation::server_summary{}) return {};
  return fmt::format("{} {} {}", static_cast<int>(server.state), server.pid, server.is_enabled);
}

std::string observed_value(const grid::node::protocol::active_adapter& adapter) {
  const auto proxy = adapter.proxy.content();
  return adapter.proxy.is_null() ? std::string{} : std::string{proxy.begin(), proxy.end()};
}

}  // namespace

observer::facts observer::facts_of(const grid::deployment::grid_state& nodes) {
  facts out;
  for (const auto& entry : nodes.nodes) out[{entry.facts.name, ""}] = "up";
  const auto add_server = [&](const grid::deployment::reported_server& server) {
    if (grid::deployment::observation::is_gone(server.status)) return;
    out[{server.node, server.status.id}] = observed_value(grid::deployment::observation::summary_of(server.status));
    for (const auto& adapter : server.status.adapters) out[{server.node, '@' + adapter.id}] = observed_value(adapter);
  };
  nodes.servers.for_each(add_server);
  nodes.leaving_servers.for_each(add_server);
  std::erase_if(out, [](const auto& fact) { return fact.second.empty(); });
  return out;
}

void observer::handle_grid_state(const grid::deployment::grid_state& nodes) {
  current_state_ = nodes;
  feed_.handle_nodes(nodes);
  deliver_notifications();
}

void observer::deliver_notifications() {
  const auto effects = feed_.poll_ready();
  if (!effects.overflowed.empty()) {
    subscription_ = feed_.subscribe(grid::deployment::observation::topic::nodes);
    is_delivery_pending_ = false;
    return deliver_notifications();
  }
  if (is_delivery_pending_) {
    if (!effects.deliveries.empty()) run_.report_violation("an observer gets two deliveries at once");
    return;
  }
  for (const auto& delivery : effects.deliveries) {
    for (const auto& notification : delivery.notifications) receive(*notification);
    is_delivery_pending_ = true;
    run_.clock.after(run_.delay(std::chrono::seconds{3}), [this, id = delivery.subscription] {
      if (id == subscription_) is_delivery_pending_ = false;
      feed_.handle_delivered(id);
      deliver_notifications();
    });
  }
  if (observed_facts_ != facts_of(current_state_)) run_.report_violation("an observer has missed a change");
}

void observer::receive(const grid::deployment::observation::notification& notification) {
  if (run_.defect == sabotage::loses_notifications && run_.random.chance(1, 20)) return;
  if (const auto* initial = std::get_if<grid::deployment::observation::initial_state>(&notification)) {
    observed_facts_ = facts_of(initial->state->nodes);
  } else if (const auto* up = std::get_if<grid::deployment::observation::node_up>(&notification)) {
    for (const auto& [key, value] : facts_of(up->nodes)) {
      if (key.first == up->name) update_fact(key, value);
    }
  } else if (const auto* down = std::get_if<grid::deployment::observation::node_down>(&notification)) {
    update_fact({down->name, ""}, "");
    std::erase_if(observed_facts_, [&](const auto& fact) { return fact.first.first == down->name; });
  } else if (const auto* change = std::get_if<grid::deployment::observation::server_adapter_changed>(&notification)) {
    update_fact({change->node, '@' + change->adapter.id}, observed_value(change->adapter));
  } else if (const auto& server = std::get<grid::deployment::observation::server_changed>(notification);
             server.summary.state == grid::node::protocol::server_state::destroyed) {
    observed_facts_.erase({server.node, server.id});
  } else {
    update_fact({server.node, server.id}, observed_value(server.summary));
  }
}

void observer::update_fact(const facts::key_type& key, const std::string& value) {
  if (std::exchange(observed_facts_[key], value) == value) {
    run_.report_violation("an observer is told twice about '{}' on {}", key.second, key.first);
  }
  if (value.empty()) observed_facts_.erase(key);
}

}  // namespace muster::sim::nodes
