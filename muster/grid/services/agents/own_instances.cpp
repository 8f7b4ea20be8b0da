#include "muster/grid/services/agents/own_instances.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include "muster/grid/services/agents/messages.hpp"
#include "muster/grid/services/sources.hpp"

namespace muster::grid::services::agents {
namespace {

bool is_shown_as_heard(const catalog::host* host) {
  return host != nullptr && !host->checks.empty() && host->checks.front().last.status == catalog::health::passing;
}

}  // namespace

own_instances::own_instances(view_editor& editor, const catalog::hosted& local) : editor_{editor} {
  handle_local(local);
}

void own_instances::handle_local(const catalog::hosted& local) {
  const auto before = own_;
  if (std::exchange(local_host_, local.host) != local.host) {
    own_.host = with_presence(*local.host, /*is_heard=*/true);
    editor_.set_host(own_.host->name, own_.host);
    for (const auto& [at, told] : told_) show_told(at, told);
  }
  own_.instances = local.instances;
  show_registered(&before);
}

void own_instances::show_registered(const catalog::hosted* before) {
  using maybe_instance = std::optional<instance>;
  for_each_hosted_change(before, &own_, [this](const maybe_instance& old_one, maybe_instance next) {
    const auto at = next ? place_of(*next, next->id()) : place{};
    if (old_one && place_of(*old_one, old_one->id()) != at) editor_.erase(place_of(*old_one, old_one->id()));
    if (!next) return;
    // Hide an instance whose name or id is reserved for a deployed service, as the replicas do.
    if (!editor_.current().claims.check(*next->record)) return editor_.erase(at);
    editor_.put(at, *std::move(next), no_time);
  });
}

void own_instances::handle_told(const place& at, instance told) {
  missing_.erase(at);
  if (told.source == source::registered) return;
  count_claim(told, 1);
  if (const auto before = told_.find(at); before != told_.end()) count_claim(before->second, -1);
  show_told(at, told_.insert_or_assign(at, std::move(told)).first->second);
}

void own_instances::count_claim(const instance& told, int step) {
  if (told.server.empty()) return;
  editor_.claims().count_id(*told.record, step);
  if (own_.instances.get(told.id()) != nullptr) handle_claims();
}

void own_instances::handle_untold(const place& at) {
  missing_.erase(at);
  const auto entry = told_.extract(at);
  if (!entry) return;
  editor_.erase(at);
  count_claim(entry.mapped(), -1);
  forget_if_gone(entry.mapped().server);
}

void own_instances::handle_missing(const place& at) {
  const auto told = told_.find(at);
  const auto server = told != told_.end() ? servers_.find(told->second.server) : servers_.end();
  const bool is_here = server != servers_.end() && server->second.state != node::protocol::server_state::destroyed;
  if (!is_source_stale_ || !is_here) return handle_untold(at);
  missing_.insert(at);
}

void own_instances::handle_server(const node::protocol::server_status& status) {
  servers_.insert_or_assign(status.id, status);
  for (const auto& [at, told] : told_) {
    if (told.server == status.id) show_told(at, told);
  }
  for (const auto& at : std::set{missing_}) {
    if (told_.at(at).server == status.id && status.state == node::protocol::server_state::destroyed) handle_untold(at);
  }
  forget_if_gone(status.id);
}

void own_instances::forget_if_gone(const std::string& server) {
  const auto found = servers_.find(server);
  if (found == servers_.end() || found->second.state != node::protocol::server_state::destroyed) return;
  if (std::ranges::none_of(told_, [&](const auto& entry) { return entry.second.server == server; })) {
    servers_.erase(found);
  }
}

void own_instances::handle_source(bool has_source, bool is_stale) {
  is_source_stale_ = is_stale;
  if (std::exchange(has_source_, has_source) == has_source) return;
  for (const auto& [at, told] : told_) show_told(at, told);
}

void own_instances::show_told(const place& at, const instance& told) {
  using catalog::health;
  auto one = told;
  if (told.source == source::deployed && told.host && told.address() == told.host->address &&
      told.address() != own_.host->address) {
    auto moved = *told.record;
    moved.instance.address = own_.host->address;
    one.record = std::make_shared<const catalog::registration>(std::move(moved));
  }
  // If the replica is in contact with this machine, keep the health status that it reports for an instance that is not
  // passing. The replica knows the reason, and whether the instance can be started on demand.
  const bool is_informed = has_source_ && is_shown_as_heard(told.host.get());
  const auto found = servers_.find(told.server);
  if (found != servers_.end() && (!is_informed || told.verdict.status == health::passing)) {
    const auto& status = found->second;
    const auto* shown = editor_.find(at);
    // Keep a passing instance passing while it awaits a check. This happens after a reload, until the node has checked
    // the processes that it has adopted.
    auto judged = status;
    judged.condition.awaits_check &= (shown != nullptr ? *shown : told).verdict.status != health::passing;
    one = as_reported(std::move(one), judged);
    // Make lookups wait for an instance that has just stopped passing, because the replica will soon report whether it
    // can be started.
    one.verdict.can_wake = is_informed && one.verdict.status != health::passing;
  } else if (told.source == source::replicas) {
    one.verdict = {};
  }
  editor_.put(at, on_host(std::move(one), own_.host), no_time);
}

}  // namespace muster::grid::services::agents
