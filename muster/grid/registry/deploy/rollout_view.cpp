#include "muster/grid/registry/deploy/rollout_view.hpp"

#include <algorithm>

#include <IceGrid/AdminTypes.h>

#include "muster/base/ascii.hpp"
#include "muster/grid/registry/deploy/protected_services.hpp"
#include "muster/grid/registry/deploy/server_steps.hpp"

namespace muster::grid::registry {

rollout_view::rollout_view(rollout_coordinator& owner, const IceGrid::ApplicationDescriptor* target,
                           const rollout_driver* driver)
    : owner_{owner}, driver_{driver} {
  if (target == nullptr) return;
  const auto state = replica_.current();
  const auto& previous = state->view.state.find_application(target->name)->info->descriptor;
  const auto before = catalog::descriptor::expand_application(previous);
  const auto after = catalog::descriptor::expand_application(*target);
  for (const auto& one : before.servers) previous_.emplace(one.id, one);
  for (const auto& one : after.servers) target_.emplace(one.id, one);
  kept_services_[rollout::direction::back] = protected_names_in(before);
  kept_services_[rollout::direction::forward] = protected_names_in(after);
}

rollout::scope rollout_view::changes() const {
  rollout::scope out;
  for (const auto& [id, entry] : target_) {
    out.target.push_back(id);
    if (!previous_.contains(id)) out.added.insert(id);
  }
  for (const auto& [id, entry] : previous_) {
    // Check that the server belongs to this application: in a database of an early release, another application may own
    // the id.
    if (!target_.contains(id) && server(id).application == entry.application) out.removed.push_back(id);
  }
  return out;
}

const catalog::descriptor::server_entry* rollout_view::entry_after(const published_state& state, const std::string& id,
                                                                   rollout::direction way) const {
  const auto& entries = way == rollout::direction::forward ? target_ : previous_;
  if (const auto found = entries.find(id); found != entries.end()) return &found->second;
  const auto* deployed = state.view.state.find_server(id);
  return deployed != nullptr && way == rollout::direction::forward ? &deployed->entry : nullptr;
}

rollout::server_view rollout_view::server(const std::string& id) const {
  const auto state = replica_.current();
  const auto* entry = entry_after(*state, id, rollout::direction::forward);
  if (entry == nullptr) return {};
  const auto* deployed = state->view.state.find_server(id);
  rollout::server_view out{entry->application, deployed != nullptr ? deployed->entry.node : "", entry->node};
  if (const auto* before = entry_after(*state, id, rollout::direction::back)) out.previous_node = before->node;
  const auto* reported = state->nodes.servers.find(id);
  if (reported == nullptr) return out;
  const auto& status = reported->status;
  out.is_reported = true;
  out.is_disabled = !status.is_enabled;
  out.serves = serves(*state, id);
  out.is_faulty = !services::problems::examine_server(*reported).empty();
  out.is_starting = !out.serves && !out.is_faulty && !out.is_disabled && !is_down(*state, reported->node) &&
                    registry::should_run(*state, id, /*was_running=*/status.pid != 0, /*is_wanted=*/false);
  out.is_outdated = is_outdated(*state, id);
  out.runs_or_fails = runs_or_fails(*state, id);
  out.pid = status.pid;
  out.last_failure = status.condition.last_failure.cause;
  out.last_failure_id = std::to_string(status.condition.last_failure.time_ms);
  out.check_failure = status.condition.check_failure;
  return out;
}

rollout::node_state rollout_view::node(const std::string& name) const {
  const auto state = replica_.current();
  if (state->nodes.is_awaited(name)) return rollout::node_state::awaited;
  if (!name.empty() && is_down(*state, name)) return rollout::node_state::down;
  if (has_failing_disk(*state, name)) return rollout::node_state::disk_failing;
  const bool is_out_of_service = is_drained(*state, name) || owner_.disruptions().is_draining(name);
  return is_out_of_service ? rollout::node_state::drained : rollout::node_state::up;
}

std::vector<rollout::outage> rollout_view::outages(const rollout::disruption& wanted, rollout::direction way) const {
  auto found = owner_.disruptions().outages(wanted, driver_);
  if (const auto kept = kept_services_.find(way); kept != kept_services_.end()) {
    std::erase_if(found, [&](const auto& one) { return !kept->second.contains(in_lower_case(one.service)); });
  }
  return found;
}

bool rollout_view::should_run(const rollout::record::step& step) const {
  const auto state = replica_.current();
  return registry::should_run(*state, step.server, step.was_running, /*is_wanted=*/is_member(*state, step.server));
}

bool rollout_view::is_busy(const std::string& application) const { return owner_.is_busy(driver_, application); }

bool rollout_view::may_lack_steps(const rollout::record& progress) const {
  const auto state = replica_.current();
  for (const auto& report : state->nodes.missing_changes) {
    const auto is_newer_there = [&](const auto& step) {
      return report.value->kept_servers.contains(step.server) ||
             std::ranges::count(report.value->changed_servers, step.server) != 0;
    };
    if (std::ranges::any_of(progress.steps, is_newer_there)) return true;
  }
  return state->origin.last_forced_term > progress.term;
}

}  // namespace muster::grid::registry
