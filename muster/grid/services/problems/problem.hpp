#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "muster/grid/catalog/state.hpp"

namespace muster::grid::services::problems {

/// The kinds of problems, ordered so that causes come before their consequences. docs/guide/troubleshooting.md explains
/// each kind.
enum class kind : std::uint8_t {
  no_master,
  replica_in_trouble,
  replica_refused,
  data_differs,
  changes_set_aside,
  slave_missing,
  slave_behind,
  replica_unreachable,
  settings_differ,
  failover_impossible,
  changes_refused,
  application_invalid,
  rollout_interrupted,
  node_refused,
  node_down,
  node_never_connected,
  agent_missing,
  address_lost,
  other_grid,
  name_conflict,
  servers_kept,
  disk_failing,
  disk_filling,
  certificate_unusable,
  certificate_expiring,
  revocation_missing,
  reload_refused,
  installation_failed,
  server_start_failed,
  server_crashing,
  server_check_failed,
  group_unavailable,
  removal_paused,
  service_unavailable,
  icegrid_move,
};

inline constexpr auto kind_names = std::to_array<std::string_view>({"no_master",
                                                                    "replica_in_trouble",
                                                                    "replica_refused",
                                                                    "data_differs",
                                                                    "changes_set_aside",
                                                                    "slave_missing",
                                                                    "slave_behind",
                                                                    "replica_unreachable",
                                                                    "settings_differ",
                                                                    "failover_impossible",
                                                                    "changes_refused",
                                                                    "application_invalid",
                                                                    "rollout_interrupted",
                                                                    "node_refused",
                                                                    "node_down",
                                                                    "node_never_connected",
                                                                    "agent_missing",
                                                                    "address_lost",
                                                                    "other_grid",
                                                                    "name_conflict",
                                                                    "servers_kept",
                                                                    "disk_failing",
                                                                    "disk_filling",
                                                                    "certificate_unusable",
                                                                    "certificate_expiring",
                                                                    "revocation_missing",
                                                                    "reload_refused",
                                                                    "installation_failed",
                                                                    "server_start_failed",
                                                                    "server_crashing",
                                                                    "server_check_failed",
                                                                    "group_unavailable",
                                                                    "removal_paused",
                                                                    "service_unavailable",
                                                                    "icegrid_move"});
static_assert(kind_names.size() == static_cast<std::size_t>(kind::icegrid_move) + 1);

[[nodiscard]] constexpr std::string_view to_string(kind value) {
  return kind_names.at(static_cast<std::size_t>(value));
}

struct finding {
  problems::kind kind{};
  std::string summary;          ///< one sentence with the cause, which every reader may see
  std::string secret_detail{};  ///< continues the summary for administrators; see `failure_message`
};

/// A fault that needs an operator's attention. Each subject, such as a node or a server, has at most one problem of
/// each kind.
struct problem final : catalog::counted<problem> {
  problem(std::string in_key, finding found, std::string_view in_subject_type, std::string_view in_subject,
          std::int64_t in_since_ms)
      : key{std::move(in_key)},
        kind{found.kind},
        subject_type{in_subject_type},
        subject{in_subject},
        summary{std::move(found.summary)},
        secret_detail{std::move(found.secret_detail)},
        since_ms{in_since_ms} {}
  [[nodiscard]] static char letter_of(problems::kind which) { return static_cast<char>('A' + static_cast<int>(which)); }
  [[nodiscard]] static std::string key_of(problems::kind which, std::string_view type, std::string_view name) {
    return letter_of(which) + std::string{type} + '/' + std::string{name};
  }
  [[nodiscard]] std::string_view id() const noexcept { return key; }
  [[nodiscard]] std::string message_with_secrets() const { return summary + secret_detail; }

  std::string key;  ///< sorts by kind, then by subject
  problems::kind kind;
  std::string_view subject_type;  ///< a literal: replica, application, node, server, group, service or grid
  std::string subject;
  std::string summary;
  std::string secret_detail;
  std::int64_t since_ms;  ///< when this replica first saw the problem, by the wall clock
};

using problem_map = catalog::persistent_map<catalog::by_id<problem>>;

/// A problem in a replica's report. The order of the members is the wire format. The kind travels by name, so that a
/// replica can show the problems of a later release.
struct reported_problem {
  std::string kind{};
  std::string subject_type{};
  std::string subject{};
  std::string message{};
  std::int64_t since_ms{0};

  friend bool operator==(const reported_problem&, const reported_problem&) = default;
};

}  // namespace muster::grid::services::problems
