#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "muster/base/instant.hpp"
#include "muster/base/named_ports.hpp"

/// What operators need to know about a node and its servers, beyond their state. The order of the members defines the
/// wire format. Times are those of the node's wall clock, and only shown to people.
namespace muster::node_protocol {

enum class server_fault : std::uint8_t { none, fails_to_start, keeps_crashing };

/// A process has exited unexpectedly, or could not start.
struct server_failure {
  std::int64_t time_ms{0};  ///< 0 if the server has never failed
  std::string cause{};
  std::string output{};  ///< the last lines of the server's combined output or stderr, if that is a file

  friend bool operator==(const server_failure&, const server_failure&) = default;
};

struct server_condition {
  std::int64_t started_at_ms{0};  ///< when the last process started
  std::uint32_t starts{0};        ///< the number of starts that this node process knows of
  server_fault fault{server_fault::none};
  server_failure last_failure{};
  std::string install_failure{};
  std::string check_failure{};  ///< empty while the server passes its health check, or has none
  bool is_withdrawn{false};     ///< only a last resort for its replica groups; see `withdraw_server`
  bool awaits_check{false};     ///< this process has yet to pass its `Muster.Check`, or an implied port check

  friend bool operator==(const server_condition&, const server_condition&) = default;
};

/// How long a job may wait for a disk before the disk counts as hanging.
inline constexpr duration disk_patience = std::chrono::seconds{10};
/// The prefix of a disk warning if the disk hangs or rejects writes, as opposed to running low on space. Receivers
/// match this text, so it is part of the wire format and must not be reworded.
inline constexpr std::string_view disk_failure_lead = "a disk fails: ";
/// The prefix of a warning that a certificate is unusable for a reason other than its dates. Receivers match this text,
/// so it is part of the wire format and must not be reworded.
inline constexpr std::string_view unusable_certificate_lead = "the certificate is unusable: ";
/// The prefix of a warning that a certificate of the chain has expired, or is not valid yet. Receivers match this text,
/// so it is part of the wire format and must not be reworded.
inline constexpr std::string_view lapsed_certificate_lead = "new connections fail: ";

/// The version and the health warnings of a node or a replica. Each warning is one sentence, or empty.
struct daemon_condition {
  std::string version{};
  std::string disk_warning{};
  std::string certificate_warning{};

  [[nodiscard]] bool has_failing_disk() const noexcept { return disk_warning.starts_with(disk_failure_lead); }
  [[nodiscard]] bool has_invalid_certificate() const noexcept {
    return certificate_warning.starts_with(unusable_certificate_lead) ||
           certificate_warning.starts_with(lapsed_certificate_lead);
  }

  friend bool operator==(const daemon_condition&, const daemon_condition&) = default;
};

struct node_condition {
  daemon_condition daemon{};
  bool is_drained{false};
  /// Why this process last rejected a reload. Requires `version_with_reload_refusal`. It is encoded as the last field
  /// of the report, and omitted if empty.
  std::string reload_refusal{};

  friend bool operator==(const node_condition&, const node_condition&) = default;
};

/// The port that the node has chosen for the server's last process; 0 if there is none.
struct chosen_port {
  std::uint16_t number{0};
  named_ports named{};  ///< additional named ports; sent only if `report::has_ends` is set

  friend bool operator==(const chosen_port&, const chosen_port&) = default;
};

/// A one-sentence warning that the server may not work although it passed its health check. Empty if there is none.
struct check_warning {
  std::string text{};

  friend bool operator==(const check_warning&, const check_warning&) = default;
};

/// Counts the exits of a server's processes that no command or plan has requested.
struct unplanned_ends {
  std::uint32_t count{0};  ///< the number of exits that this node process knows of
  std::int64_t last_time_ms{0};
  std::string last_cause{};  ///< the cause of the last exit, such as "exit code 3" or "signal SIGKILL"

  void add(std::int64_t time_ms, const std::string& cause) { *this = {count + 1, time_ms, cause}; }

  friend bool operator==(const unplanned_ends&, const unplanned_ends&) = default;
};

/// The total memory and CPU time of all processes of a server's current run.
struct server_usage {
  std::int32_t pid{0};            ///< the server's process when this was measured
  std::uint64_t memory_bytes{0};  ///< resident set size
  std::uint64_t processor_ms{0};

  friend bool operator==(const server_usage&, const server_usage&) = default;
};

}  // namespace muster::node_protocol
