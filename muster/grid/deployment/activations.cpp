#include "muster/grid/deployment/activations.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::deployment {

void activations::locate(ticket caller, const std::string& id, locator::activation_candidates candidates) {
  if (waiting_locates_ >= shared_.settings.waiting_locates_max) {
    error cause{
        errc::limit_exceeded,
        fmt::format("{} locate requests are already waiting for servers to start, which is the limit; try again later",
                    waiting_locates_)};
    shared_.effects.answers.emplace_back(caller,
                                         std::unexpected{request_failure{failure_origin::replica, std::move(cause)}});
    return;
  }
  ++waiting_locates_;
  std::pair key{id, candidates.chosen()};
  const auto concurrency = candidates.wanted_count;
  const auto [found, is_new] =
      searches_.try_emplace(std::move(key), search{std::move(candidates), shared_.now, concurrency, shared_.now});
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
  if (attempt.is_late || (!outcome && outcome.error().origin == failure_origin::node)) {
    grid_.avoid_until(attempt.server, shared_.now + shared_.settings.failure_pause);
  }
  if (outcome) {
    for (auto& [key, pending_search] : searches_) {
      if (std::ranges::count(pending_search.candidates.adapters, adapter) == 0) continue;
      pending_search.longest_start = std::max<duration>(pending_search.longest_start, shared_.now - attempt.start_time);
    }
    return;
  }
  shared_.log(event{severity::warning, "activation_failed"}
                  .with("adapter", adapter)
                  .with("server", attempt.server)
                  .with("node", attempt.node)
                  .with("message", "the adapter could not be activated on demand: " + outcome.error().cause.message));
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
  for (const auto& [id, pending_search] : std::exchange(searches_, {}))
    answer(pending_search, std::unexpected{failure});
  running_.clear();
}

bool activations::advance(search& pending_search) {
  const auto& [adapters, wanted_count] = pending_search.candidates;
  const auto& settings = shared_.settings;
  const auto& activity = grid_.current().activity;
  const auto is_active = [&](const auto& id) {
    return activity.adapters.find(id) != nullptr && !activity.is_failing(id);
  };
  const bool has_active = std::ranges::any_of(adapters, is_active);
  pending_search.first_active_at = has_active ? std::min(pending_search.first_active_at, shared_.now) : instant_never;
  if (shared_.now - pending_search.doubled_at >= settings.activation_doubling_interval) {
    pending_search.doubled_at = shared_.now;
    pending_search.concurrency = std::min(pending_search.concurrency * 2, adapters.size());
  }

  std::vector<std::string_view> awaited;
  std::size_t remaining = has_active ? wanted_count : pending_search.concurrency;
  for (const auto& adapter : adapters) {
    if (!is_active(adapter)) {
      if (!try_adapter(pending_search, adapter)) continue;
      awaited.emplace_back(adapter);
    }
    if (--remaining == 0) break;
  }
  const auto lag = std::clamp(pending_search.longest_start, settings.member_lag_min, settings.member_lag_max);
  if (!has_active || shared_.now < std::max(pending_search.start_time + settings.member_timeout,
                                            pending_search.first_active_at + lag)) {
    return !awaited.empty();
  }
  for (const auto adapter : awaited) {
    // Mark the adapter's start as too slow. There is no start to mark if its node has not connected.
    if (const auto found = running_.find(adapter); found != running_.end()) mark_late(found->second);
  }
  return false;
}

void activations::mark_late(activation& attempt) {
  if (!std::exchange(attempt.is_late, true)) grid_.avoid_until(attempt.server, instant_never);
}

bool activations::try_adapter(search& pending_search, const std::string& adapter) {
  const auto* deployed = shared_.replica.catalog.find_deployed_adapter(adapter);
  if (deployed == nullptr) return false;
  const auto startability = grid_.current().activity.startability_of(deployed->entry);
  const bool has_alternative = pending_search.first_active_at != instant_never;
  if (startability == locator::startability::none || (has_alternative && !locator::starts_soon(startability))) {
    return false;
  }
  if (startability == locator::startability::awaited) {
    pending_search.node_first_awaited_at = std::min(pending_search.node_first_awaited_at, shared_.now);
    if (shared_.now - pending_search.node_first_awaited_at >= shared_.settings.arrival_timeout) return false;
    // Keep waiting: the adapter's node is expected to report its servers soon, in a new session. Any earlier
    // activation ended with the node's old session, so allow a new one.
    pending_search.tried_adapters.erase(adapter);
    return true;
  }
  if (pending_search.tried_adapters.insert(adapter).second) begin_activation(deployed->entry);
  return running_.contains(adapter);
}

void activations::begin_activation(const catalog::descriptor::adapter_entry& adapter) {
  if (!running_.try_emplace(adapter.id, activation{adapter.server, adapter.node, shared_.now}).second) return;
  requests_.start(adapter.id, adapter.node, node::protocol::activate_adapter{adapter.server, adapter.id});
}

void activations::answer(const search& pending_search, const request_outcome& outcome) {
  waiting_locates_ -= pending_search.callers.size();
  for (const auto caller : pending_search.callers) shared_.effects.answers.emplace_back(caller, outcome);
}

}  // namespace muster::grid::deployment
