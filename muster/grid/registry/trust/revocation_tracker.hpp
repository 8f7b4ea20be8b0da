#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/executor.hpp"
#include "muster/grid/registry/nodes/node_registry.hpp"
#include "muster/grid/registry/services/agent_tracker.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/registry/trust/machine_tracker.hpp"
#include "muster/grid/registry/trust/revocation_report.hpp"

namespace muster::grid::registry {

/// The state files and callbacks that a `revocation_tracker` needs from its process.
struct trust_ports {
  state_store machines{};
  state_store revocations{};
  trust::revocations of_own_node{};  ///< the revocations that the node in this process has stored
  /// Closes and refuses the connections that use revoked certificates. It is set only if the grid's certificates have
  /// roles.
  std::function<void(const trust::revocations&)> enforce{};
  /// Whether the other replicas reject this replica's own certificate as revoked. Any thread may call it.
  std::function<bool()> is_refused{[] { return false; }};
};

/// Manages a replica's certificate revocations. It accepts them from an operator and from machines whose certificates
/// have the server role and are not revoked. It enforces them and tries to store them, and then passes them to the
/// other replicas and its nodes, even if the write has failed. Use it only on the replica's strand, except that any
/// thread may call `revoke`, `handle_replica` and `is_refused`.
class revocation_tracker {
 public:
  struct ports {
    executor& strand;
    event_log& log;
    audit_trail& audit;
    state_source current;
    std::function<std::vector<services::problems::replica_view>()> known_replicas;
    node_registry& nodes;
    const agent_tracker& known_agents;
    std::function<std::int64_t()> wall_clock_ms;
  };
  using revocation_done = std::function<void(const result<revocation_report>&)>;

  revocation_tracker(const trust_ports& outside, ports dependencies);

  /// Revokes the certificates that were issued for `name` up to `until_ms`, or up to now by default. Answers once all
  /// connected replicas and nodes have stored the revocation, or after a few seconds. Fails with `conflict` if `name`
  /// is the master, unless `until_ms` spares the master's newest certificate.
  void revoke(const requester& caller, const std::string& name, std::optional<std::int64_t> until_ms,
              revocation_done done);
  /// Records another replica's machine, and merges its revocations. Call it when that replica has introduced itself on
  /// a connection with a verified certificate.
  void handle_replica(const trust::peer& origin, const replication::self_description& sender);
  void handle_node(const deployment::node_update& update);

  /// Merges the other replicas' revocations, retries a failed save, and answers waiting callers. Call it in each turn,
  /// and at `next_deadline`.
  void turn(instant now);
  /// Answers the waiting callers, and saves what is not saved yet.
  void close();

  /// Whether the other replicas reject this replica's own certificate as revoked.
  [[nodiscard]] bool is_refused() const { return is_refused_(); }
  [[nodiscard]] const trust::revocations& revoked() const noexcept { return revoked_; }
  [[nodiscard]] const trust::machine_table& machines() const noexcept { return machines_.table(); }
  [[nodiscard]] instant next_deadline() const noexcept;

 private:
  struct waiting_caller {
    std::string name;
    instant deadline;
    revocation_done done;
  };

  [[nodiscard]] result<void> revoke_here(const requester& caller, const std::string& name,
                                         std::optional<std::int64_t> until_ms);
  void take(const trust::credential& sender, const trust::revocations& offered);
  void add(const trust::revocations& offered);
  void save();
  void answer_callers(instant now);

  const ports ports_;
  const std::function<result<void>(const bytes&)> save_;
  const std::function<void(const trust::revocations&)> enforce_;
  const std::function<bool()> is_refused_;
  machine_tracker machines_;
  trust::revocations revoked_;
  std::shared_ptr<const replica_list> replicas_;  ///< the replicas' reports whose revocations were last merged
  std::optional<error> save_failure_;
  instant next_save_at_{instant_never};
  std::vector<waiting_caller> callers_;
  bool is_closed_{false};
};

}  // namespace muster::grid::registry
