#pragma once

#include <cstdint>
#include <functional>

#include "muster/grid/catalog/row_cursor.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/trust/revocations.hpp"

namespace muster::registry {

class service;

/// A replica's data at one moment. It shares its memory with the live catalog.
struct backup {
  replication::durable_meta meta;
  catalog::state state;
  trust::revocations revoked{};
};

/// Takes a snapshot of the replica's data. Without `may_be_stale`, fails unless a barrier confirms that the replica is
/// the master. `done` runs on the replica's strand.
void take_backup(service& replica, bool may_be_stale, const std::function<void(result<backup>)>& done);

/// The rows of a state as one stream of bytes, which can be cut anywhere. A row is its table, key and value. The stream
/// ends with the table 0, whose key is the sum of the rows' checksums.
class row_stream {
 public:
  explicit row_stream(catalog::state source) : rows_{std::move(source)} {}

  /// The result is empty after the end.
  [[nodiscard]] bytes next(std::size_t bytes_max);

 private:
  catalog::row_cursor rows_;
  bytes unsent_;
  std::uint64_t digest_{0};
  bool has_ended_{false};
};

using row_sink = std::function<result<void>(std::uint8_t table, std::uint64_t key, byte_view value)>;

/// Reads a `row_stream` to its end. Fails with `corrupt` if a part is missing or has changed.
[[nodiscard]] result<void> read_row_stream(const std::function<result<bytes>()>& next, const row_sink& take);

}  // namespace muster::registry
