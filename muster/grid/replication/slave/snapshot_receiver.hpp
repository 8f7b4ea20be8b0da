#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/grid/replication/state_machine.hpp"

namespace muster::replication {

/// Puts the chunks of one snapshot in order, and builds a new state from them. The replica's current state stays
/// untouched meanwhile.
class snapshot_receiver {
 public:
  explicit snapshot_receiver(std::unique_ptr<snapshot_sink> sink) : sink_{std::move(sink)} {}

  /// Buffers a chunk for `take_next`. Returns false if the chunk is already in the store; the caller must then
  /// acknowledge it again.
  bool offer(snapshot_chunk&& chunk);
  /// The next chunk in order, if it has arrived.
  [[nodiscard]] std::optional<snapshot_chunk> take_next();
  [[nodiscard]] std::uint64_t next_index() const noexcept { return next_index_; }
  /// Marks the chunk from the last `take_next` as stored.
  void mark_stored() { early_chunks_.erase(next_index_++); }

  /// Adds the chunk to the new state. Returns the rows that the caller must write to the store.
  [[nodiscard]] result<std::vector<row_write>> add_to_state(const snapshot_chunk& chunk);
  /// Checks that `last_chunk.recent` has one log entry for each change in the snapshot that is not yet acknowledged to
  /// its caller. Then checks the digest, and the new state as a whole. Fails with `corrupt` if a check fails.
  [[nodiscard]] result<void> finish(const snapshot_chunk& last_chunk);
  [[nodiscard]] std::unique_ptr<snapshot_sink> take_sink() && { return std::move(sink_); }

 private:
  std::unique_ptr<snapshot_sink> sink_;
  std::map<std::uint64_t, snapshot_chunk> early_chunks_;
  std::uint64_t next_index_{0};
  std::uint64_t digest_{0};
};

}  // namespace muster::replication
