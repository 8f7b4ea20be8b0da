#include "apps/commands/run/program_move.hpp"

#include <algorithm>
#include <ranges>

namespace muster::apps {

bool uses_node(const program_application& program, const std::string& node) {
  return std::ranges::contains(program.copies | std::views::values, node) ||
         std::ranges::contains(program.allowed_nodes, node) || std::ranges::contains(program.former_nodes, node);
}

result<void> check_takes_copies(const std::vector<known_node>& nodes, const std::string& name) {
  const auto node = std::ranges::find(nodes, name, &known_node::name);
  if (node == nodes.end()) return fail(errc::not_found, "there is no node '{}'; `muster nodes list` shows them", name);
  if (!node->blocker.empty()) return fail(errc::unavailable, "node '{}' {}", name, node->blocker);
  return {};
}

result<program_application> plan_move(const grid_survey& found, const std::string& from, const std::string& to) {
  if (const auto usable = check_takes_copies(found.nodes, to); !usable) return fail(usable.error());
  auto out = found.deployed.value();
  auto places = out.copies | std::views::values;
  const bool moves_only_copy = out.copies.size() == 1 && places.front() == from;
  std::ranges::replace(places, from, to);
  std::ranges::replace(out.former_nodes, from, to);
  if (std::ranges::contains(out.allowed_nodes, to)) std::erase(out.allowed_nodes, from);
  std::ranges::replace(out.allowed_nodes, from, to);
  if (!out.program.has_fixed_port()) {
    // A new id makes the new copy start before the old one stops. It would replace the copies on the other nodes too,
    // so it is only for a program that has none.
    if (moves_only_copy && found.strategy.starts_first) out.has_second_ids = !out.has_second_ids;
  } else if (std::ranges::count(places, to) > 1) {
    return fail(errc::conflict,
                "it has a fixed port, and node '{}' already runs a copy; choose another node, or remove the copy with "
                "`muster run {} --copies {} --on NODE,...`",
                to, out.name, out.copies.size() - 1);
  }
  return out;
}

}  // namespace muster::apps
