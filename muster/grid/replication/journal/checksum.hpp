#pragma once

#include <cstdint>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/grid/replication/position.hpp"

/// The checksums of stored records, which are part of the database's format and of the protocol. Each covers the
/// record's table and key too. They detect accidental corruption, and are no protection against attackers.
namespace muster::grid::replication {

/// A database's *digest* is the sum of these checksums over all rows, modulo 2^64.
[[nodiscard]] std::uint64_t row_checksum(std::uint8_t table, std::uint64_t key, byte_view value) noexcept;
[[nodiscard]] std::uint64_t change_checksum(serial number, byte_view change) noexcept;
[[nodiscard]] std::uint64_t named_checksum(std::string_view name, byte_view value) noexcept;

}  // namespace muster::grid::replication
