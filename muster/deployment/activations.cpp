#include "muster/deployment/activations.hpp"

#include <algorithm>
#include <utility>

namespace muster::deployment {

void activations::activate(const std::string& adapter) {
  const auto& activity = grid_.current().activity;
  const auto* deployed = shared_.replica.contents.find_deployed_adapter(adapter);
  // The caller may have used older reports of the nodes, so check again that the adapter can be started.
  if (deployed != nullptr && activity.startability_of(deployed->entry) == locator::startability::startable) {
    begin(deployed->entry);
  }
}

void activations::locate(ticket caller, const std::string& id, locator::activation_candidates demand) {
  if (waiting_ >= shared_.settings.waiting_locates_max) {
    error cause{errc::limit_exceeded,
                fmt::format("{} locate requests are already waiting for servers to start", waiting_)};
    shared_.effects.answers.emplace_back(caller,
                                         tl::unexpected{request_failure{failure_origin::replica, std::move(cause)}});
    return;
  }
  ++waiting_;
  const auto [found, is_new] = searches_.try_emplace(id, search{std::move(demand), shared_.now, shared_.now});
  found->second.callers.push_back(caller);
  if (!is_new || advance(found->second)) return;
  answer(found->second, {});
  searches_.erase(found);
}

void activations::handle_outcome(const std::string& adapter, const request_outcome& outcome) {
  const auto ended = running_.extract(adapter);
  if (ended.empty()) return;
  const auto& attempt = ended.mapped();
  shared_.effects.activations.push_back({outcome.has_value(), shared_.now - attempt.since});
  if (outcome) return;
  shared_.log(event{severity::warning, "activation_failed"}
                  .with("adapter", adapter)
                  .with("server", attempt.server)
                  .with("node", attempt.node)
                  .with("message", outcome.error().cause.message));
  if (outcome.error().origin == failure_origin::node) grid_.handle_failed_activation(attempt.server);
}

void activations::advance_searches() {
  for (auto at = searches_.begin(); at != searches_.end();) {
    if (advance(at->second)) {
      ++at;
    } else {
      answer(at->second, {});
      at = searches_.erase(at);
    }
  }
}

void activations::fail_all(const request_failure& failure) {
  for (const auto& [id, pending] : std::exchange(searches_, {})) answer(pending, tl::unexpected{failure});
  running_.clear();
}

bool activations::advance(search& pending) {
  auto& demand = pending.demand;
  const auto& active = grid_.current().activity.adapters;
  if (std::ranges::any_of(demand.adapters, [&](const auto& id) { return active.find(id) != nullptr; })) return false;

  // Start more members of the replica group over time, so that a member that hangs does not block clients.
  if (shared_.now - pending.doubled_at >= shared_.settings.activation_doubling_interval) {
    pending.doubled_at = shared_.now;
    demand.concurrency = std::min(demand.concurrency * 2, demand.adapters.size());
  }
  std::size_t pursued = 0;
  for (const auto& adapter : demand.adapters) {
    if (pursue(pending, adapter) && ++pursued >= demand.concurrency) break;
  }
  return pursued != 0;
}

bool activations::pursue(search& pending, const std::string& adapter) {
  const auto* deployed = shared_.replica.contents.find_deployed_adapter(adapter);
  if (deployed == nullptr) return false;
  const auto start = grid_.current().activity.startability_of(deployed->entry);
  if (start == locator::startability::none) return false;
  if (start == locator::startability::awaited) {
    if (shared_.now - pending.since >= shared_.settings.arrival_timeout) return false;
    pending.tried.erase(adapter);  // try again: an earlier attempt ended when the node lost its session
    return true;
  }
  if (pending.tried.insert(adapter).second) begin(deployed->entry);
  return running_.contains(adapter);
}

void activations::begin(const descriptor::adapter_entry& adapter) {
  if (!running_.try_emplace(adapter.id, activation{adapter.server, adapter.node, shared_.now}).second) return;
  requests_.start(adapter.id, adapter.node, node_protocol::activate_adapter{adapter.server, adapter.id});
}

void activations::answer(const search& pending, const request_outcome& outcome) {
  waiting_ -= pending.callers.size();
  for (const auto caller : pending.callers) shared_.effects.answers.emplace_back(caller, outcome);
}

}  // namespace muster::deployment
