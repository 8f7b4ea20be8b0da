#include "muster/grid/replication/slave/snapshot_receiver.hpp"

#include <utility>

#include "muster/grid/replication/journal/checksum.hpp"

namespace muster::replication {

bool snapshot_receiver::offer(snapshot_chunk&& chunk) {
  // A correct sender has only a few chunks in flight, so a chunk far ahead is ignored.
  constexpr std::uint64_t early_chunks_max = 64;
  if (chunk.index < next_index_) return false;
  if (chunk.index < next_index_ + early_chunks_max) {
    const std::uint64_t index = chunk.index;
    early_chunks_.try_emplace(index, std::move(chunk));
  }
  return true;
}

std::optional<snapshot_chunk> snapshot_receiver::take_next() {
  auto found = early_chunks_.extract(next_index_);
  if (found.empty()) return std::nullopt;
  return std::move(found.mapped());
}

result<std::vector<row_write>> snapshot_receiver::add_to_state(const snapshot_chunk& chunk) {
  std::vector<row_write> rows;
  if (auto added = sink_->add(chunk.content.view(), rows); !added) return fail(std::move(added).error());
  for (const auto& row : rows) {
    if (row.value) digest_ += row_checksum(row.table, row.key, *row.value);
  }
  return rows;
}

result<void> snapshot_receiver::finish(const snapshot_chunk& last_chunk) {
  const history& snapshot_history = last_chunk.history;
  // A snapshot must carry the id of its database; `has_database` checks that.
  if (!snapshot_history.has_database() ||
      snapshot_history.last.value() - snapshot_history.acknowledged.value() != last_chunk.recent.size()) {
    return fail(errc::corrupt, "the snapshot at {} is inconsistent: it includes {} changes after {}",
                snapshot_history.last, last_chunk.recent.size(), snapshot_history.acknowledged);
  }
  if (last_chunk.content.size_bytes() != 0 && byte_reader{last_chunk.content.view()}.u64() != digest_) {
    return fail(errc::corrupt, "its rows do not match the digest of the sender's database; restart the sender");
  }
  return sink_->finish();
}

}  // namespace muster::replication
