#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "muster/grid/node/node.hpp"
#include "muster/grid/services/agents/agent.hpp"
#include "sim/whole_grid/host.hpp"
#include "sim/whole_grid/replica_process.hpp"

namespace muster::sim::whole_grid {

/// The node and the agent of a machine: the real cores, and what their drivers do.
class agent_process {
 public:
  /// `on_end` tells that the node has stopped, with the reason if that is a failure.
  agent_process(const surroundings& around, whole_grid::host& programs, std::function<void(const std::string&)> on_end);

  /// Stops the programs, and then ends.
  void stop();
  /// Ends, and leaves the programs running.
  void hand_over();
  void handle_process_ended(const grid::node::process_ended& ended);
  void handle_grid_changed(const uuid& former, const uuid& database);

  /// What the agent answers from.
  [[nodiscard]] const grid::services::agents::agent_snapshot& agent_snapshot() const noexcept { return *snapshot_; }
  /// Its disk had the names of two other machines that were alive.
  [[nodiscard]] bool knew_others_at_start() const noexcept { return knew_others_at_start_; }

 private:
  using job = std::variant<grid::node::host_action, grid::node::adoption_record>;

  /// Passes the arguments and the time to a function of the node, in its next turn.
  template <typename Handle, typename... Arguments>
  void input(Handle handle, Arguments... arguments);
  void turn();
  void perform(grid::node::ready effects);
  void perform(const grid::services::agents::agent::ready& effects);
  void enqueue(const std::string& server, job next);
  void work_off(const std::string& server);
  void send(grid::node::protocol::link_id link, grid::node::protocol::to_replica message);
  void connect(const grid::node::new_link& wanted);
  void search(const std::set<std::string>& connected_replicas);
  /// Saves the agent's snapshot, and probes the disk.
  void keep_using_disk();

  const surroundings around_;
  whole_grid::host& host_;
  const std::function<void(const std::string&)> on_end_;
  std::optional<grid::node::node> node_;
  std::optional<grid::services::agents::agent> agent_;
  grid::services::agents::machine_state machine_state_;
  std::shared_ptr<const grid::services::agents::agent_snapshot> snapshot_{
      std::make_shared<const grid::services::agents::agent_snapshot>()};
  std::map<std::string, std::deque<job>> jobs_;  ///< by server
  std::map<grid::node::protocol::link_id, network::socket_pointer> sockets_;
  std::map<node_index, grid::node::found_by> locators_;
  grid::trust::revocations revoked_{grid::trust::decode_revocations(around_.disk.node.revocations)};
  bool knew_others_at_start_{false};
  disk_probe probe_;
  strand strand_{around_.run, around_.booted_at};
};

}  // namespace muster::sim::whole_grid
