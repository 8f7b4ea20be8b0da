#include "muster/grid/node/recovered_state.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/node/protocol/message_codec.hpp"

namespace muster::grid::node {

namespace {

/// Whether the operator has pointed the node at another grid. That is the case if all `configured` addresses are new:
/// none was configured before, and none belongs to a known replica of `grid`.
bool names_another_grid(const std::vector<std::string>& configured, const protocol::known_grid& grid) {
  auto known = grid.configured;
  for (const auto& replica : grid.replicas) {
    for (const auto& endpoint : ip_endpoints_of(replica.client.view())) {
      known.push_back(fmt::format("{}:{}", endpoint.host, endpoint.port));
    }
  }
  return !configured.empty() && std::ranges::find_first_of(configured, known) == configured.end();
}

}  // namespace

result<recovered_state> recall(const result<bytes>& grid_file, const result<bytes>& plans_file,
                               const std::vector<std::string>& configured) {
  recovered_state out;
  const auto forget = [&](const std::string& reason) {
    out.events.push_back(event{severity::warning, "grid_forgotten"}.with(
        "message", reason + "; the node will join the grid to which its locator or --join leads"));
  };
  auto grid = grid_file.and_then(protocol::decode_known_grid);
  if (!grid) {
    if (grid.error().code == errc::io_error) return fail(grid.error());
    if (grid.error().code != errc::not_found) {
      forget("the file muster/grid cannot be read: " + grid.error().message);
    }
    return out;
  }
  if (names_another_grid(configured, *grid)) {
    forget(
        fmt::format("the node has left its previous grid (database {}), because none of its configured addresses is a "
                    "known address of that grid",
                    grid->database));
    out.former_grid = *grid;
  } else {
    out.grid = *grid;
  }
  auto plans = plans_file.and_then(protocol::decode_stored_plans);
  if (plans && plans->database == grid->database) out.plans = std::move(plans->servers);
  if (!plans && plans.error().code != errc::not_found) {
    out.events.push_back(event{severity::warning, "plans_not_stored"}.with(
        "message", "the file muster/plans cannot be read: " + plans.error().message +
                       "; the node starts no servers until it reaches a replica"));
  }
  return out;
}

}  // namespace muster::grid::node
