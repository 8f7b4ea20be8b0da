#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "bench/registries.hpp"

namespace muster::bench {

[[nodiscard]] std::string node_name(std::uint64_t number);
[[nodiscard]] std::string server_name(std::uint64_t number);

/// The size of an application of trivial on-demand servers. Adapter n belongs to server n modulo `servers`, and server
/// n runs on node n modulo `nodes`.
struct application_shape {
  std::uint64_t nodes = 1;
  std::uint64_t servers = 1;
  std::uint64_t adapters = 1;
  /// If set, the adapters form replica groups with one member per server: adapter n is in group n / `servers`.
  std::shared_ptr<IceGrid::LoadBalancingPolicy> policy{};
};

[[nodiscard]] IceGrid::ApplicationDescriptor make_application(const program_paths& programs,
                                                              const application_shape& shape);

/// A node of the master's product. Its `options` override the usual ones.
[[nodiscard]] std::unique_ptr<process> start_node(const program_paths& programs, const registry& master,
                                                  const std::string& name, work_directory& parent,
                                                  const std::vector<std::string>& options = {});
/// Returns once the replica of `admin` can ping the node.
void wait_for_node(IceGrid::AdminPrx& admin, const std::string& name, process& node);

/// A master and nodes, either all Muster or all IceGrid. When a node ends, its servers exit.
struct node_grid {
  std::unique_ptr<registry> master;
  std::vector<std::unique_ptr<process>> nodes;
};

/// Starts a master and `count` nodes. Returns once the master can ping every node.
[[nodiscard]] node_grid start_nodes(const program_paths& programs, product contender, work_directory& folder,
                                    std::uint64_t count);

/// Like `start_nodes`, but also deploys an application and starts all of its servers.
[[nodiscard]] node_grid start_servers(const program_paths& programs, product contender, work_directory& folder,
                                      const application_shape& shape);

}  // namespace muster::bench
