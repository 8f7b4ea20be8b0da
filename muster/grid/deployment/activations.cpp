#include "muster/grid/deployment/activations.hpp"

#include <algorithm>
#include <utility>

namespace muster::deployment {

void activations::activate(const std::string& adapter) {
  const auto& activity = grid_.current().activity;
  const auto* deployed = shared_.replica.catalog.find_deployed_adapter(adapter);
  // The caller may have seen an outdated grid state, so check again that the adapter can be started.
  if (deployed != nullptr && activity.startability_of(deployed->entry) == locator::startability::startable) {
    begin_activation(deployed->entry);
  }
}

void activations::locate(ticket caller, const std::string& id, locator::activation_candidates candidates) {
  if (waiting_locates_ >= shared_.settings.waiting_locates_max) {
    error cause{errc::limit_exceeded,
                fmt::format("{} locate requests are already waiting for servers to start", waiting_locates_)};
    shared_.effects.answers.emplace_back(caller,
                                         tl::unexpected{request_failure{failure_origin::replica, std::move(cause)}});
    return;
  }
  ++waiting_locates_;
  const auto [found, is_new] = searches_.try_emplace(id, search{std::move(candidates), shared_.now, shared_.now});
  found->second.callers.push_back(caller);
  if (!is_new || advance(found->second)) return;
  answer(found->second, /*outcome=*/{});
  searches_.erase(found);
}

void activations::handle_outcome(const std::string& adapter, const request_outcome& outcome) {
  const auto entry = running_.extract(adapter);
  if (entry.empty()) return;
  const auto& attempt = entry.mapped();
  shared_.effects.activations.push_back({outcome.has_value(), shared_.now - attempt.start_time});
  if (outcome) return;
  shared_.log(event{severity::warning, "activation_failed"}
                  .with("adapter", adapter)
                  .with("server", attempt.server)
                  .with("node", attempt.node)
                  .with("message", outcome.error().cause.message));
  if (outcome.error().origin == failure_origin::node) grid_.handle_failed_activation(attempt.server);
}

void activations::advance_searches() {
  for (auto it = searches_.begin(); it != searches_.end();) {
    if (advance(it->second)) {
      ++it;
    } else {
      answer(it->second, /*outcome=*/{});
      it = searches_.erase(it);
    }
  }
}

void activations::fail_all(const request_failure& failure) {
  for (const auto& [id, pending_search] : std::exchange(searches_, {})) answer(pending_search, tl::unexpected{failure});
  running_.clear();
}

bool activations::advance(search& pending_search) {
  auto& candidates = pending_search.candidates;
  const auto& active_adapters = grid_.current().activity.adapters;
  if (std::ranges::any_of(candidates.adapters, [&](const auto& id) { return active_adapters.find(id) != nullptr; })) {
    return false;
  }

  // Start more members of the replica group over time, so that a member that hangs does not block clients.
  if (shared_.now - pending_search.doubled_at >= shared_.settings.activation_doubling_interval) {
    pending_search.doubled_at = shared_.now;
    candidates.concurrency = std::min(candidates.concurrency * 2, candidates.adapters.size());
  }
  std::size_t in_progress = 0;
  for (const auto& adapter : candidates.adapters) {
    if (try_adapter(pending_search, adapter) && ++in_progress >= candidates.concurrency) break;
  }
  return in_progress != 0;
}

bool activations::try_adapter(search& pending_search, const std::string& adapter) {
  const auto* deployed = shared_.replica.catalog.find_deployed_adapter(adapter);
  if (deployed == nullptr) return false;
  const auto startability = grid_.current().activity.startability_of(deployed->entry);
  if (startability == locator::startability::none) return false;
  if (startability == locator::startability::awaited) {
    if (shared_.now - pending_search.start_time >= shared_.settings.arrival_timeout) return false;
    // Keep waiting: the adapter's node is expected to report its servers soon, in a new session. Any earlier
    // activation ended with the node's old session, so allow a new one.
    pending_search.tried_adapters.erase(adapter);
    return true;
  }
  if (pending_search.tried_adapters.insert(adapter).second) begin_activation(deployed->entry);
  return running_.contains(adapter);
}

void activations::begin_activation(const descriptor::adapter_entry& adapter) {
  if (!running_.try_emplace(adapter.id, activation{adapter.server, adapter.node, shared_.now}).second) return;
  requests_.start(adapter.id, adapter.node, node_protocol::activate_adapter{adapter.server, adapter.id});
}

void activations::answer(const search& pending_search, const request_outcome& outcome) {
  waiting_locates_ -= pending_search.callers.size();
  for (const auto caller : pending_search.callers) shared_.effects.answers.emplace_back(caller, outcome);
}

}  // namespace muster::deployment
