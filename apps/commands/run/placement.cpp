#include "apps/commands/run/placement.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace muster::apps {
namespace {

bool is_allowed(const deploy_program& wanted, const std::string& node) {
  return wanted.nodes.empty() || std::ranges::count(wanted.nodes, node) != 0;
}

result<std::vector<known_node>> candidates_for(const deploy_program& wanted, const std::vector<known_node>& nodes,
                                               const placed_copies& placed) {
  std::vector<known_node> out;
  for (const auto& name : wanted.nodes) {
    const auto found = std::ranges::find(nodes, name, &known_node::name);
    if (found == nodes.end()) {
      return fail(errc::not_found, "--on: there is no node '{}'; `muster nodes list` shows them", name);
    }
    const bool has_copy = std::ranges::count(placed, name, &placed_copies::value_type::second) != 0;
    if (found->is_away && has_copy) continue;  // the node keeps its copies, but gets no new ones
    if (!found->blocker.empty()) return fail(errc::unavailable, "--on: node '{}' {}", name, found->blocker);
    out.push_back(*found);
  }
  if (wanted.nodes.empty()) {
    std::ranges::copy_if(nodes, std::back_inserter(out), [](const known_node& one) { return one.blocker.empty(); });
  }
  return out;
}

std::unexpected<error> no_candidate(const deploy_program& wanted, const std::vector<known_node>& nodes) {
  if (!wanted.nodes.empty()) {
    return fail(errc::unavailable,
                "--on: each of these nodes is down or drained; choose others from `muster nodes list`");
  }
  if (nodes.empty()) return fail(errc::unavailable, "the grid has no node; start an agent with --run-programs");
  return fail(errc::unavailable, "no node can run a program; for example, '{}' {}", nodes[0].name, nodes[0].blocker);
}

/// Chooses the numbers of the copies to deploy. It prefers existing copies that are on an allowed node and serving.
std::set<int> choose_numbers(const deploy_program& wanted, const placed_copies& placed, const std::set<int>& serving) {
  std::vector<std::tuple<bool, bool, int>> best_first;
  for (const auto& [number, node] : placed) {
    best_first.emplace_back(!is_allowed(wanted, node), !serving.contains(number), number);
  }
  std::ranges::sort(best_first);
  std::set<int> out;
  for (const auto& copy : best_first) {
    if (std::ssize(out) < wanted.copies) out.insert(std::get<int>(copy));
  }
  for (int number = 1; std::ssize(out) < wanted.copies; ++number) out.insert(number);
  return out;
}

}  // namespace

result<placed_copies> place_copies(const deploy_program& wanted, bool has_fixed_port,
                                   const std::vector<known_node>& nodes, const placed_copies& placed,
                                   const std::set<int>& serving) {
  placed_copies out;
  if (wanted.copies == 0) return out;
  const auto candidates = candidates_for(wanted, nodes, placed);
  if (!candidates) return fail(candidates.error());
  std::map<std::string, int> copies_on;
  for (const int number : choose_numbers(wanted, placed, serving)) {
    const auto old = placed.find(number);
    const bool stays =
        old != placed.end() && is_allowed(wanted, old->second) && (!has_fixed_port || copies_on[old->second] == 0);
    out[number] = stays ? old->second : "";
    if (stays) ++copies_on[old->second];
  }
  const auto load_of = [&](const known_node& one) { return std::tuple{copies_on[one.name], one.servers, one.name}; };
  for (auto& [number, node] : out) {
    if (!node.empty()) continue;
    if (candidates->empty()) return no_candidate(wanted, nodes);
    node = std::ranges::min_element(*candidates, {}, load_of)->name;
    if (++copies_on[node] > 1 && has_fixed_port) {
      return fail(errc::invalid_argument,
                  "with --port each copy needs a node of its own, and there are too few nodes for {} copies; lower "
                  "--copies, or use more nodes",
                  wanted.copies);
    }
  }
  return out;
}

}  // namespace muster::apps
