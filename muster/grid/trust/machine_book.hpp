#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"

namespace muster::trust {

struct deployed_program {
  std::string application{};
  std::string server{};

  friend auto operator<=>(const deployed_program&, const deployed_program&) = default;
};

/// A replica's record of one machine. The order of the members is the stored format.
struct machine_record {
  static constexpr std::size_t former_programs_max = 256;

  std::string node_host{};     ///< the host from which its node last connected; empty if unknown or forgotten
  std::string replica_host{};  ///< the host from which its replica last connected, or empty
  bool runs_programs{false};
  bool was_server{false};  ///< it has shown a server's certificate, with which it can copy the database
  std::int64_t newest_certificate_ms{0};
  std::int64_t changed_ms{0};
  std::vector<deployed_program> former_programs{};  ///< no longer deployed there; the latest is last

  friend bool operator==(const machine_record&, const machine_record&) = default;
};

/// The machines that a replica has met, by name. Sans-IO, and owned by one strand.
class machine_book {
 public:
  /// At this limit, adding a machine evicts the least recently changed one.
  static constexpr std::size_t machines_max = 20'000;

  /// `stored` is an earlier result of `encode`. Anything else gives an empty book.
  explicit machine_book(byte_view stored);

  /// An unknown machine has the default record.
  [[nodiscard]] const machine_record& get(const std::string& name) const;
  [[nodiscard]] bool has(const std::string& name) const { return machines_.contains(name); }
  [[nodiscard]] const std::map<std::string, machine_record>& all() const noexcept { return machines_; }
  /// Sets the machine's record. Returns false if the record is unchanged.
  bool put(const std::string& name, machine_record record, std::int64_t now_ms);
  [[nodiscard]] bytes encode() const;

 private:
  std::map<std::string, machine_record> machines_;
};

/// Notes that a program is no longer deployed on the machine.
void add_former_program(machine_record& machine, deployed_program program);

}  // namespace muster::trust
