#include "apps/commands/run/placement.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace muster::apps {
namespace {

result<std::vector<known_node>> candidates_for(const config::deploy_program& wanted,
                                               const std::vector<known_node>& nodes) {
  std::vector<known_node> out;
  for (const auto& name : wanted.nodes) {
    const auto found = std::ranges::find(nodes, name, &known_node::name);
    if (found == nodes.end()) {
      return fail(errc::not_found, "--on: there is no node '{}'; `muster nodes list` shows them", name);
    }
    if (!found->obstacle.empty()) return fail(errc::unavailable, "--on: node '{}' {}", name, found->obstacle);
    out.push_back(*found);
  }
  if (wanted.nodes.empty()) {
    std::ranges::copy_if(nodes, std::back_inserter(out), [](const known_node& one) { return one.obstacle.empty(); });
  }
  if (!out.empty()) return out;
  if (nodes.empty()) return fail(errc::unavailable, "the grid has no node; start an agent with --run-programs");
  return fail(errc::unavailable, "no node can run a program; for example, '{}' {}", nodes[0].name, nodes[0].obstacle);
}

}  // namespace

result<std::vector<std::string>> place_copies(const config::deploy_program& wanted, bool has_fixed_port,
                                              const std::vector<known_node>& nodes,
                                              const std::vector<std::string>& placed) {
  std::vector<std::string> out(static_cast<std::size_t>(wanted.copies));
  if (out.empty()) return out;
  const auto candidates = candidates_for(wanted, nodes);
  if (!candidates) return fail(candidates.error());
  std::map<std::string, int> copies_on;
  for (std::size_t i = 0; i < std::min(out.size(), placed.size()); ++i) {
    if (!wanted.nodes.empty() && std::ranges::count(wanted.nodes, placed[i]) == 0) continue;
    if (has_fixed_port && copies_on[placed[i]] != 0) continue;
    out[i] = placed[i];
    ++copies_on[out[i]];
  }
  const auto load_of = [&](const known_node& one) { return std::tuple{copies_on[one.name], one.servers, one.name}; };
  for (auto& node : out) {
    if (!node.empty()) continue;
    node = std::ranges::min_element(*candidates, {}, load_of)->name;
    if (++copies_on[node] > 1 && has_fixed_port) {
      return fail(errc::invalid_argument, "with --port each copy needs a node of its own, and there are too few for {}",
                  wanted.copies);
    }
  }
  return out;
}

}  // namespace muster::apps
