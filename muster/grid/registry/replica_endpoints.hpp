#pragma once

#include <map>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/locator/well_known.hpp"
#include "muster/grid/node/protocol/condition.hpp"
#include "muster/grid/services/agents/roster.hpp"
#include "muster/grid/trust/revocations.hpp"

namespace muster::registry {

/// How clients, servers and other replicas reach one replica. Its encoded form travels as
/// `replication::replica_info::endpoints`, which is opaque to the replication core.
struct replica_endpoints {
  /// The replica's name, and proxies with its published endpoints. `published.is_master` is not encoded: the receiver
  /// sets it from the list of serving replicas (`replication::replica_set`).
  locator::active_replica published;
  std::string host;                             ///< the machine's name, for `IceGrid::RegistryInfo`
  node_protocol::daemon_condition condition{};  ///< the version and warnings; release 0.1.0 does not send them
  /// The row keys of the applications whose rollouts this replica runs; sent only with `condition`.
  std::vector<std::uint64_t> driven_rollouts{};
  /// Automatic removal of instances is paused (see `services::monitor`); sent only with `condition`.
  bool pauses_removal{false};
  std::string url{};  ///< the URL of the replica's HTTP server; sent only with `condition`
  /// The user who has begun or resumed each of `driven_rollouts`, in the same order. Release 0.2.0 sends none.
  std::vector<std::string> rollout_users{};
  bool refuses_changes{false};  ///< this master cannot acknowledge changes now; release 0.2.0 does not send it
  // Releases before 0.4.0 do not send the next three fields.
  // The slaves that a master remembers or rejects, by name. The value is the reason for the rejection, or empty.
  std::map<std::string, std::string> slaves{};
  agents::roster_summary roster{};
  std::map<std::string, std::string> disputes{};  ///< see `replica::open_disputes`
  trust::revocations revoked{};                   ///< the revoked certificates; releases before 0.5.0 do not send them
  /// The first file of diverged changes that an operator has yet to apply or discard
  /// (`diverged_tail_files::find_undecided`). Releases before 0.6.0 do not send it.
  std::string undecided_tail{};
  /// The slaves whose storage is full. Such a slave lists itself, and its master passes the names on to the other
  /// replicas. Releases up to 0.7.0 do not send this field.
  std::vector<std::string> full_slaves{};
  /// The ids of all rollouts that the replica drives. They are not encoded, so a replica knows only its own.
  std::vector<std::string> rollout_ids{};
  /// The `machine::wait_reason` of each waiting rollout, by its id. Releases before 0.8.0 send none.
  std::map<std::string, std::string> rollout_waits{};
};

/// Encodes the endpoints. The first byte is the version of the format. A later version may add fields at the end; older
/// readers ignore them.
[[nodiscard]] bytes encode(const replica_endpoints& endpoints);
/// Fails with `corrupt` for bytes that no version of `encode` writes.
[[nodiscard]] result<replica_endpoints> decode_replica_endpoints(byte_view input);

}  // namespace muster::registry
