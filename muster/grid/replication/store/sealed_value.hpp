#pragma once

#include <lmdb.h>

#include <boost/endian/conversion.hpp>
#include <cstdint>
#include <cstring>
#include <optional>

#include "muster/base/bytes.hpp"

namespace muster::grid::replication::lmdb {

/// A value as it is stored: its content, followed by a checksum as a little-endian u64.
struct sealed_value {
  static constexpr std::size_t checksum_bytes = sizeof(std::uint64_t);

  byte_view content;
  std::uint64_t checksum{0};

  /// Splits a stored value into its content and its checksum, without verifying the checksum. Returns nothing if
  /// `stored` is too short.
  [[nodiscard]] static std::optional<sealed_value> split(byte_view stored) noexcept {
    if (stored.size() < checksum_bytes) return std::nullopt;
    const auto front = stored.first(stored.size() - checksum_bytes);
    return sealed_value{front, boost::endian::load_little_u64(stored.data() + front.size())};
  }

  /// Stores the content and its checksum in LMDB, and returns LMDB's status. The callback `reserve(MDB_val&)` must
  /// allocate the space with MDB_RESERVE.
  template <typename Reserve>
  [[nodiscard]] int put(Reserve reserve) const {
    MDB_val space{content.size() + checksum_bytes, nullptr};
    if (const int status = reserve(space); status != 0) return status;
    auto* out = static_cast<std::uint8_t*>(space.mv_data);
    if (!content.empty()) std::memcpy(out, content.data(), content.size());
    boost::endian::store_little_u64(out + content.size(), checksum);
    return 0;
  }

  [[nodiscard]] int put(MDB_txn* txn, MDB_dbi table, MDB_val key, unsigned flags = 0) const {
    return put([&](MDB_val& space) { return mdb_put(txn, table, &key, &space, flags | MDB_RESERVE); });
  }
};

}  // namespace muster::grid::replication::lmdb
