#include "muster/grid/registry/rollout_plan.hpp"

#include <algorithm>
#include <set>

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/registry/server_steps.hpp"

namespace muster::registry {
namespace {

catalog::rollout_record record_for(const update_policy& policy) {
  return {.id = policy.rollout_id,
          .kind = policy.rollout_kind,
          .allows_down_nodes = policy.allows_down_nodes,
          .delay = policy.rolling_delay.value(),
          .stable_time = policy.stable_time};
}

bool is_about_to_serve(const published_state& state, const std::string& server) {
  const auto* reported = state.nodes.servers.find(server);
  if (reported == nullptr || is_down(state, reported->node) || !reported->status.is_enabled) return false;
  return !serves(state, server) && problems::examine_server(*reported).empty() &&
         should_run(state, server, /*was_running=*/reported->status.pid != 0, /*is_wanted=*/false);
}

bool has_server_to_spare(const published_state& state, const std::string& application) {
  const auto* stored = state.view.state.find_application(application);
  const auto is_serving = [&](const descriptor::server_entry& server) { return serves(state, server.id); };
  return stored == nullptr || std::ranges::count_if(stored->owned->servers, is_serving) != 1;
}

}  // namespace

rollout_plan::rollout_plan(catalog::rollout_record progress, shared_descriptor target)
    : record{std::move(progress)}, target_{std::move(target)} {
  if (!target_) return;
  for (const auto& server : descriptor::expand_application(*target_).servers)
    target_servers_.emplace(server.id, server);
}

result<rollout_plan> rollout_plan::for_update(const published_state& state, const shared_descriptor& target,
                                              const update_policy& policy) {
  auto after = state.view.state;
  std::vector<catalog::row> rows;
  const catalog::sync_application sync{/*edit=*/{}, target};
  if (auto applied = catalog::apply(after, sync, state.serial.value() + 1, rows); !applied) {
    return fail(applied.error());
  }
  const auto& before = *state.view.state.find_application(target->name);
  const auto& new_contents = *after.find_application(target->name)->owned;
  if (auto checked = catalog::check_can_roll(*before.owned, new_contents); !checked) return fail(checked.error());

  rollout_plan out{record_for(policy), target};
  out.record.applications = {target->name};
  out.record.revision = before.info->revision;
  const auto difference = descriptor::difference_of(*before.owned, new_contents);
  for (const auto* ids : {&difference.added, &difference.restarted, &difference.changed}) {
    for (const auto& id : *ids) out.record.steps.push_back({id, runs_or_fails(state, id)});
  }
  return std::move(out).in_order(state);
}

result<rollout_plan> rollout_plan::for_restart(const published_state& state, const std::vector<std::string>& servers,
                                               const update_policy& policy) {
  rollout_plan out{record_for(policy)};
  out.record.kind = catalog::rollout_kind::restart;
  for (const auto& id : servers) {
    const auto* entry = out.entry_after(state, id);
    if (entry == nullptr) return fail(errc::not_found, "there is no server '{}'", id);
    if (!out.record.concerns(entry->application)) out.record.applications.push_back(entry->application);
    out.record.steps.push_back({id, runs_or_fails(state, id)});
  }
  if (servers.empty()) return fail(errc::not_found, "no server matches");
  return std::move(out).in_order(state);
}

result<rollout_plan> rollout_plan::in_order(const published_state& state) && {
  std::stable_partition(record.steps.begin(), record.steps.end(), [&](const auto& step) {
    return !serves(state, step.server) || !problems::examine_server(*state.nodes.servers.find(step.server)).empty();
  });
  return leave_out_down_nodes(state, record.allows_down_nodes).map([&] { return std::move(*this); });
}

rollout_plan rollout_plan::stored_for(const published_state& state, const catalog::application& application) {
  const auto& stored = *application.rollout;
  if (const auto* open = open_update_of(state.view.state.rollouts(), application.id())) {
    return rollout_plan{*open, stored.target};
  }
  catalog::rollout_record record{.applications = {stored.target->name},
                                 .revision = application.info->revision,
                                 .delay = stored.delay,
                                 .stable_time = stored.stable_time,
                                 .switched = stored.switched,
                                 .failure = stored.failure};
  for (const auto& step : stored.steps) record.steps.push_back({step.server, step.was_running});
  return rollout_plan{std::move(record), stored.target};
}

catalog::change rollout_plan::as_change() const {
  const auto logged = record.id.empty() ? nullptr : std::make_shared<const catalog::rollout_record>(record);
  if (!target_) return catalog::record_rollout{logged};
  catalog::rollout out{target_, record.delay, /*steps=*/{}, record.switched, record.failure, record.stable_time};
  for (const auto& step : record.steps) out.steps.push_back({step.server, step.was_running});
  return catalog::set_rollout{std::make_shared<const catalog::rollout>(std::move(out)), logged};
}

const catalog::application* rollout_plan::application_in(const published_state& state) const {
  const auto* found = target_ ? state.view.state.find_application(target_->name) : nullptr;
  return found != nullptr && found->info->revision == record.revision ? found : nullptr;
}

const descriptor::server_entry* rollout_plan::entry_after(const published_state& state,
                                                          const std::string& server) const {
  if (const auto found = target_servers_.find(server); found != target_servers_.end()) return &found->second;
  const auto* deployed = state.view.state.find_server(server);
  return deployed != nullptr ? &deployed->entry : nullptr;
}

std::vector<std::string> rollout_plan::removed_servers(const published_state& state) const {
  const auto* application = application_in(state);
  if (application == nullptr) return {};
  return descriptor::difference_of(*application->owned, descriptor::expand_application(*target_)).removed;
}

std::optional<std::size_t> rollout_plan::missing_successor(const published_state& state) const {
  const auto is_disabled = [&](const std::string& id) {
    const auto* reported = state.nodes.servers.find(id);
    return reported != nullptr && !reported->status.is_enabled;
  };
  const auto is_listed = [&](const std::string& id) { return serves(state, id) && !is_disabled(id); };
  if (std::ranges::none_of(removed_servers(state), is_listed) ||
      std::ranges::any_of(target_servers_, [&](const auto& entry) { return is_listed(entry.first); })) {
    return std::nullopt;
  }
  const auto previous = descriptor::expand_application(application_in(state)->info->descriptor).servers;
  for (std::size_t index = 0; index < record.steps.size(); ++index) {
    const auto& id = record.steps[index].server;
    const bool is_added = std::ranges::count(previous, id, &descriptor::server_entry::id) == 0;
    if (is_added && is_disabled(id) && is_member(state, id)) return index;
  }
  return std::nullopt;
}

// --- Machines that cannot take their steps ---

bool rollout_plan::is_away(const published_state& state, const std::string& server) const {
  const auto* entry = entry_after(state, server);
  return entry != nullptr && is_down(state, entry->node);
}

void rollout_plan::leave_out(std::size_t index) {
  record.left_out.push_back(record.steps.at(index).server);
  record.steps.erase(record.steps.begin() + static_cast<std::ptrdiff_t>(index));
  if (index < record.switched) --record.switched;
}

result<void> rollout_plan::leave_out_down_nodes(const published_state& state, bool is_allowed) {
  for (std::size_t index = std::max<std::size_t>(record.switched, 1) - 1; index < record.steps.size();) {
    const auto& server = record.steps[index].server;
    if (!is_away(state, server)) {
      ++index;
    } else if (is_allowed) {
      leave_out(index);
    } else {
      return fail(errc::conflict,
                  "this {} cannot roll, because node '{}' of server '{}' is down; with --allow-down it goes on{}",
                  target_ ? "update" : "restart", entry_after(state, server)->node, server,
                  target_ ? ", and that node gets it when it returns" : " without that node");
    }
  }
  return {};
}

bool rollout_plan::may_leave_out(const published_state& state, std::size_t index) const {
  const auto& server = record.steps[index].server;
  const auto* entry = entry_after(state, server);
  const auto* reported = state.nodes.servers.find(server);
  if (entry == nullptr || (!target_ && reported != nullptr && !reported->status.is_enabled)) return true;
  // The end of an update stops the servers that it removes or moves, so one of their successors must have started.
  const bool is_last_successor =
      target_ && record.steps.size() == 1 && (reported == nullptr || reported->node != entry->node);
  return record.allows_down_nodes && !is_last_successor &&
         (is_down(state, entry->node) || has_failing_disk(state, entry->node));
}

// --- A rollout that another master has left ---

bool rollout_plan::may_lack_steps(const published_state& state) const {
  for (const auto& node : state.nodes.missing_changes) {
    const auto is_newer_there = [&](const auto& step) {
      return node.value->kept_servers.contains(step.server) ||
             std::ranges::count(node.value->changed_servers, step.server) != 0;
    };
    if (std::ranges::any_of(record.steps, is_newer_there)) return true;
  }
  return state.past.last_forced_term > record.term;
}

std::vector<std::string> rollout_plan::nodes(const published_state& state) const {
  std::set<std::string> names;
  for (const auto& step : record.steps) {
    if (const auto* entry = entry_after(state, step.server)) names.insert(entry->node);
  }
  return {names.begin(), names.end()};
}

bool rollout_plan::is_safe_to_go_on(const published_state& state) const {
  if (std::ranges::any_of(nodes(state), [&](const auto& node) { return state.nodes.is_awaited(node); })) return false;
  if (record.is_undo_asked) return true;
  const bool goes_forward = record.failure.empty();
  std::set<std::string> weakened;  // applications
  std::set<std::string> to_be_stopped;
  std::size_t away_count = 0;
  for (std::size_t index = 0; index < record.steps.size(); ++index) {
    const auto& server = record.steps[index].server;
    const auto* entry = entry_after(state, server);
    const bool is_open = index + (goes_forward ? 1 : 0) == record.switched;
    if (!is_open && is_about_to_serve(state, server)) return false;
    if (is_away(state, server)) {
      weakened.insert(entry->application);
      ++away_count;
    } else if (entry != nullptr && serves(state, server) && goes_forward == (index >= record.switched)) {
      to_be_stopped.insert(entry->application);
    }
  }
  if (away_count == 0 || record.allows_down_nodes) return true;
  return away_count < record.steps.size() && std::ranges::all_of(weakened, [&](const std::string& application) {
           return !to_be_stopped.contains(application) || has_server_to_spare(state, application);
         });
}

}  // namespace muster::registry
