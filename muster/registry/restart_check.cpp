#include "muster/registry/restart_check.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "muster/catalog/apply.hpp"
#include "muster/descriptor/difference.hpp"
#include "muster/registry/admin_result.hpp"

namespace muster::registry {
namespace {

bool is_stopped(const deployment::grid_state& nodes, const descriptor::server_entry& server) {
  if (nodes.nodes.find(server.node) == nullptr) return false;
  const auto* reported = nodes.servers.find(server.id);
  return reported == nullptr || reported->status.state == node_protocol::server_state::inactive;
}

}  // namespace

result<void> check_no_restart(const published_state& at, std::string_view application, const catalog::change& change) {
  const auto& before = at.view.state;
  auto after = before;
  std::vector<catalog::row> rows;
  if (auto applied = catalog::apply(after, change, at.serial.value() + 1, rows); !applied) return applied;

  const auto& present = *before.find_application(application)->contents;
  const auto difference = descriptor::difference_of(present, *after.find_application(application)->contents);
  std::vector<std::string> stopped;
  for (const auto& server : present.servers) {
    if (std::ranges::binary_search(difference.restarted, server.id)) {
      stopped.push_back(fmt::format("`{}'", server.id));
    } else if (std::ranges::binary_search(difference.removed, server.id) && !is_stopped(at.nodes, server)) {
      stopped.push_back(
          fmt::format("`{}' (removed, and not known to be inactive on node `{}')", server.id, server.node));
    }
  }
  if (stopped.empty()) return {};
  std::ranges::sort(stopped);
  return fail(errc::conflict,
              "application `{}' cannot be changed without a restart: the server{} {} would need to be stopped",
              application, stopped.size() == 1 ? "" : "s", join_truncated(stopped, ", "));
}

}  // namespace muster::registry
