#include "muster/grid/registry/state/grid_problems.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "muster/grid/services/problems/redaction.hpp"

namespace muster::grid::registry {

std::vector<grid_problem> grid_problems_of(const published_state& state) {
  std::map<std::tuple<std::ptrdiff_t, std::string, std::string, std::string>, grid_problem> merged;
  const auto& own_name = state.own_report->published.name;
  const auto add = [&](const services::problems::reported_problem& one, const std::string& secret_detail,
                       const std::string& replica) {
    const auto rank =
        std::ranges::find(services::problems::kind_names, one.kind) - services::problems::kind_names.begin();
    const auto [entry, is_new] = merged.try_emplace({rank, one.kind, one.subject_type, one.subject},
                                                    grid_problem{one, secret_detail, {}, replica == own_name});
    auto& replicas = entry->second.replicas;
    replicas.insert(std::ranges::upper_bound(replicas, replica), replica);
  };
  for (const auto& one : state.problems) {
    add({std::string{to_string(one.kind)}, std::string{one.subject_type}, one.subject, one.summary, one.since_ms},
        one.secret_detail, own_name);
  }
  for (const auto& replica : state.replicas->replicas) {
    if (replica.published.name == own_name || state.master_name.empty()) continue;
    for (auto one : replica.problems) {
      // A replica of another version may have sent more than the summary.
      auto [summary, secret_detail] = services::problems::read_failure(one.message);
      one.message = std::move(summary);
      add(one, secret_detail, replica.published.name);
    }
  }
  return merged | std::views::values | std::views::as_rvalue | std::ranges::to<std::vector>();
}

std::vector<notice> notices_of(const published_state& state, bool is_failover_paused) {
  const std::pair<const std::string, std::string> no_deployments{"Muster.Registry.Deployments", "0"};
  std::vector<notice> out;
  if (state.phase == replication::phase::read_only) {
    out.push_back(
        {"read_only", "the master runs with --readonly, so nothing can be changed until it starts without it"});
  }
  const auto* master = state.replicas->find(state.master_name);
  if (master != nullptr && std::ranges::contains(master->settings, no_deployments)) {
    out.push_back({"deployments_off",
                   "the master runs with --insecure or Muster.Registry.Deployments=0, so it accepts no deployments"});
  }
  if (is_failover_paused) {
    out.push_back(
        {"failover_paused", "automatic failover is paused, so no slave takes over until `muster replicas resume`"});
  }
  std::set<std::string_view> drained;
  for (const auto& node : state.nodes.nodes) {
    if (node.condition.is_drained) drained.insert(node.id());
  }
  if (drained.empty()) return out;
  out.push_back(
      {"nodes_drained",
       fmt::format("node '{}'{} is drained, so it starts no servers until `muster nodes resume`", *drained.begin(),
                   drained.size() > 1 ? fmt::format(" (like {} more)", drained.size() - 1) : "")});
  return out;
}

}  // namespace muster::grid::registry
