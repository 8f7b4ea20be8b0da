#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/services/problems/findings.hpp"
#include "muster/grid/trust/machine_table.hpp"
#include "muster/grid/trust/revocations.hpp"

namespace muster::grid::registry {

/// A replica or a node that is not known to have stored a revocation.
struct pending_daemon {
  enum class reason : std::uint8_t { unconfirmed, absent };

  std::string_view kind;  ///< "replica" or "node"
  std::string name;
  reason cause{};
};

/// Returns the replicas and nodes that have not confirmed storing the revocation `entry`. Those on the revoked machine
/// itself are left out.
[[nodiscard]] std::vector<pending_daemon> find_pending(const trust::revocations::value_type& entry,
                                                       const published_state& state,
                                                       const std::vector<services::problems::replica_view>& replicas,
                                                       const services::agents::lost_agents& lost,
                                                       const trust::machine_table& machines);

/// Returns the programs whose descriptors the machine has received, as far as this replica knows, in sorted order. A
/// machine that ran a replica has received all descriptors.
[[nodiscard]] std::vector<trust::deployed_program> programs_known_to(const std::string& name,
                                                                     const trust::machine_record& machine,
                                                                     const catalog::state& stored);

/// The result of a revocation, for the operator.
struct revocation_report {
  std::int64_t until_ms{0};
  bool is_known{false};  ///< a machine of this name has connected, or has programs deployed on it
  bool was_server{false};
  std::vector<trust::deployed_program> programs{};
  std::vector<pending_daemon> pending{};
  bool spares_last_certificate{false};  ///< the machine has presented a certificate that was issued after `until_ms`
};

}  // namespace muster::grid::registry
