#include "muster/grid/registry/deploy/restart_check.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/registry/state/admin_result.hpp"

namespace muster::registry {
namespace {

bool is_known_to_be_stopped(const deployment::grid_state& grid, const descriptor::server_entry& server) {
  if (grid.nodes.find(server.node) == nullptr) return false;
  const auto* report = grid.servers.find(server.id);
  return report == nullptr || report->status.state == node_protocol::server_state::inactive;
}

}  // namespace

result<void> check_no_restart(const published_state& state, std::string_view application,
                              const catalog::change& change) {
  const auto& before = state.view.state;
  auto after = before;
  std::vector<catalog::row> rows;
  if (auto applied = catalog::apply(after, change, state.serial.value() + 1, rows); !applied) return applied;

  // Compare only the entries that are in effect (`owned`). They exclude any server, adapter or replica group whose name
  // was already in use.
  const auto& old_contents = *before.find_application(application)->owned;
  const auto difference = descriptor::difference_of(old_contents, *after.find_application(application)->owned);
  std::vector<std::string> servers_to_stop;
  for (const auto& server : old_contents.servers) {
    if (std::ranges::binary_search(difference.restarted, server.id)) {
      servers_to_stop.push_back(fmt::format("`{}'", server.id));
    } else if (std::ranges::binary_search(difference.removed, server.id) &&
               !is_known_to_be_stopped(state.nodes, server)) {
      servers_to_stop.push_back(
          fmt::format("`{}' (removed, and not known to be inactive on node `{}')", server.id, server.node));
    }
  }
  if (servers_to_stop.empty()) return {};
  std::ranges::sort(servers_to_stop);
  return fail(errc::conflict,
              "application `{}' cannot be changed without a restart: the server{} {} would need to be stopped",
              application, servers_to_stop.size() == 1 ? "" : "s", join_truncated(servers_to_stop, ", "));
}

}  // namespace muster::registry
