#include "sim/whole_grid/releases.hpp"

#include <algorithm>
#include <utility>

#include <IceGrid/AdminTypes.h>
#include <fmt/ranges.h>

#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/versions.hpp"
#include "sim/faults.hpp"

namespace muster::sim::whole_grid {
namespace {

constexpr const char* scaled_application = "scaled";
constexpr const char* scaling_user = "scaler";

const grid::catalog::application* scaled_in(const machine& server) {
  return server.state() ? server.state()->view.state.find_application(scaled_application) : nullptr;
}

std::set<node_index> copies_of(const IceGrid::ApplicationDescriptor& application) {
  std::set<node_index> out;
  for (node_index machine = 0; machine < agent_count; ++machine) {
    if (application.nodes.contains(std::string{machine_names.at(machine)})) out.insert(machine);
  }
  return out;
}

version release_of(const IceGrid::ApplicationDescriptor& application) {
  const auto& definition = *application.serverTemplates.begin()->second.descriptor;
  return std::stoull(dynamic_cast<const IceGrid::ServerDescriptor&>(definition).options.front());
}

/// An operator's name says what that operator deploys.
std::string user_for(version release) { return fmt::format("release {}", release); }

std::vector<std::string> history_at(const machine& server) {
  const auto* stored = scaled_in(server);
  std::vector<std::string> out;
  if (stored == nullptr) return out;
  for (const auto& one : grid::catalog::versions_of(*stored))
    out.push_back(fmt::format("{} {}", one.number, one.deployed.user));
  return out;
}

}  // namespace

void releases::start(instant end) {
  if (!run_.has_releases) return;
  for (node_index machine = 0; machine < agent_count; ++machine) {
    ledger_.programs[program{scaled_application, machine}.id()].machine = machine;
  }
  act(end);
}

grid::registry::update_policy releases::any_policy() {
  grid::registry::update_policy policy{.is_reviewed = true, .waits = true};
  if (run_.random.chance(3, 4)) policy.rolling_delay = milliseconds{100};
  if (run_.random.chance(1, 4)) policy.stable_time = seconds{2};
  policy.allows_down_nodes = run_.random.chance(1, 2);
  return policy;
}

void releases::act(instant end) {
  if (run_.now() >= end) return mend();
  run_.clock.after(until_next_fault(run_.random, seconds{2}), [this, end] { act(end); });
  for (const auto* server : grid_.servers()) check_versions(*server);
  auto* master = admin_.find_master();
  if (master == nullptr || master->disk.database.provenance == provenance::snapshot) return;
  const auto* read = scaled_in(grid_.any_server());
  if (read == nullptr) return update(*master, {grid_.any_agent().index()}, {.is_reviewed = true});
  const auto& current = read->info->descriptor;
  auto copies = copies_of(current);
  if (const auto roll = run_.random.below(10); roll < 1) {
    std::vector<std::string> servers;
    for (const auto& server : read->owned->servers) servers.push_back(server.id);
    auto policy = any_policy();
    policy.rolling_delay = milliseconds{100};
    run_.say(master->name(), "** restarts {}", servers);
    master->replica()->administration().rollouts().restart({.user = "restarter"}, servers, policy, [](const auto&) {});
  } else if (roll < 4) {
    update(*master, copies, any_policy());
  } else if (roll < 8) {
    if (const auto machine = grid_.any_agent().index(); copies.erase(machine) == 0) copies.insert(machine);
    write_back(*read, descriptor_with_copies(scaled_application, release_of(current), copies), scaling_user);
  } else {
    const auto versions = grid::catalog::versions_of(*read);
    const auto earlier =
        grid::catalog::descriptor_of(*read, versions[run_.random.below(versions.size())].number).value();
    const auto wanted = grid::catalog::descriptor::with_copies_of(current, earlier);
    if (copies_of(wanted) != copies) run_.report_violation("a rollback changes the copies");
    write_back(*read, wanted, user_for(release_of(earlier)));
  }
}

void releases::update(machine& master, std::set<node_index> copies, const grid::registry::update_policy& policy) {
  std::erase_if(copies, [&](node_index machine) { return grid_.machines[machine].is_retired; });
  const auto release = ++ledger_.last_version;
  run_.say(master.name(), "** deploys release {} on {}", release, copies);
  auto wanted = descriptor_with_copies(scaled_application, release, copies);
  auto& replica = master.replica()->administration();
  const grid::registry::requester caller{.user = user_for(release)};
  if (scaled_in(master) == nullptr) {
    return replica.add_application(caller, std::move(wanted), policy, [](const auto&) {});
  }
  replica.sync_application(caller, std::move(wanted), policy, [](const auto&) {});
}

void releases::write_back(const grid::catalog::application& read, IceGrid::ApplicationDescriptor wanted,
                          const std::string& user) {
  auto policy = any_policy();
  policy.expected_tag = grid::registry::tag_of(&read);
  run_.clock.after(until_next_fault(run_.random, seconds{1}), [this, policy, user, wanted = std::move(wanted)] {
    auto* master = admin_.find_master();
    if (master == nullptr || master->disk.database.provenance == provenance::snapshot) return;
    run_.say(master->name(), "** {} writes back release {} on {}", user, release_of(wanted), copies_of(wanted));
    auto sent = policy;
    if (run_.defect == sabotage::writes_back_blindly) sent.expected_tag.reset();
    master->replica()->administration().sync_application({.user = user}, wanted, sent, [](const auto&) {});
  });
}

void releases::check_versions(const machine& server) {
  const auto* stored = scaled_in(server);
  if (stored == nullptr) return;
  const auto versions = grid::catalog::versions_of(*stored);
  if (versions.size() > grid::catalog::versions_max) run_.report_violation("{} keeps too many versions", server.name());
  for (const auto& [number, deployed] : versions) {
    const auto release = release_of(grid::catalog::descriptor_of(*stored, number).value());
    // An import begins a new history with the operator who has changed the application last.
    if (deployed.user == user_for(release) || (number == 1 && deployed.user == scaling_user)) continue;
    run_.report_violation("{} has version {} with release {} by {}", server.name(), number, release, deployed.user);
  }
}

void releases::mend() {
  run_.clock.after(seconds{10}, [this] { mend(); });
  auto* master = admin_.find_master();
  if (master == nullptr) return;
  const auto* stored = scaled_in(*master);
  const auto copies = stored != nullptr ? copies_of(stored->info->descriptor) : std::set<node_index>{};
  bool needs_update = stored != nullptr && stored->rollout;
  for (const auto machine : copies) needs_update |= grid_.machines[machine].is_retired;
  for (const auto& problem : master->state()->problems) {
    needs_update |= problem.message_with_secrets().find(fmt::format("of application '{}'", scaled_application)) !=
                    std::string::npos;
  }
  if (needs_update) update(*master, copies, {.is_reviewed = true});
}

std::string releases::find_illness() const {
  std::set<std::vector<std::string>> histories;
  for (const auto* server : grid_.servers()) {
    const auto state = server->state();
    if (!state) continue;
    histories.insert(history_at(*server));
    for (const auto& entry : state->view.state.rollouts()) {
      if (!entry.value.content->has_ended()) return fmt::format("{} has an unfinished rollout", server->name());
    }
  }
  return histories.size() > 1 ? fmt::format("the replicas have different versions: {}", histories) : "";
}

}  // namespace muster::sim::whole_grid
