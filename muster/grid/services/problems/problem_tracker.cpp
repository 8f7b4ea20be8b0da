#include "muster/grid/services/problems/problem_tracker.hpp"

#include <algorithm>
#include <ranges>

#include <fmt/ranges.h>

#include "muster/grid/deployment/observation/map_difference.hpp"
#include "muster/grid/services/problems/promises.hpp"

namespace muster::grid::services::problems {

using deployment::observation::for_each_changed;

namespace {

own_address own_address_in(const observed_state& state) {
  const bool is_lost = std::ranges::any_of(state.replicas, [](const auto& one) { return !one.lost_address.empty(); });
  return is_lost ? own_address::lost : own_address::present;
}

}  // namespace

std::vector<event> problem_tracker::update(observed_state next, std::int64_t wall_clock_ms) {
  now_ms_ = wall_clock_ms;
  const auto previous = std::exchange(state_, std::move(next));
  const auto& grid = state_.grid;
  names nodes;
  names groups;
  const auto add_groups = [&](const groups_by_name& index, std::string_view name) {
    if (const auto found = index.find(name); found != index.end()) {
      groups.insert_range(found->second | std::views::keys);
    }
  };
  update_replicas(previous);
  if (!previous.stored.applications().is_same_as(state_.stored.applications())) {
    update_applications(previous, nodes, groups);
  }
  for (const auto& name : rolling_) {
    set_findings("application", name, examine_application(*state_.stored.find_application(name), state_.replicas));
  }
  const auto add_node = [&](auto name, const auto*) { nodes.emplace(name); };
  for_each_changed(previous.grid.activity.nodes, grid.activity.nodes, add_node);
  for_each_changed(previous.grid.problem_reports, grid.problem_reports, add_node);
  for_each_changed(previous.grid.missing_changes, grid.missing_changes, add_node);
  for_each_changed(previous.grid.stored_revocations, grid.stored_revocations, add_node);
  for_each_changed(previous.grid.name_conflicts, grid.name_conflicts, add_node);
  for_each_changed(previous.grid.refusals, grid.refusals, add_node);
  for_each_changed(previous.lost_agents, state_.lost_agents, add_node);
  if (own_address_in(previous) != own_address_in(state_)) {
    // Examine all lost agents again, because their problem texts depend on whether this replica has its address.
    for_each_changed(agents::lost_agents{}, state_.lost_agents, add_node);
  }
  deployment::observation::for_each_difference(previous.services.hosts, state_.services.hosts,
                                               [&](const auto* before, const auto* after) {
                                                 if (before != nullptr && examine_address(*before->value)) {
                                                   nodes.insert(before->value->name);
                                                 }
                                                 if (after != nullptr && examine_address(*after->value)) {
                                                   nodes.insert(after->value->name);
                                                 }
                                               });
  for (const auto& name : nodes) {
    set_findings("node", name, examine_node_here(name));
    add_groups(groups_of_node_, name);
  }
  for_each_changed(previous.grid.servers, grid.servers, [&](auto id, const auto* server) {
    set_findings("server", id, server != nullptr ? examine_server(*server) : findings{});
    add_groups(groups_of_server_, id);
  });
  for (const auto& id : groups) {
    const auto* group = state_.stored.find_replica_group(id);
    set_findings("group", id, group != nullptr ? examine_group_here(*group) : findings{});
  }
  deployment::observation::for_each_difference(
      previous.services.by_name, state_.services.by_name, [&](const auto* before, const auto* after) {
        if (before != nullptr && (after == nullptr || before->value.name != after->value.name)) {
          this->set_findings("service", before->value.name, {});
        }
        if (after == nullptr) return;
        this->set_findings("service", after->value.name,
                           after->value.is_built_in() ? findings{} : examine_service_here(after->value));
      });
  if (state_.migration_problem) update_move();
  return std::exchange(events_, {});
}

bool problem_tracker::is_unmigrated(const std::string& node) const {
  return state_.migration_problem && groups_of_node_.contains(node) && state_.grid.nodes.find(node) == nullptr;
}

findings problem_tracker::examine_node_here(const std::string& name) const {
  const bool is_lost = state_.lost_agents.get(name) != nullptr;
  auto found = examine_node(name, groups_of_node_.contains(name) && !is_unmigrated(name), is_lost, state_.grid,
                            own_address_in(state_));
  const auto* host = state_.services.find_host(name);
  if (auto lost = host != nullptr ? examine_address(*host) : std::nullopt) found.push_back(*std::move(lost));
  return found;
}

findings problem_tracker::examine_group_here(const catalog::replica_group& group) const {
  for (const auto& member : group.deployed_members) {
    if (is_unmigrated(member.entry.node)) return {};
  }
  return examine_group(group, state_.stored, state_.grid, state_.services.find(group.id()));
}

findings problem_tracker::examine_service_here(const services::service& service) const {
  auto found = examine_service(service, state_.stored, state_.grid);
  if (found.empty() || !state_.migration_problem) return found;
  for (const auto& instance : service.instances) {
    if (is_unmigrated(instance.value.node)) return {};
  }
  return found;
}

void problem_tracker::update_move() {
  std::vector<std::string> unmigrated;
  for (const auto& [node, groups] : groups_of_node_) {
    if (!is_unmigrated(node)) continue;
    const bool has_left = state_.grid.seen_nodes.find(node) != nullptr;
    unmigrated.push_back(fmt::format("'{}'{}", node, has_left ? " (it has returned to IceGrid, or is down)" : ""));
  }
  const auto& migration_problem = *state_.migration_problem;
  auto text = fmt::format("these nodes have not moved from IceGrid: {}{}{}", fmt::join(unmigrated, ", "),
                          migration_problem.empty() ? "" : "; ", migration_problem);
  if (unmigrated.empty()) {
    text = fmt::format(
        "all nodes have moved, {} restart each replica without Muster.Registry.IceGrid.Locator",
        migration_problem.empty() ? "so stop IceGrid, and" : "but " + migration_problem + "; if you can accept that,");
  }
  set_findings("grid", "IceGrid", {{kind::icegrid_move, std::move(text)}});
}

void problem_tracker::update_replicas(const observed_state& previous) {
  for (const auto& replica : previous.replicas) {
    if (std::ranges::count(state_.replicas, replica.name, &replica_view::name) == 0) {
      set_findings("replica", replica.name, {});
    }
  }
  for (const auto& replica : state_.replicas) {
    auto found = judge_promises(replica, state_.replicas, state_.grid, own_address_in(state_));
    found.append_range(examine_replica(replica));
    set_findings("replica", replica.name, found);
  }
}

void problem_tracker::update_applications(const observed_state& previous, names& nodes, names& groups) {
  const auto& stored = state_.stored;
  for_each_changed(previous.stored.applications(), stored.applications(), [&](auto name, const auto* application) {
    set_findings("application", name,
                 application != nullptr ? examine_application(*application, state_.replicas) : findings{});
    rolling_.erase(std::string{name});
    if (application != nullptr && application->rollout) rolling_.emplace(name);
  });
  for_each_changed(previous.stored.replica_groups(), stored.replica_groups(),
                   [&](auto id, const auto*) { groups.emplace(id); });
  const auto count = [](groups_by_name& index, const std::string& owner, const std::string& group, int step) {
    auto& counts = index[owner];
    counts[group] += step;
    if (counts[group] == 0) counts.erase(group);
    if (counts.empty()) index.erase(owner);
  };
  const auto count_on_node = [&](const std::string& node, const std::string& group, int step) {
    const bool had_servers = groups_of_node_.contains(node);
    count(groups_of_node_, node, group, step);
    if (groups_of_node_.contains(node) != had_servers) nodes.insert(node);
  };
  const auto count_server = [&](const catalog::deployed_server* server, int step) {
    if (server != nullptr) count_on_node(server->entry.node, /*group=*/{}, step);
  };
  const auto count_adapter = [&](const catalog::deployed_adapter* adapter, int step) {
    if (adapter == nullptr || adapter->entry.replica_group.empty()) return;
    count(groups_of_server_, adapter->entry.server, adapter->entry.replica_group, step);
    count_on_node(adapter->entry.node, adapter->entry.replica_group, step);
  };
  const auto follow = [](const auto& before, const auto& after, const auto& count_record) {
    deployment::observation::for_each_difference(before, after, [&](const auto* old_record, const auto* record) {
      count_record(record, 1);
      count_record(old_record, -1);
    });
  };
  follow(previous.stored.servers(), stored.servers(), count_server);
  follow(previous.stored.deployed_adapters(), stored.deployed_adapters(), count_adapter);
}

void problem_tracker::set_findings(std::string_view subject_type, std::string_view subject, const findings& found) {
  if (found.empty() && problems_.empty()) return;
  auto key = problem::key_of(kind{}, subject_type, subject);
  for (std::size_t number = 0; number < kind_names.size(); ++number) {
    key[0] = problem::letter_of(static_cast<kind>(number));
    const auto* known = problems_.find(key);
    const auto current = std::ranges::find(found, static_cast<kind>(number), &finding::kind);
    if (current == found.end()) {
      if (known == nullptr) continue;
      log(severity::info, "problem_ended", *known);
      problems_.erase(key);
    } else if (known == nullptr || known->summary != current->summary ||
               known->secret_detail != current->secret_detail) {
      const catalog::ref<problem> record{
          new problem{key, *current, subject_type, subject, known != nullptr ? known->since_ms : now_ms_}};
      if (known == nullptr) log(severity::warning, "problem_found", *record);
      problems_.set(record);
    }
  }
}

void problem_tracker::log(severity level, std::string_view name, const problem& changed) {
  // Replication problems and invalid applications have log events of their own.
  if (changed.kind < kind::replica_unreachable || changed.kind == kind::application_invalid) return;
  auto& entry =
      events_.emplace_back(level, name).with("kind", to_string(changed.kind)).with("subject", changed.subject);
  if (level == severity::warning) entry.with("message", changed.message_with_secrets());
}

}  // namespace muster::grid::services::problems
