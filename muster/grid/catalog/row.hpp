#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "muster/base/bytes.hpp"

namespace muster::grid::catalog {

/// The tables of the database. The numbers are part of the format on disk and between replicas.
enum class table : std::uint8_t {
  objects = 1,
  adapters = 2,
  applications = 3,
  rollouts = 4,
  instances = 5,
  withdrawals = 6,
  external_hosts = 7,
  tokens = 8,
  versions = 9,
  rollout_log = 10
};
/// All tables. Code that must cover all stored data loops over this list and uses a `switch` without `default`, so that
/// the compiler flags each place that must handle a new table.
inline constexpr std::array tables{table::objects,   table::adapters,    table::applications,   table::rollouts,
                                   table::instances, table::withdrawals, table::external_hosts, table::tokens,
                                   table::versions,  table::rollout_log};

/// A write to the database. It stores `value` under `key`, or erases the record if there is no value.
///
/// The key is the serial number of the change that created the record; each change creates at most one record per
/// table. Later changes of the record keep the key. Unlike names, serial numbers are short and increasing, so new rows
/// are appended at the end of a table. There are two exceptions: a rollout has the key of its application, and a
/// withdrawal has the key of its adapter.
struct row {
  std::uint8_t table{0};
  std::uint64_t key{0};
  std::optional<bytes> value;

  friend bool operator==(const row&, const row&) = default;
};

}  // namespace muster::grid::catalog
