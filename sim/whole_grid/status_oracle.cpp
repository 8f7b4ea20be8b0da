#include "sim/whole_grid/status_oracle.hpp"

#include <algorithm>
#include <memory>

#include "muster/grid/registry/state/grid_problems.hpp"

namespace muster::sim::whole_grid {
namespace {

/// Half the time after which the first rule in packaging/prometheus/alerts.yml fires.
constexpr duration alert_time = seconds{30};
constexpr duration deployment_time = seconds{15};
/// The sessions with a lost replica have ended by then, and a slave has taken over.
constexpr duration recovery_time = seconds{30};

/// Whether only wrong circumstances cause this kind of problem, so that no restart may show it even for a moment.
bool is_about_circumstances(std::string_view kind) {
  return kind == "replica_unreachable" || kind == "settings_differ" || kind == "failover_impossible" ||
         kind == "changes_refused";
}

/// A machine that has never reached a replica does not belong to the grid, which cannot know of it.
bool is_in_grid(const machine& one) { return one.has_power() && !one.is_retired && one.disk.node.grid.has_value(); }

}  // namespace

void status_oracle::read_status(bool is_healthy) {
  const auto before = std::exchange(problem_since_, {});
  for (const auto* server : grid_.servers()) {
    const auto state = server->is_retired ? nullptr : server->state();
    const auto listed = state ? grid::registry::grid_problems_of(*state) : std::vector<grid::registry::grid_problem>{};
    auto& clean_since = clean_since_.at(server->index());
    clean_since = state && state->is_serving && listed.empty() ? std::min(clean_since, run_.now()) : instant_never;
    for (const auto& [problem, secret_detail, replicas, is_found_here] : listed) {
      last_problem_ = problem.message + secret_detail;
      if (!is_healthy) continue;
      const auto since = before.contains(problem.kind) ? before.at(problem.kind) : run_.now();
      problem_since_[problem.kind] = since;
      if (run_.now() - since >= alert_time || is_about_circumstances(problem.kind)) {
        run_.report_violation("{} raises a false alert: {}", server->name(), last_problem_);
      }
    }
  }
}

duration status_oracle::clean_time() const { return run_.now() - std::min(std::ranges::min(clean_since_), run_.now()); }

std::vector<machine*> status_oracle::members() const {
  std::vector<machine*> out;
  std::ranges::copy_if(grid_.servers(), std::back_inserter(out), [](const machine* server) {
    return server->has_power() && !server->is_retired && meta_of(server->disk.database).history.has_database();
  });
  return out;
}

bool status_oracle::has_notice(std::string_view kind) const {
  const auto record = grid_.arbiter.record();
  return std::ranges::any_of(members(), [&](const machine* server) {
    const auto state = server->state();
    return state && std::ranges::contains(grid::registry::notices_of(*state, record && record->is_paused), kind,
                                          &grid::registry::notice::kind);
  });
}

void status_oracle::check_grid(const std::function<void()>& next) {
  situation_ = "the status was clean, but";
  const auto check = [this, next] {
    check_discovery();
    next();
  };
  has_notice("deployments_off") ? check() : deploy(check);
}

void status_oracle::check_loss(const std::function<void()>& next) {
  const auto servers = members();
  if (servers.size() < 2) return next();  // "A grid with one replica promises no redundancy."
  const auto uses_arbiter = [](const machine* server) {
    return !server->properties.contains("Muster.Registry.Arbiter");
  };
  const bool owes_changes = run_.has_arbiter && std::ranges::any_of(servers, uses_arbiter) &&
                            !has_notice("failover_paused") && !has_notice("deployments_off");
  auto* master = admin_.find_master();
  auto& lost = master != nullptr && run_.random.chance(1, 2) ? *master : *servers[run_.random.below(servers.size())];
  situation_ = fmt::format("the status was clean, but after the loss of {},", lost.name());
  lost.lose_power();
  // This machine has to find the other replicas without the help of the lost one.
  auto& rebooted = grid_.machines[server_count + run_.random.below(agent_count - server_count)];
  rebooted.lose_power();
  rebooted.boot();
  const auto check = [this, next] {
    check_discovery();
    check_ice_programs();
    next();
  };
  run_.clock.after(recovery_time, [=, this] { owes_changes ? deploy(check) : check(); });
}

void status_oracle::deploy(const std::function<void()>& next) {
  const auto refusal = std::make_shared<std::string>("no master answers");
  ledger::copies copies;
  ++deployments_;
  for (node_index index = server_count; index < agent_count; ++index) copies[index] = deployments_;
  // A replaced master may not know that yet, so the operator asks the one with the latest term.
  auto masters = members();
  std::erase_if(masters, [](const machine* one) { return !one->state() || !one->state()->accepts_changes; });
  if (!masters.empty()) {
    auto* master = std::ranges::max(masters, {}, [](const machine* one) { return one->state()->term.number; });
    run_.say(master->name(), "** deploys p{}", deployments_);
    master->replica()->administration().add_application({}, descriptor_of(fmt::format("p{}", deployments_), copies),
                                                        /*policy=*/{},
                                                        [refusal](const grid::registry::admin_result<void>& outcome) {
                                                          *refusal = outcome ? "" : outcome.error().cause.message;
                                                        });
  }
  run_.clock.after(deployment_time, [this, refusal, next] {
    if (!refusal->empty()) return run_.report_violation("{} no change succeeds: {}", situation_, *refusal);
    next();
  });
}

void status_oracle::check_discovery() {
  const auto deployed = deployments_ * (agent_count - server_count);
  for (const auto* one : grid_.agents()) {
    if (!is_in_grid(*one)) continue;
    if (one->agent() == nullptr || !one->agent()->agent_snapshot().has_source) {
      return run_.report_violation("{} {} answers as stale", situation_, one->name());
    }
    std::uint64_t passing = 0;
    for (const auto* service : one->agent()->agent_snapshot().snapshot.services.sorted()) {
      if (!service->is_built_in()) {
        passing += static_cast<std::uint64_t>(service->count(grid::catalog::health::passing));
      }
    }
    if (passing != deployed) {
      run_.report_violation("{} {} lists {} of {} programs", situation_, one->name(), passing, deployed);
    }
  }
}

// The programs of this world have no Ice, so this asks the network whether their calls would arrive.
void status_oracle::check_ice_programs() {
  const auto reaches_all_nodes = [this](const machine* server) {
    return server->state() && std::ranges::all_of(grid_.agents(), [&](const machine* one) {
             return !is_in_grid(*one) || server->state()->nodes.nodes.find(one->name()) != nullptr;
           });
  };
  for (const auto* one : grid_.agents()) {
    const auto is_usable = [&](const machine* server) {
      return grid_.net.can_call(one->index(), server->index(), network::port::client) &&
             grid_.net.can_call(one->index(), server->index(), network::port::server) && reaches_all_nodes(server);
    };
    if (is_in_grid(*one) && std::ranges::none_of(members(), is_usable)) {
      run_.report_violation("{} the Ice programs of {} can use no replica", situation_, one->name());
    }
  }
}

}  // namespace muster::sim::whole_grid
