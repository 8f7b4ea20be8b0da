#include "muster/grid/registry/services/on_demand_starter.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::grid::registry {
namespace {

// The minimum times between two starts of a server, so that a program that exits immediately is not started in a tight
// loop.
constexpr duration restart_pause = std::chrono::milliseconds{100};
constexpr duration restart_pause_after_failure = std::chrono::seconds{1};

}  // namespace

void on_demand_starter::wake(services::wake_request wanted) {
  (void)strand_.try_post([this, wanted = std::move(wanted)] { start_one(wanted); });
}

void on_demand_starter::start_one(const services::wake_request& wanted) {
  using node::protocol::server_state;
  const auto state = current_();
  const auto now = strand_.now();
  std::erase_if(asked_at_, [&](const auto& entry) { return entry.second < now - restart_pause_after_failure; });

  // Prefer a server without a fault, and otherwise the server whose last failure is oldest.
  const auto rank_of = [](const deployment::reported_server& server) {
    const auto& condition = server.status.condition;
    return std::pair{condition.fault != node::protocol::server_fault::none ? condition.last_failure.time_ms : 0,
                     server.status.state == server_state::deactivating};
  };
  const deployment::reported_server* chosen = nullptr;
  for (const auto* one : services::instances_to_wake(wanted, state->services)) {
    const auto* server = state->nodes.servers.find(one->server);
    if (server == nullptr) continue;
    const auto asked = asked_at_.find(one->server);
    const bool is_awaited = asked != asked_at_.end() && asked->second == instant_never;
    const auto current = server->status.state;
    if (is_awaited || current == server_state::activating || current == server_state::active) return;
    if (chosen == nullptr || rank_of(*server) < rank_of(*chosen)) chosen = server;
  }
  if (chosen == nullptr) return;
  const auto& id = chosen->status.id;
  const bool has_fault = chosen->status.condition.fault != node::protocol::server_fault::none;
  const auto [entry, is_new] = asked_at_.try_emplace(id);
  if (!is_new && (has_fault || now < entry->second + restart_pause)) return;
  entry->second = instant_never;
  log_.write(event{severity::info, "service_woken"}.with("service", wanted.service).with("server", id));
  nodes_.send(chosen->node, node::protocol::start_server{id},
              [this, id](const deployment::request_outcome&) { asked_at_[id] = strand_.now(); });
}

}  // namespace muster::grid::registry
