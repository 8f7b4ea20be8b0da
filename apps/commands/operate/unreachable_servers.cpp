#include "apps/commands/operate/unreachable_servers.hpp"

#include <utility>

#include <fmt/ranges.h>

#include "muster/base/control_characters.hpp"

namespace muster::apps::operate {

unreachable_servers::unreachable_servers(list_reader read, const pairs& selection)
    : read_{std::move(read)}, unreachable_before_{read_unreachable_nodes()} {
  const auto servers = read_("servers", selection).value_or(json::array{});
  for (const auto& server : servers.as_array()) ids_by_node_[field(server, "node")].insert(field(server, "id"));
}

std::set<std::string> unreachable_servers::read_unreachable_nodes() const {
  const auto nodes = read_("nodes", /*selection=*/{}).value_or(json::array{});
  std::set<std::string> unreachable;
  for (const auto& node : nodes.as_array()) {
    const auto state = field(node, "state");
    if (state == "down" || state == "silent") unreachable.insert(field(node, "name"));
  }
  return unreachable;
}

std::vector<std::string> unreachable_servers::removal_warnings() const {
  if (ids_by_node_.empty()) return {};
  // Check the nodes again, because it may be the change itself that finds a node to be silent.
  const auto unreachable_now = read_unreachable_nodes();
  auto removed = ids_by_node_;
  std::erase_if(removed, [&](const auto& entry) {
    return !unreachable_before_.contains(entry.first) && !unreachable_now.contains(entry.first);
  });
  if (removed.empty()) return {};
  const auto remaining = read_("servers", /*selection=*/{});
  if (!remaining) {
    return {"some nodes are unreachable, so servers removed from them may keep running; see `muster nodes list`"};
  }
  for (const auto& server : remaining->as_array()) removed[field(server, "node")].erase(field(server, "id"));
  std::vector<std::string> out;
  for (const auto& [node, ids] : removed) {
    if (ids.empty()) continue;
    out.push_back(
        printable(fmt::format("node '{}' is unreachable, so these servers may keep running there until it connects: {}",
                              node, fmt::join(ids, ", "))));
  }
  return out;
}

}  // namespace muster::apps::operate
