#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "muster/base/event.hpp"
#include "muster/grid/deployment/ready.hpp"
#include "muster/grid/registry/state/audit_trail.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/registry/state/state_store.hpp"
#include "muster/grid/trust/machine_table.hpp"

namespace muster::grid::registry {

/// Maintains the replica's list of known machines (`trust::machine_table`), and records an event for each machine that
/// joins, comes back from another address, or begins to run programs. Use it only on the replica's strand.
class machine_tracker {
 public:
  struct ports {
    event_log& log;
    audit_trail& audit;
    std::function<std::int64_t()> wall_clock_ms;
  };

  machine_tracker(state_store file, ports dependencies);

  void handle_node(const deployment::node_update& update);
  /// Records the machine of another replica that has introduced itself, whichever side opened the connection.
  void handle_replica(const std::string& name, const trust::peer& origin);
  /// Updates the list of machines from `state`, and saves it when that is due. Call it in each turn, and at
  /// `next_deadline`.
  void follow(const published_state& state, instant now);
  /// Writes the list of machines to disk if it has changed. `follow` calls it at most once a second.
  void save();

  [[nodiscard]] const trust::machine_table& table() const noexcept { return table_; }
  [[nodiscard]] instant next_deadline() const noexcept { return is_saved_ ? instant_never : next_save_at_; }

 private:
  void note_call(const std::string& name, const trust::peer& origin, std::string trust::machine_record::* host,
                 const std::string& daemon);
  void note_departed_programs(const catalog::state& stored);
  void note_forgotten(const replica_list& replicas);
  void note_forgotten_replicas(std::shared_ptr<const std::vector<node::protocol::member>> members);
  void put(const std::string& name, trust::machine_record record);
  void report(audit_record record);

  const ports ports_;
  trust::machine_table table_;
  const std::function<result<void>(const bytes&)> save_;
  catalog::state stored_;                         ///< the catalog at the last call of `follow`
  std::shared_ptr<const replica_list> replicas_;  ///< the replicas at the last call of `follow`
  std::set<std::string> forgotten_;               ///< the agents that `replicas_` list as forgotten
  std::shared_ptr<const std::vector<node::protocol::member>> members_;
  bool is_saved_{true};
  instant next_save_at_{};
  std::string logged_failure_;
};

}  // namespace muster::grid::registry
