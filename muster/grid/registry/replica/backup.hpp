#pragma once

#include <cstdint>
#include <functional>

#include "muster/grid/catalog/row_cursor.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/trust/revocations.hpp"

namespace muster::grid::registry {

/// A replica's data at one moment. It shares its memory with the live catalog.
struct backup {
  replication::durable_meta meta;
  catalog::state state;
  trust::revocations revoked{};
};

/// Serializes the catalog's rows into one byte stream, which may be split into chunks at any position. Each row
/// consists of a table number, a key and a value. The last row has the table number 0, and its key is the sum of the
/// other rows' checksums.
class row_stream {
 public:
  explicit row_stream(catalog::state source) : rows_{std::move(source)} {}

  /// Returns the next chunk of at most `bytes_max` bytes, or an empty chunk at the end of the stream.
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

}  // namespace muster::grid::registry
