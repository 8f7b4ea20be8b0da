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
struct replica_report {
  /// The replica's name, and proxies with its published endpoints. `published.is_master` is not encoded: the receiver
  /// sets it from the list of serving replicas (`replication::replica_set`).
  locator::active_replica published;
  std::string host;                             ///< the machine's name, for `IceGrid::RegistryInfo`
  node_protocol::daemon_condition condition{};  ///< the version and warnings; release 0.1.0 does not send them
  /// The database row keys of the applications whose rollouts this replica runs. Not sent by release 0.1.0.
  std::vector<std::uint64_t> driven_rollouts{};
  /// Whether this replica has paused the automatic removal of failing instances. Not sent by release 0.1.0.
  bool pauses_removal{false};
  std::string url{};  ///< the URL of the replica's HTTP server; not sent by release 0.1.0
  /// The user who has begun or resumed each of `driven_rollouts`, in the same order. Release 0.2.0 sends none.
  std::vector<std::string> rollout_users{};
  bool refuses_changes{false};  ///< this master cannot acknowledge changes now; release 0.2.0 does not send it
  // Maps each slave that a master remembers or rejects to the reason for the rejection, or to an empty string. Releases
  // before 0.4.0 do not send `slaves`, `roster` and `disputes`.
  std::map<std::string, std::string> slaves{};
  agents::roster_summary roster{};
  /// The replicas whose data or role conflicts with this replica's. Maps a replica's name to a message for the
  /// operator.
  std::map<std::string, std::string> disputes{};
  trust::revocations revoked{};  ///< the revoked certificates; releases before 0.5.0 do not send them
  /// The first file of diverged changes (changes that this replica dropped because its master lacked them) that an
  /// operator has yet to apply or discard (`diverged_tail_files::find_undecided`). Releases before 0.6.0 do not send
  /// it.
  std::string undecided_tail{};
  /// The slaves whose storage is full. Such a slave lists itself, and its master passes the names on to the other
  /// replicas. Releases up to 0.7.0 do not send this field.
  std::vector<std::string> full_slaves{};
  /// The ids of all rollouts that the replica drives. They are not encoded, so a replica knows only its own.
  std::vector<std::string> rollout_ids{};
  /// What each waiting rollout is waiting for, as a text for the operator, by rollout id. Releases before 0.8.0 send
  /// none.
  std::map<std::string, std::string> rollout_waits{};
};

/// Encodes the endpoints. The first byte is the version of the format. A later version may add fields at the end; older
/// readers ignore them.
[[nodiscard]] bytes encode(const replica_report& endpoints);
/// Decodes the output of `encode`. Fails with `corrupt` if the input is not valid in any version of the format.
[[nodiscard]] result<replica_report> decode_replica_report(byte_view input);
/// The client endpoints in an encoded report. Null if there are none, or if the report cannot be read.
[[nodiscard]] catalog::encoded_proxy client_endpoints_in(byte_view report);

}  // namespace muster::registry
