#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/catalog/rollout_log.hpp"
#include "muster/grid/rollout/disruption.hpp"

namespace muster::grid::rollout {

using record = catalog::rollout_record;

/// Whether a rollout is advancing or rolling back. It turns back after its first failure, or when an operator undoes
/// it. A rolling restart then simply ends, because it has nothing to undo.
enum class direction : std::uint8_t { forward, back };

/// How an update changes the set of servers. It is empty for a restart.
struct scope {
  std::set<std::string> added{};
  std::vector<std::string> removed{};  ///< the servers to remove; they stop only when the update is complete
  std::vector<std::string> target{};   ///< all servers of the target descriptor
};

/// A node's state as a rollout sees it. An `awaited` node is expected to connect within seconds, as after a reload.
enum class node_state : std::uint8_t { up, awaited, down, disk_failing, drained };

struct server_view {
  std::string application{};    ///< empty if the server no longer exists
  std::string node{};           ///< where it is deployed now; empty until an update has added it
  std::string target_node{};    ///< its node after the update
  std::string previous_node{};  ///< its node after a rollback; empty if the update adds the server
  bool is_reported{false};      ///< its node has reported it; otherwise the fields below are unknown
  bool is_disabled{false};      ///< disabled by an operator, or because its node is drained
  bool serves{false};           ///< it is active, and passes its check
  bool is_starting{false};      ///< the server should run, and has neither become healthy nor failed yet
  bool is_faulty{false};        ///< the grid reports a problem about it
  bool is_outdated{false};      ///< its process was started with other properties than its descriptor has now
  bool runs_or_fails{false};
  std::int32_t pid{0};
  std::string last_failure{};     ///< why a process last crashed or could not start
  std::string last_failure_id{};  ///< changes whenever `last_failure` is set again
  std::string check_failure{};
};

/// A rollout's read-only view of the grid. The answers come from memory, and do not change during a call to the
/// rollout's state machine.
class grid_view {
 public:
  virtual ~grid_view() = default;

  [[nodiscard]] virtual server_view server(const std::string& id) const = 0;
  /// Returns the node's state. An empty name counts as `up`.
  [[nodiscard]] virtual node_state node(const std::string& name) const = 0;
  /// The outages that the disruption would cause (see `find_outages`). Ignores the services that will no longer exist
  /// if the rollout finishes in direction `way`.
  [[nodiscard]] virtual std::vector<outage> outages(const disruption& wanted, direction way) const = 0;
  /// Whether the server must be active with the descriptor that it has now.
  [[nodiscard]] virtual bool should_run(const record::step& step) const = 0;
  /// Whether this rollout must wait, because another one is updating the application or restarting one of its servers.
  [[nodiscard]] virtual bool is_busy(const std::string& application) const = 0;
  /// Whether an earlier master may have replaced more servers than the stored `progress` shows.
  [[nodiscard]] virtual bool may_lack_steps(const record& progress) const = 0;
};

}  // namespace muster::grid::rollout
