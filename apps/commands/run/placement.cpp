#include "apps/commands/run/placement.hpp"

#include <algorithm>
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

std::string server_of_copy(const std::string& service, std::size_t number) {
  return fmt::format("{}-{}", service, number);
}

result<std::vector<std::string>> place_copies(const config::deploy_program& wanted,
                                              const std::vector<known_node>& nodes,
                                              const std::map<std::string, std::string>& placed) {
  const auto candidates = candidates_for(wanted, nodes);
  if (!candidates) return fail(candidates.error());
  std::vector<std::string> out(static_cast<std::size_t>(wanted.copies));
  std::map<std::string, int> copies_on;
  for (std::size_t i = 0; i < out.size(); ++i) {
    const auto found = placed.find(server_of_copy(wanted.name, i + 1));
    if (found == placed.end()) continue;
    if (!wanted.nodes.empty() && std::ranges::count(wanted.nodes, found->second) == 0) continue;
    if (wanted.port != 0 && copies_on[found->second] != 0) continue;
    out[i] = found->second;
    ++copies_on[out[i]];
  }
  const auto load_of = [&](const known_node& one) { return std::tuple{copies_on[one.name], one.servers, one.name}; };
  for (auto& node : out) {
    if (!node.empty()) continue;
    node = std::ranges::min_element(*candidates, {}, load_of)->name;
    if (++copies_on[node] > 1 && wanted.port != 0) {
      return fail(errc::invalid_argument, "with --port each copy needs a node of its own, and there are too few for {}",
                  wanted.copies);
    }
  }
  return out;
}

}  // namespace muster::apps
