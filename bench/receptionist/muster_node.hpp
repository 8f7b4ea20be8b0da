#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/receptionist/receptionist.hpp"

namespace muster::bench {

/// The message type of the registered actors.
struct work {
  static constexpr std::string_view message_name = "bench.work";
  std::uint64_t number{0};
};

/// The options of one node. The benchmark starts a node in another process by running itself with `--peer NAME`. That
/// process reads these options from its command line.
struct muster_node_options {
  std::string name;
  std::string listen;              ///< if empty, the node runs without a cluster
  std::vector<std::string> seeds;  ///< endpoints of other nodes
  bool keep_majority{false};
  bool should_spin{false};  ///< whether an idle thread of the actor pool spins for `spin_time` before it sleeps
  bool is_guest{false};
  std::string tls_directory{};  ///< from `certificate_authority::issue`; empty for a node without TLS
  /// With `keep_majority`: how long members must be unreachable before the smaller side of a partition leaves.
  static constexpr std::chrono::seconds majority_delay{2};
  static constexpr std::chrono::milliseconds spin_time{1};
};

struct traffic {
  std::uint64_t frames_sent{0};
  std::uint64_t bytes_sent{0};
  std::uint64_t gossip_bytes_sent{0};
};

/// A node with the parts that an application would set up: actor system, cluster and receptionist.
class muster_node {
 public:
  explicit muster_node(const muster_node_options& settings);
  ~muster_node();
  muster_node(const muster_node&) = delete;
  muster_node& operator=(const muster_node&) = delete;

  [[nodiscard]] actor_system& system() noexcept;
  [[nodiscard]] const std::shared_ptr<cluster::node>& node() const noexcept;
  [[nodiscard]] const receptionist::handle& services() const noexcept;
  /// Waits until the cluster has `count` reachable members.
  void await_members(std::size_t count);
  /// The frames passed to the transport so far.
  [[nodiscard]] traffic sent() const;

 private:
  struct parts;
  const std::unique_ptr<parts> parts_;
};

}  // namespace muster::bench
