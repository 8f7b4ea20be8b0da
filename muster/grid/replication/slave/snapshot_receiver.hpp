#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// Puts the chunks of one snapshot in order, and builds a new state from them. The replica's current state stays
/// untouched until `install`.
class snapshot_receiver {
 public:
  snapshot_receiver(shared_state& shared, const self_description& sender)
      : shared_{shared}, sender_{sender.name}, database_{sender.history.database} {}

  /// Buffers a chunk for `take_next`. Returns false if the chunk is already in the store; the caller must then
  /// acknowledge it again.
  bool offer(snapshot_chunk&& chunk);
  /// The next chunk in order, if it has arrived.
  [[nodiscard]] std::optional<snapshot_chunk> take_next();
  [[nodiscard]] std::uint64_t next_index() const noexcept { return next_index_; }
  /// Marks the chunk from the last `take_next` as stored.
  void mark_stored() { early_chunks_.erase(next_index_++); }

  /// Returns the commit that stores the chunk. The last chunk's commit replaces the database, and stores `after` with
  /// the snapshot's history. An error's message is complete and can be shown to the operator.
  [[nodiscard]] result<commit> begin_commit(const snapshot_chunk& chunk, durable_meta after);
  /// Shows the new state to readers. Call it once the commit of the last chunk has succeeded.
  void install();

 private:
  /// Adds the chunk to the new state. Returns the rows that the caller must write to the store.
  [[nodiscard]] result<std::vector<row_write>> add_to_state(const snapshot_chunk& chunk);
  /// Checks that `last_chunk.recent` has one log entry for each change in the snapshot that is not yet acknowledged to
  /// its caller. Then checks the digest, and the new state as a whole. Fails with `corrupt` if a check fails.
  [[nodiscard]] result<void> finish(const snapshot_chunk& last_chunk);

  shared_state& shared_;
  const std::string sender_;
  const uuid database_;
  std::unique_ptr<snapshot_sink> sink_{shared_.machine.begin_install()};
  std::map<std::uint64_t, snapshot_chunk> early_chunks_;
  std::uint64_t next_index_{0};
  std::uint64_t digest_{0};
};

}  // namespace muster::grid::replication
