#pragma once

#include <cstdint>
#include <string>

#include "muster/base/instant.hpp"
#include "muster/base/named_ports.hpp"

/// What operators need to know about a node and its servers, beyond their state. The order of the members defines the
/// wire format. Times are those of the node's wall clock, and only shown to people.
namespace muster::grid::node::protocol {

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
inline constexpr duration disk_timeout = std::chrono::seconds{10};

/// A `failing` disk hangs or rejects writes. A `filling` one is running out of space.
enum class disk_fault : std::uint8_t { none, filling, failing };

struct disk_warning {
  disk_fault fault{disk_fault::none};
  std::string cause{};

  friend bool operator==(const disk_warning&, const disk_warning&) = default;
};

/// A `lapsed` chain has a certificate that has expired, or is not valid yet. An `unusable` one has any other fault.
enum class certificate_fault : std::uint8_t { none, expiring, lapsed, unusable };

struct certificate_warning {
  certificate_fault fault{certificate_fault::none};
  std::string cause{};

  friend bool operator==(const certificate_warning&, const certificate_warning&) = default;
};

/// The version and the health warnings of a node or a replica. Each warning travels as one sentence (peer_texts.hpp).
struct daemon_condition {
  std::string version{};
  disk_warning disk{};
  certificate_warning certificate{};

  [[nodiscard]] bool has_failing_disk() const noexcept { return disk.fault == disk_fault::failing; }
  [[nodiscard]] bool has_invalid_certificate() const noexcept { return certificate.fault >= certificate_fault::lapsed; }

  friend bool operator==(const daemon_condition&, const daemon_condition&) = default;
};

struct node_condition {
  daemon_condition daemon{};
  bool is_drained{false};
  /// Why this process last rejected a reload. It is encoded as the last field of the report, and omitted if empty.
  std::string reload_refusal{};

  friend bool operator==(const node_condition&, const node_condition&) = default;
};

/// The port that the node has chosen for the server's last process; 0 if there is none.
struct chosen_port {
  std::uint16_t number{0};
  named_ports named{};  ///< additional named ports

  friend bool operator==(const chosen_port&, const chosen_port&) = default;
};

/// A one-sentence warning that the server may not work although it passed its health check. Empty if there is none.
struct check_warning {
  std::string text{};

  friend bool operator==(const check_warning&, const check_warning&) = default;
};

/// Counts the exits of a server's processes that no command or plan has requested.
struct unexpected_exits {
  std::uint32_t count{0};  ///< the number of exits that this node process knows of
  std::int64_t last_time_ms{0};
  std::string last_cause{};  ///< the cause of the last exit, such as "exit code 3" or "signal SIGKILL"

  void add(std::int64_t time_ms, const std::string& cause) { *this = {count + 1, time_ms, cause}; }

  friend bool operator==(const unexpected_exits&, const unexpected_exits&) = default;
};

/// The total memory and CPU time of all processes of a server's current run.
struct server_usage {
  std::int32_t pid{0};            ///< the server's process when this was measured
  std::uint64_t memory_bytes{0};  ///< resident set size
  std::uint64_t processor_ms{0};

  friend bool operator==(const server_usage&, const server_usage&) = default;
};

}  // namespace muster::grid::node::protocol
