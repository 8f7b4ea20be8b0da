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

/// Instances of services that programs have registered. The order of all members and alternatives here is the stored
/// format. Times are those of the master's wall clock, and only shown to people.
namespace muster::catalog {

/// From best to worst.
enum class health : std::uint8_t { passing, warning, critical };
inline constexpr auto health_names = std::to_array<std::string_view>({"passing", "warning", "critical"});
[[nodiscard]] constexpr std::string_view to_string(health value) {
  return health_names.at(static_cast<std::size_t>(value));
}
[[nodiscard]] std::optional<health> parse_health(std::string_view name);

/// A check of the kind `maintenance` is always critical. Muster neither runs nor times an `external` one: its status is
/// what was last written to the catalog. A `script` exists only at its agent; see `without_request`.
enum class check_kind : std::uint8_t { ttl, http, tcp, maintenance, grpc, external, script };
inline constexpr auto check_kind_names =
    std::to_array<std::string_view>({"ttl", "http", "tcp", "maintenance", "grpc", "external", "script"});
[[nodiscard]] constexpr std::string_view to_string(check_kind value) {
  return check_kind_names.at(static_cast<std::size_t>(value));
}

/// Where a check was registered from. The origin determines which addresses the master may contact for the check.
struct check_origin {
  std::string address{};  ///< empty if a proxy hides it; `replica NAME` for a check that this replica runs
  /// The host name of the replica or agent that received the check, if the caller ran on that machine.
  std::string machine{};

  friend bool operator==(const check_origin&, const check_origin&) = default;
};

/// The part of a check that only an agent can have. It stays on that agent's disk: no message and no export carries it.
struct agent_only_fields {
  std::vector<std::string> command{};  ///< of a script
  std::string tls_server_name{};
  bool has_tls_over_tcp{false};

  friend bool operator==(const agent_only_fields&, const agent_only_fields&) = default;
};

struct check_definition {
  std::string id{};  ///< unique in the database, or at its agent
  std::string name{};
  std::string notes{};
  check_kind kind{check_kind::ttl};
  std::int64_t interval_ms{0};      ///< for a TTL check, the TTL
  std::int64_t remove_after_ms{0};  ///< 0: a critical instance stays

  // For the checks that the master runs.
  std::string target{};        ///< a URL, `HOST:PORT`, or `grpc:HOST:PORT/SERVICE`
  std::int64_t timeout_ms{0};  ///< 0: the default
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
  std::string output{};   ///< the output at the time when the status last changed
  bool is_initial{true};  ///< the check has neither run, nor been renewed, nor expired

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
  service_instance instance{};  ///< its id is unique in the database, or on its host; an empty address means `caller`
  std::string caller{};
  std::uint16_t passing_weight{1};
  std::uint16_t warning_weight{1};
  bool allows_tag_override{false};  ///< Consul's clients read it back; it has no effect
  std::vector<service_check> checks{};
  std::int64_t since_ms{0};  ///< when the health last changed
  std::map<std::string, tagged_address> tagged_addresses{};

  [[nodiscard]] const std::string& address() const noexcept {
    return instance.address.empty() ? caller : instance.address;
  }
  [[nodiscard]] const service_check* find_check(std::string_view id) const noexcept;
  /// Null if there is no check.
  [[nodiscard]] const service_check* worst_check() const noexcept { return worst_of(checks); }
  [[nodiscard]] health status() const noexcept { return checks.empty() ? health::passing : worst_check()->last.status; }

  friend bool operator==(const registration&, const registration&) = default;
};

/// An `external` host was written to the catalog. The others run an agent, and a `server` also runs a replica.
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
  bool replaces_checks{false};  ///< otherwise the instance's other checks stay
};
struct deregister_instance {
  std::string id{};
  std::string reason{};
};
struct put_check {
  std::string instance{};  ///< empty for a check of the host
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
  std::string instance{};               ///< empty for the host
  std::optional<std::string> reason{};  ///< without one, the maintenance ends
};

/// A `dead` adapter is withdrawn from its group's answers, and one that is `gone` is removed.
enum class adapter_verdict : std::uint8_t { alive, dead, gone };
/// The master's check of a dynamic adapter. It is refused if the adapter has registered again meanwhile.
struct judge_adapter {
  std::string id{};
  bytes proxy{};
  adapter_verdict verdict{};
  std::string reason{};
};

/// Adds or updates an external host, and at most one of its instances. Existing checks that the edit omits are kept.
struct register_external {
  catalog::host host{};
  bool keeps_host{false};  ///< a host that exists stays as it is
  std::optional<registration> instance{};
  std::vector<put_check> checks{};
};
/// Removes the instance, or else the check, or else the whole host.
struct deregister_external {
  std::string host{};
  std::string instance{};
  std::string check{};
};

using service_edit = std::variant<register_instance, deregister_instance, put_check, remove_check, report_check,
                                  set_maintenance, judge_adapter, register_external, deregister_external>;

[[nodiscard]] inline bool is_external(const service_edit& edit) noexcept {
  return std::holds_alternative<register_external>(edit) || std::holds_alternative<deregister_external>(edit);
}

struct change_services {
  std::int64_t time_ms{0};
  service_edit edit{};
};

/// A readable summary of an edit, for command output and the event log.
struct edit_summary {
  std::string_view action;  ///< a literal
  std::string subject;
  std::string detail{};
};
[[nodiscard]] edit_summary summary_of(const service_edit& edit);

/// `HOST:PORT`, with brackets around an IPv6 address.
[[nodiscard]] std::string authority_of(std::string_view host, std::uint16_t port);

}  // namespace muster::catalog
