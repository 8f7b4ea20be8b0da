#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>
#include "muster/base/bytes.hpp"
#include "muster/base/service_instance.hpp"

/// The types for service instances that programs have registered. Do not reorder members or variant alternatives,
/// because their order defines the stored format. Times come from the wall clock of the master, or of the agent that
/// stores the instance, and are used only for display.
namespace muster::grid::catalog {

/// A health status. The values are ordered from best to worst.
enum class health : std::uint8_t { passing, warning, critical };
inline constexpr auto health_names = std::to_array<std::string_view>({"passing", "warning", "critical"});
[[nodiscard]] constexpr std::string_view to_string(health value) {
  return health_names.at(static_cast<std::size_t>(value));
}
[[nodiscard]] std::optional<health> parse_health(std::string_view name);

/// The kinds of health check. Three kinds are special:
/// - A `maintenance` check is always critical.
/// - An `external` check never runs or expires. Its status is the one last written to the catalog.
/// - A `script` check exists only at its agent. Other machines see it as an `external` check.
enum class check_kind : std::uint8_t { ttl, http, tcp, maintenance, grpc, external, script };
inline constexpr auto check_kind_names =
    std::to_array<std::string_view>({"ttl", "http", "tcp", "maintenance", "grpc", "external", "script"});
[[nodiscard]] constexpr std::string_view to_string(check_kind value) {
  return check_kind_names.at(static_cast<std::size_t>(value));
}

/// Where a check was registered from. The origin determines which addresses the master may contact for the check.
struct check_origin {
  /// The address of the caller that registered the check, or empty if a proxy hides it. It is `replica NAME` for a
  /// check that the named replica runs. An agent stores a marker here instead: `caller` or `file`.
  std::string address{};
  /// The host name of the replica that received the check, if the caller ran on that machine. An agent stores
  /// `localhost` for a caller on its own machine.
  std::string machine{};

  friend bool operator==(const check_origin&, const check_origin&) = default;
};

/// The part of a check that only an agent can have. It stays on that agent's disk: no message and no export carries it.
struct agent_only_fields {
  std::vector<std::string> command{};  ///< the program and arguments of a script check
  std::string tls_server_name{};
  bool has_tls_over_tcp{false};

  friend bool operator==(const agent_only_fields&, const agent_only_fields&) = default;
};

struct check_definition {
  std::string id{};  ///< unique among the checks of the database, or of the agent that stores the check
  std::string name{};
  std::string notes{};
  check_kind kind{check_kind::ttl};
  std::int64_t interval_ms{0};  ///< the time between two runs, or the TTL of a TTL check
  /// The instance is removed after this check has been critical for at least this long. 0 means never.
  std::int64_t remove_after_ms{0};

  // The remaining members apply only to checks that Muster runs, such as HTTP, TCP and gRPC checks.
  std::string target{};        ///< a URL, `HOST:PORT`, or `grpc:HOST:PORT/SERVICE`
  std::int64_t timeout_ms{0};  ///< 0 selects the default timeout
  std::uint16_t successes_before_passing{0};
  std::uint16_t failures_before_warning{0};
  std::uint16_t failures_before_critical{0};
  check_origin origin{};
  std::string method{};
  std::vector<std::string> headers{};  ///< `Name: value`; they may hold secrets
  std::string body{};
  bool verifies_tls{true};
  bool follows_redirects{true};
  agent_only_fields at_agent{};

  friend bool operator==(const check_definition&, const check_definition&) = default;
};

struct check_result {
  health status{health::critical};
  std::string output{};   ///< may lag behind the check's last run; see `set_check_output`
  bool is_initial{true};  ///< true until the check first runs, is renewed or expires

  friend bool operator==(const check_result&, const check_result&) = default;
};

struct service_check {
  check_definition definition{};
  check_result last{};

  friend bool operator==(const service_check&, const service_check&) = default;
};

/// The check with the worst status. Null if there is none.
[[nodiscard]] const service_check* worst_of(const std::vector<service_check>& checks) noexcept;

struct tagged_address {
  std::string address{};
  std::uint16_t port{0};

  friend bool operator==(const tagged_address&, const tagged_address&) = default;
};

struct registration {
  /// The registered instance. Its id is unique in the database, or on its host. If its address is empty, the address in
  /// `caller` is used instead.
  service_instance instance{};
  std::string caller{};
  std::uint16_t passing_weight{1};
  std::uint16_t warning_weight{1};
  bool allows_tag_override{false};  ///< has no effect; stored only because Consul's clients read it back
  std::vector<service_check> checks{};
  std::int64_t since_ms{0};  ///< when the health last changed
  std::map<std::string, tagged_address> tagged_addresses{};

  [[nodiscard]] const std::string& address() const noexcept {
    return instance.address.empty() ? caller : instance.address;
  }
  [[nodiscard]] const service_check* find_check(std::string_view id) const noexcept;
  /// The check with the worst status, or null if the instance has no checks.
  [[nodiscard]] const service_check* worst_check() const noexcept { return worst_of(checks); }
  [[nodiscard]] health status() const noexcept { return checks.empty() ? health::passing : worst_check()->last.status; }

  friend bool operator==(const registration&, const registration&) = default;
};

/// What a host runs: an `external` host has no agent and was registered directly in the catalog, an `agent` runs an
/// agent, and a `server` runs an agent and a replica.
enum class host_role : std::uint8_t { external, agent, server };
inline constexpr auto host_role_names = std::to_array<std::string_view>({"external", "agent", "server"});
[[nodiscard]] constexpr std::string_view to_string(host_role value) {
  return host_role_names.at(static_cast<std::size_t>(value));
}

/// A machine that owns instances. Consul calls it a node.
struct host {
  std::string name{};
  std::string address{};
  std::string id{};
  std::map<std::string, std::string> meta{};
  std::map<std::string, std::string> tagged_addresses{};
  std::vector<service_check> checks{};  ///< these checks affect every instance on the host
  host_role role{host_role::external};

  friend bool operator==(const host&, const host&) = default;
};

/// A host with all its instances, as it is stored and exported.
struct host_listing {
  catalog::host host{};
  std::vector<registration> instances{};
};

// --- Edits ---

/// Adds or updates an instance. Checks whose ids already exist keep their results.
struct register_instance {
  registration wanted{};
  bool replaces_checks{false};  ///< if false, existing checks that `wanted` omits are kept
};
struct deregister_instance {
  std::string id{};
  std::string reason{};
};
struct put_check {
  std::string instance{};  ///< the id of the instance to check; empty for a check of the host
  service_check check{};
};
struct remove_check {
  std::string id{};
};
struct report_check {
  std::string id{};
  health status{health::passing};
  std::string output{};
};
struct set_maintenance {
  std::string instance{};               ///< the instance's id, or empty for the whole host
  std::optional<std::string> reason{};  ///< a value begins maintenance, and nullopt ends it
};

/// The result of checking a dynamic adapter. A `dead` adapter is excluded from lookups of its replica group, and a
/// `gone` adapter is removed.
enum class adapter_verdict : std::uint8_t { alive, dead, gone };
/// Records the result of the master's health check of a dynamic adapter. The edit is rejected if the adapter has
/// registered a different proxy since the check.
struct judge_adapter {
  std::string id{};
  bytes proxy{};
  adapter_verdict verdict{};
  std::string reason{};
};

/// Adds or updates an external host, and at most one of its instances. Existing checks that the edit omits are kept.
struct register_external {
  catalog::host host{};
  bool keeps_host{false};  ///< if true, `host` does not overwrite an existing host
  std::optional<registration> instance{};
  std::vector<put_check> checks{};
};
/// Removes `instance` from an external host if it is set, or else `check` if that is set, or else the whole host.
struct deregister_external {
  std::string host{};
  std::string instance{};
  std::string check{};
};

/// Replaces a check's output, which a `report_check` does only together with its status. Replicas of 0.9.0 cannot
/// read this edit.
struct set_check_output {
  std::string id{};
  std::string output{};
};

using service_edit =
    std::variant<register_instance, deregister_instance, put_check, remove_check, report_check, set_maintenance,
                 judge_adapter, register_external, deregister_external, set_check_output>;

/// Whether the edit only records what a check has found.
[[nodiscard]] inline bool is_health_report(const service_edit& edit) noexcept {
  return std::holds_alternative<report_check>(edit) || std::holds_alternative<judge_adapter>(edit) ||
         std::holds_alternative<set_check_output>(edit);
}

[[nodiscard]] inline bool is_external(const service_edit& edit) noexcept {
  return std::holds_alternative<register_external>(edit) || std::holds_alternative<deregister_external>(edit);
}

struct change_services {
  std::int64_t time_ms{0};
  service_edit edit{};
};

/// A readable summary of an edit, for command output and the event log.
struct edit_summary {
  std::string_view action;  ///< points to a string literal, such as "register_instance"
  std::string subject;
  std::string detail{};
};
[[nodiscard]] edit_summary summary_of(const service_edit& edit);

/// `HOST:PORT`, with brackets around an IPv6 address.
[[nodiscard]] std::string authority_of(std::string_view host, std::uint16_t port);

}  // namespace muster::grid::catalog
