#include "muster/grid/registry/replica/backup.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/replication/journal/checksum.hpp"

namespace muster::grid::registry {

bytes row_stream::next(std::size_t bytes_max) {
  byte_writer more;
  while (!has_ended_ && unsent_.size() + more.written_bytes() < bytes_max) {
    const auto row = rows_.next().value_or(catalog::row{/*table=*/0, digest_, bytes{}});
    has_ended_ = row.table == 0;
    digest_ += replication::row_checksum(row.table, row.key, row.value.value());
    more.u8(row.table);
    more.u64(row.key);
    more.blob(row.value.value());
  }
  const bytes added = std::move(more).take();
  unsent_.append_range(added);
  const auto end = unsent_.begin() + static_cast<std::ptrdiff_t>(std::min(bytes_max, unsent_.size()));
  bytes out{unsent_.begin(), end};
  unsent_.erase(unsent_.begin(), end);
  return out;
}

result<void> read_row_stream(const std::function<result<bytes>()>& next, const row_sink& take) {
  bytes received;
  byte_view unread;
  for (std::uint64_t digest = 0;;) {
    byte_reader in{unread};
    const auto table = in.u8();
    const auto key = in.u64();
    const auto value = in.blob();
    if (in.failed()) {
      const auto more = next();
      if (!more) return fail(more.error());
      if (more->empty()) {
        return fail(errc::corrupt, "the data received from the replica is truncated; run the backup again");
      }
      received.erase(received.begin(), received.end() - std::ssize(unread));
      received.insert(received.end(), more->begin(), more->end());
      unread = received;
      continue;
    }
    if (table == 0) {
      return key == digest
                 ? result<void>{}
                 : fail(errc::corrupt, "the data received from the replica has a wrong checksum; run the backup again");
    }
    if (auto taken = take(table, key, value); !taken) return taken;
    digest += replication::row_checksum(table, key, value);
    unread = in.rest();
  }
}

}  // namespace muster::grid::registry
