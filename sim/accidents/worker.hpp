#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/node/replica_sessions.hpp"
#include "muster/grid/replication/test_cluster.hpp"
#include "sim/accidents/run.hpp"

namespace muster::sim::accidents {

using replica_cluster = replication::testing::cluster;
using program_set = std::set<std::string>;

/// The machines of replicas, in the order of their ports. A copy runs on the last, under another one's name.
inline const std::vector<std::string> machine_names{"a", "b", "c", "spare"};

/// A node daemon's real choice of whom to obey. Each key of its source's state machine is a program that it runs. The
/// replicas' side of the sessions is a model, which reads their cores.
class worker {
 public:
  worker(std::string name, replica_cluster& replicas, sabotage defect, std::uint64_t seed)
      : name_{std::move(name)}, replicas_{replicas}, defect_{defect}, random_{seed} {}

  /// Ends the daemon, and unless it `keeps_programs` those too.
  void stop(bool keeps_programs);
  void start();
  /// Exchanges all messages that are due. Returns the programs that an assignment has stopped.
  [[nodiscard]] program_set turn();

  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const program_set& programs() const noexcept { return programs_; }

 private:
  struct daemon {
    grid_node::context shared;
    grid_node::own_grid grid{shared};
    grid_node::replica_sessions sessions{shared, grid};
  };
  struct link {
    std::string machine;
    replication::peer_id process;
    std::optional<node_protocol::replica_status> sent{};
    bool is_subscribed{false};
    std::optional<program_set> assigned{};
  };

  [[nodiscard]] bool reaches(const std::string& machine);
  [[nodiscard]] node_protocol::replica_status status_of(const replica_cluster::node& machine) const;
  void serve(node_protocol::link_id id, link& peer, program_set& stopped);
  void perform(const grid_node::ready& effects);

  std::string name_;
  replica_cluster& replicas_;
  sabotage defect_;
  prng random_;
  std::unique_ptr<daemon> daemon_;
  std::map<node_protocol::link_id, link> links_;
  std::optional<node_protocol::known_grid> stored_;
  program_set programs_;
};

}  // namespace muster::sim::accidents
