#pragma once

#include <cstdint>
#include <optional>

#include "muster/base/bytes.hpp"

namespace muster::catalog {

/// The tables of the database. The numbers are part of the format on disk and between replicas.
enum class table : std::uint8_t { objects = 1, adapters = 2, applications = 3 };

/// A write to the database. It stores `value` under `key`, or erases the record if there is no value.
///
/// The key is the serial number of the change that created the record; each change creates at most one record. Later
/// changes of the record keep the key. Unlike names, serial numbers are short and increasing, so new rows are always
/// appended at the end of a table.
struct row {
  std::uint8_t table{0};
  std::uint64_t key{0};
  std::optional<bytes> value;

  friend bool operator==(const row&, const row&) = default;
};

}  // namespace muster::catalog
