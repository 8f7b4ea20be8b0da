#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/deployment/grid_state.hpp"
#include "muster/grid/services/problems/problem.hpp"
#include "muster/grid/services/view.hpp"

/// Functions that find the problems of one subject, such as a node or a server.
namespace muster::grid::services::problems {

using findings = std::vector<finding>;

enum class replica_presence : std::uint8_t { active, behind, missing };

/// Whether a replica has a master, or is one. A former master has `stepped_down` when it found newer data elsewhere.
enum class master_contact : std::uint8_t { present, lost, refused, stepped_down };

struct replica_view {
  std::string name;
  replica_presence presence{replica_presence::active};
  node::protocol::daemon_condition condition{};
  std::vector<std::uint64_t> driven_rollouts{};  ///< the row keys of the applications whose rollouts this replica runs
  bool pauses_removal{false};
  bool is_active{false};  ///< it is in the list of active replicas, so the next fields are from its current report
  bool is_master{false};
  bool refuses_changes{false};
  std::size_t active_slaves_min{0};
  std::map<std::string, std::string> settings{};     ///< those that must be the same on all replicas; empty if unknown
  std::map<std::string, std::string> unreachable{};  ///< the addresses at which it cannot call other replicas
  // The next two fields are set only for the local replica.
  master_contact master{master_contact::present};
  std::string status_message{};
  std::string refusal{};               ///< why the master refuses a replica of this name
  std::string conflict{};              ///< describes a conflict with this replica's data or role, if any
  std::string undecided_tail{};        ///< a file of diverged changes that an operator has yet to apply or discard
  std::string last_master{};           ///< the last known master, used if `lacks_master`; may be empty
  bool may_ignore_copy{false};         ///< the master runs on a copied database, and no slave follows it
  bool may_have_been_replaced{false};  ///< this master has restarted, and no slave has followed it since
  std::string lost_address{};          ///< an address that the machine no longer has; set only for the local replica
  bool is_full{false};                 ///< this slave's disk or database is full

  [[nodiscard]] bool lacks_master() const noexcept { return master != master_contact::present; }
};

/// Whether the machine of the replica that reports the problems still has its IP address. If not, the replica cannot
/// tell whether missing machines are really gone.
enum class own_address : std::uint8_t { present, lost };
inline constexpr std::string_view lost_address_cause =
    "probably because the replica that reports this has lost its own IP address";

/// The faults of the replica itself. `judge_promises` finds what they mean for the grid.
[[nodiscard]] findings examine_replica(const replica_view& replica);
[[nodiscard]] findings examine_application(const catalog::application& application,
                                           const std::vector<replica_view>& replicas);
/// Returns a node's problems. `is_needed` means that servers are deployed on the node, and `is_lost` that it is an
/// agent that has vanished without a graceful shutdown. A disconnected node is a problem only in these two cases.
[[nodiscard]] findings examine_node(std::string_view name, bool is_needed, bool is_lost,
                                    const deployment::grid_state& grid, own_address observer = own_address::present);
[[nodiscard]] std::optional<finding> examine_address(const catalog::host& host);
[[nodiscard]] findings examine_server(const deployment::reported_server& server);
[[nodiscard]] findings examine_service(const services::service& service, const catalog::state& stored = {},
                                       const deployment::grid_state& grid = {});
/// `listed` is the group as a service, or null.
[[nodiscard]] findings examine_group(const catalog::replica_group& group, const catalog::state& stored,
                                     const deployment::grid_state& grid, const services::service* listed = nullptr);

/// Why the adapter cannot serve its group's clients, such as "is disabled". Empty if it serves, or would start on
/// demand.
[[nodiscard]] std::string_view blocker_of(const catalog::descriptor::adapter_entry& adapter,
                                          const catalog::state& stored, const deployment::grid_state& grid);

}  // namespace muster::grid::services::problems
