#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"

namespace muster::grid::trust {

struct deployed_program {
  std::string application{};
  std::string server{};

  friend auto operator<=>(const deployed_program&, const deployed_program&) = default;
};

/// A replica's record of one machine. The order of the members is the stored format.
struct machine_record {
  static constexpr std::size_t former_programs_max = 256;

  std::string node_host{};  ///< the host from which its node last connected; empty if unknown or forgotten
  /// The host from which its replica last connected, or the one that it published when it was forgotten. May be empty.
  std::string replica_host{};
  bool runs_programs{false};
  /// The machine has presented a certificate with the server role, which allows it to copy the database.
  bool was_server{false};
  std::int64_t newest_certificate_ms{0};
  std::int64_t changed_ms{0};
  std::vector<deployed_program> former_programs{};  ///< programs that used to be deployed on the machine, oldest first

  friend bool operator==(const machine_record&, const machine_record&) = default;
};

/// A replica's records of the machines that have connected to it, by name. Sans-IO, and owned by one strand.
class machine_table {
 public:
  /// At this limit, adding a machine evicts the least recently changed one.
  static constexpr std::size_t machines_max = 20'000;

  /// Restores the records from `stored`, an earlier result of `encode`. Any other content gives no records.
  explicit machine_table(byte_view stored);

  /// Returns the machine's record, or a default record if the machine is unknown.
  [[nodiscard]] const machine_record& get(const std::string& name) const;
  [[nodiscard]] bool has(const std::string& name) const { return machines_.contains(name); }
  [[nodiscard]] const std::map<std::string, machine_record>& all() const noexcept { return machines_; }
  /// Sets the machine's record. Returns false if the record is unchanged.
  bool put(const std::string& name, machine_record record, std::int64_t now_ms);
  [[nodiscard]] bytes encode() const;

 private:
  std::map<std::string, machine_record> machines_;
};

/// The names of the machines that once ran a replica and are not among the `current` replicas, by host.
[[nodiscard]] std::multimap<std::string, std::string> former_replicas(const machine_table& table,
                                                                      const std::vector<std::string>& current);

/// Notes that a program is no longer deployed on the machine.
void add_former_program(machine_record& machine, deployed_program program);

}  // namespace muster::grid::trust
