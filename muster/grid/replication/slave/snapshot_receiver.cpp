#include "muster/grid/replication/slave/snapshot_receiver.hpp"

#include <utility>

#include "muster/grid/replication/journal/checksum.hpp"

namespace muster::grid::replication {

bool snapshot_receiver::offer(snapshot_chunk&& chunk) {
  // Chunks this far ahead of the next expected one are ignored, because a correct sender has only a few in flight.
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

result<commit> snapshot_receiver::begin_commit(const snapshot_chunk& chunk, durable_meta after) {
  const auto reject = [this](std::string_view fault, const error& cause) {
    return fail(cause.code, "the snapshot that '{}' sent to '{}' {}: {}", sender_, shared_.options.name, fault,
                cause.message);
  };
  const bool is_first = chunk.index == 0;
  if (!chunk.is_last) {
    auto rows = add_to_state(chunk);
    if (!rows) return reject("cannot be read", rows.error());
    return shared_.journal.begin_replacement_rows(is_first, *std::move(rows));
  }
  if (const auto whole = finish(chunk); !whole) return reject("is inconsistent", whole.error());
  after.history = chunk.history;
  after.previous_terms.reset();  // clear the fields that describe the database being replaced
  after.abandoned.reset();
  after.lost.reset();
  return shared_.journal.begin_replacement_swap(is_first, std::move(after), chunk.recent);
}

void snapshot_receiver::install() {
  shared_.machine.install(std::move(sink_));
  shared_.report(
      event_kind::snapshot_installed, sender_,
      fmt::format("'{}' has installed a snapshot at change {}", shared_.options.name, shared_.history().last));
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
  if (snapshot_history.database != database_) {
    return fail(errc::corrupt, "its database id differs from the one that the sender announced");
  }
  // Reject a snapshot that has no database id, or does not have one log entry for each unacknowledged change.
  if (!snapshot_history.has_database() ||
      snapshot_history.last.value() - snapshot_history.acknowledged.value() != last_chunk.recent.size()) {
    return fail(errc::corrupt, "the snapshot's log should end at change {}, but it includes {} changes after {}",
                snapshot_history.last, last_chunk.recent.size(), snapshot_history.acknowledged);
  }
  if (last_chunk.content.size_bytes() != 0 && byte_reader{last_chunk.content.view()}.u64() != digest_) {
    return fail(errc::corrupt, "its rows do not match the digest of the sender's database; restart the sender");
  }
  return sink_->finish();
}

}  // namespace muster::grid::replication
