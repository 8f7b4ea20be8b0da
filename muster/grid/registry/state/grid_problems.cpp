#include "muster/grid/registry/state/grid_problems.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <tuple>
#include <utility>

namespace muster::registry {

std::vector<grid_problem> grid_problems_of(const published_state& state) {
  std::map<std::tuple<std::ptrdiff_t, std::string, std::string, std::string>, grid_problem> merged;
  const auto& own_name = state.own_report->published.name;
  const auto add = [&](const problems::reported_problem& one, const std::string& replica) {
    const auto rank = std::ranges::find(problems::kind_names, one.kind) - problems::kind_names.begin();
    const auto [entry, is_new] =
        merged.try_emplace({rank, one.kind, one.subject_type, one.subject}, grid_problem{one, {}, replica == own_name});
    auto& replicas = entry->second.replicas;
    replicas.insert(std::ranges::upper_bound(replicas, replica), replica);
  };
  for (const auto& one : state.problems) {
    add({std::string{to_string(one.kind)}, std::string{one.subject_type}, one.subject, one.message, one.since_ms},
        own_name);
  }
  for (const auto& replica : state.replicas->replicas) {
    if (replica.published.name == own_name || state.master_name.empty()) continue;
    for (const auto& one : replica.problems) add(one, replica.published.name);
  }
  return merged | std::views::values | std::views::as_rvalue | std::ranges::to<std::vector>();
}

}  // namespace muster::registry
