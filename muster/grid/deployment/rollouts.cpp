#include "muster/grid/deployment/rollouts.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::deployment {
namespace {

constexpr std::size_t remembered_rollouts_max = 256;
/// The code that makes a change calls `await` once the slaves have stored the change. Slow disks and busy threads may
/// delay that call, so a rollout waits for the call up to `replication_timeout` plus this margin.
constexpr duration await_margin = std::chrono::seconds{30};

}  // namespace

void rollouts::begin(std::uint64_t first_serial, name_set nodes) {
  std::erase_if(nodes, [this](const auto& node) { return !grid_.presence_of(node); });
  const auto last_serial = shared_.replica.status.log_position.serial;
  if (!nodes.empty() || assignments_.has_removals(last_serial)) {
    running_.push_back({first_serial, last_serial, shared_.now, std::move(nodes)});
  }
}

void rollouts::await(ticket caller, std::uint64_t serial) {
  const auto covers_serial = [&](const rollout& change) {
    return change.first_serial <= serial && serial <= change.last_serial;
  };
  if (const auto running = std::ranges::find_if(running_, covers_serial); running != running_.end()) {
    running->callers.push_back(caller);
    return advance_all();
  }
  const auto finished = std::ranges::find_if(finished_, covers_serial);
  shared_.effects.rollouts.emplace_back(caller, finished != finished_.end() ? finished->outcome : rollout_outcome{});
}

void rollouts::handle_confirmation(const std::string& node, const confirmation& confirmed) {
  for (auto& change : running_) {
    if (!change.pending_nodes.contains(node)) continue;
    if (change.is_deletion_decided) {
      if (!assignments_.has_removals(node, change.last_serial)) change.pending_nodes.erase(node);
      continue;
    }
    if (!confirmed.changes.contains(change.last_serial)) continue;
    change.outcome.failures.append_range(confirmed.failures);
    if (!assignments_.is_pending(node, change.last_serial)) change.pending_nodes.erase(node);
  }
  advance_all();
}

void rollouts::tick() {
  for (auto& change : running_) {
    for (const auto& node : change.pending_nodes) {
      change.longest_deactivation = std::max(change.longest_deactivation, grid_.longest_deactivation(node));
      if (shared_.now - change.phase_start >= timeout_for(node, change)) change.outcome.unconfirmed.push_back(node);
    }
    for (const auto& node : change.outcome.unconfirmed) change.pending_nodes.erase(node);
  }
  advance_all();
}

void rollouts::give_up_all() {
  for (auto& change : running_) {
    change.outcome.unconfirmed.append_range(change.pending_nodes);
    change.pending_nodes.clear();
    // Skip `decide_deletion`: the nodes' sessions are about to end, so no node can be told to delete the data of
    // removed servers.
    change.is_deletion_decided = true;
  }
  advance_all();
}

duration rollouts::timeout_for(const std::string& node, const rollout& change) const {
  const auto presence = grid_.presence_of(node);
  if (!presence) return duration::zero();
  if (presence == locator::node_presence::silent) return shared_.settings.silence_timeout;
  if (!assignments_.is_subscribed(node)) return shared_.settings.arrival_timeout;
  return shared_.settings.assignment_timeout + change.longest_deactivation;
}

void rollouts::decide_deletion(rollout& change) {
  const bool may_delete = change.outcome.failures.empty() && assignments_.has_removals(change.last_serial);
  if (may_delete && !change.callers.empty()) {  // `await` was called, so the slaves have stored the change
    change.phase_start = shared_.now;
    change.pending_nodes = assignments_.release_removals(change.last_serial);
    for (const auto& node : change.outcome.unconfirmed) change.pending_nodes.erase(node);
  } else if (may_delete && shared_.now - change.phase_start < shared_.settings.replication_timeout + await_margin) {
    return;  // Keep waiting for `await`, which is called only once enough slaves have stored the change.
  } else {
    change.outcome.has_kept_data = assignments_.cancel_removals(change.last_serial);
  }
  change.is_deletion_decided = true;
}

void rollouts::advance_all() {
  const auto is_finished = [](const rollout& change) {
    return change.is_deletion_decided && change.pending_nodes.empty();
  };
  for (auto& change : running_) {
    if (change.pending_nodes.empty() && !change.is_deletion_decided) decide_deletion(change);
    if (!is_finished(change)) continue;
    for (const auto caller : change.callers) shared_.effects.rollouts.emplace_back(caller, change.outcome);
    if (finished_.size() >= remembered_rollouts_max) finished_.pop_front();
    finished_.push_back(change);
  }
  std::erase_if(running_, is_finished);
}

}  // namespace muster::grid::deployment
