#include "muster/grid/catalog/descriptor/difference.hpp"

#include <iterator>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <IceGrid/Descriptor.h>

#include "muster/base/format.hpp"
#include "muster/grid/catalog/descriptor/plan.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

/// For a server that exists both before and after the change, returns the list that it belongs in: `untouched`,
/// `changed` or `restarted`.
[[nodiscard]] std::vector<std::string>& list_for(const server_entry& before, const server_entry& after,
                                                 difference& lists) {
  if (before == after) return lists.untouched;
  if (before.node != after.node) return lists.restarted;
  // The result must hold on any machine and for any client session that allocates the server. So the
  // variables `${node.*}` and `${session.id}` get placeholders as their values.
  const node_facts any_node{.name = after.node,
                            .os = "<node.os>",
                            .hostname = "<node.hostname>",
                            .release = "<node.release>",
                            .version = "<node.version>",
                            .machine = "<node.machine>",
                            .data_directory = "<node.data>"};
  const server_owner any_owner{.session = "<session.id>", .allocation = 1};
  const auto old_plan = make_plan(before, any_node, any_owner);
  if (!old_plan) return lists.changed;  // the old descriptor is invalid, so the server is not running
  const auto new_plan = make_plan(after, any_node, any_owner);
  return !new_plan || needs_restart(*old_plan, *new_plan) ? lists.restarted : lists.changed;
}

}  // namespace

difference difference_of(const contents& before, const contents& after) {
  std::map<std::string_view, std::pair<const server_entry*, const server_entry*>> versions;
  for (const auto& server : before.servers) versions[server.id].first = &server;
  for (const auto& server : after.servers) versions[server.id].second = &server;
  difference lists;
  for (const auto& [id, entries] : versions) {
    auto& list = entries.first == nullptr    ? lists.added
                 : entries.second == nullptr ? lists.removed
                                             : list_for(*entries.first, *entries.second, lists);
    list.emplace_back(id);
  }
  return lists;
}

namespace {

/// Returns the names of all servers and IceBox services, such as "server 'a'". Each of them has a data directory.
std::set<std::string> owners_of_data(const contents& expanded) {
  std::set<std::string> out;
  for (const auto& entry : expanded.servers) {
    out.insert(fmt::format("server '{}'", entry.id));
    const auto* box = dynamic_cast<const IceGrid::IceBoxDescriptor*>(entry.server.get());
    if (box == nullptr) continue;
    for (const auto& service : box->services) {
      if (service.descriptor) out.insert(fmt::format("service '{}' of '{}'", service.descriptor->name, entry.id));
    }
  }
  return out;
}

}  // namespace

std::vector<std::string> deleted_data(const contents& before, const contents& after) {
  std::vector<std::string> out;
  std::ranges::set_difference(owners_of_data(before), owners_of_data(after), std::back_inserter(out));
  std::map<std::string_view, std::string_view> nodes_after;
  for (const auto& server : after.servers) nodes_after[server.id] = server.node;
  for (const auto& server : before.servers) {
    const auto next = nodes_after.find(server.id);
    if (next == nodes_after.end() || next->second == server.node) continue;
    out.push_back(fmt::format("server '{}' (it leaves node '{}')", server.id, server.node));
  }
  return out;
}

}  // namespace muster::grid::catalog::descriptor
