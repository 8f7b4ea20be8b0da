#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/locator/well_known.hpp"
#include "muster/grid/node/protocol/condition.hpp"
#include "muster/grid/services/agents/known_agents.hpp"
#include "muster/grid/services/problems/problem.hpp"
#include "muster/grid/trust/revocations.hpp"

namespace muster::grid::registry {

/// A rollout that a master is running. The encoding does not say which id belongs to which row key. So in another
/// replica's report, an entry has either `row_key` and `user`, or `id` and `wait`.
struct driven_rollout {
  std::string id{};
  std::uint64_t row_key{0};  ///< the database row of the application that is being updated; 0 for a rolling restart
  std::string user{};        ///< who has begun or resumed the rollout
  std::string wait{};        ///< what the rollout is waiting for, or empty

  friend bool operator==(const driven_rollout&, const driven_rollout&) = default;
};

/// The part of a replica's report that grows. Its members are encoded in order, and a reader leaves the defaults of
/// those that an older release has not sent or stored. So **add a field as the last member**, and never extend a nested
/// struct.
struct report_tail {
  bool refuses_changes{false};  ///< this master cannot acknowledge changes now

  /// Maps each slave that a master remembers or rejects to the reason for the rejection, or to an empty string.
  std::map<std::string, std::string> slaves{};
  services::agents::known_agents_summary known_agents{};
  /// Maps each replica whose data or role conflicts with this replica's to a message for the operator.
  std::map<std::string, std::string> conflicts{};

  trust::revocations revoked{};  ///< the revoked certificates
  /// The first file of diverged changes that an operator has yet to apply or discard.
  std::string undecided_tail{};

  /// The slaves whose storage is full. Such a slave lists itself, and its master passes the names on.
  std::vector<std::string> full_slaves{};
  std::vector<driven_rollout> rollouts{};  ///< only their waits are encoded here, and the rest in the report's head

  std::vector<services::problems::reported_problem> problems{};  ///< the problems that this replica has found itself
  /// Maps each active replica with a port that this one cannot connect to, to the addresses that it has tried.
  std::map<std::string, std::string> unreachable{};

  /// The values of the properties that must be the same on all replicas. Release 0.9.0 reports none.
  std::map<std::string, std::string> settings{};
  std::size_t active_slaves_min{0};

  bool requires_token{false};  ///< this replica's agent requires tokens, and so must every other agent

  friend bool operator==(const report_tail&, const report_tail&) = default;
};

/// What a replica tells the others about itself. Its encoded form travels as `replication::replica_info::report`,
/// which is opaque to the replication core. The members of this struct form the head, whose encoding is frozen.
struct replica_report : report_tail {
  /// The replica's name, and proxies with its published endpoints. `published.is_master` is not encoded: the receiver
  /// sets it from the list of serving replicas (`replication::replica_set`).
  locator::active_replica published{};
  std::string host{};  ///< the machine's name, for `IceGrid::RegistryInfo`

  node::protocol::daemon_condition condition{};
  bool pauses_removal{false};  ///< this replica has paused the automatic removal of failing instances
  std::string url{};           ///< the URL of the replica's HTTP server

  /// The database rows of the applications that this replica is updating.
  [[nodiscard]] std::vector<std::uint64_t> updated_rows() const;

  friend bool operator==(const replica_report&, const replica_report&) = default;
};

[[nodiscard]] bytes encode(const replica_report& report);
/// Decodes the report of any release, and ignores the fields of later ones. Fails with `corrupt` if the input ends
/// before the replica's endpoints do.
[[nodiscard]] result<replica_report> decode_replica_report(byte_view input);
/// The client endpoints in an encoded report. Null if there are none, or if the report cannot be read.
[[nodiscard]] catalog::encoded_proxy client_endpoints_in(byte_view report);

}  // namespace muster::grid::registry
