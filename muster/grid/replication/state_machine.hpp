#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::grid::replication {

/// An immutable snapshot of the replicated state, which is read in chunks. It shares its structure with the live state,
/// so it costs little memory and blocks nothing. In particular, it keeps no read transaction of the store open.
class snapshot_source {
 public:
  virtual ~snapshot_source() = default;
  /// The next chunk, or nothing after the last. It has about `bytes_max` bytes, or more if a single record is larger.
  /// An empty state may have no chunks.
  [[nodiscard]] virtual std::optional<bytes> next_chunk(std::size_t bytes_max) = 0;
};

/// Builds a new state from the chunks of another replica's `snapshot_source`, in order. The current state is untouched.
class snapshot_sink {
 public:
  virtual ~snapshot_sink() = default;
  /// Reads one chunk, and appends its rows for the store to `rows`. After an error (`corrupt`) the sink is unusable.
  [[nodiscard]] virtual result<void> add(byte_view chunk, std::vector<row_write>& rows) = 0;
  /// Called after the last chunk; checks the state as a whole. If the check succeeds, the replica commits the rows to
  /// the store and then calls `state_machine::install`.
  [[nodiscard]] virtual result<void> finish() = 0;
};

/// The interface that applies the replicated changes. Implemented by the registry's catalog and by the tests. Only
/// `replica` calls it, from one thread and never re-entrantly.
///
/// There are two states. Readers see the *published* state. The *staged* state also includes the changes of the batch
/// that is being committed. Outside a batch both are equal.
class state_machine {
 public:
  virtual ~state_machine() = default;

  /// Validates `change` against the staged state, applies it there, and appends its rows for the store to `rows`. A
  /// change that has no effect appends no rows, and does not use up the serial `number`. After an error the staged
  /// state and `rows` are as before the call. `change` may be malformed. The function must be deterministic: given the
  /// same state, `number` and `change`, every replica gets the same new state and rows.
  [[nodiscard]] virtual result<void> stage(serial number, byte_view change, std::vector<row_write>& rows) = 0;
  /// Like `stage`, for a change that a caller proposes to the master. It may validate more strictly, and may replace
  /// `change` with an equivalent change, which is then written to the log. On a slave, `stage` must turn that change
  /// into the same state and rows as this call.
  [[nodiscard]] virtual result<void> stage_proposal(serial number, bytes& change, std::vector<row_write>& rows) {
    return stage(number, change, rows);
  }
  /// Called when the batch is durable: publishes the staged state. Readers see it before the call returns.
  virtual void publish() = 0;
  /// Called when the batch has failed: resets the staged state to the published one.
  virtual void discard() = 0;

  /// Whether the published state holds more than the data that a new grid creates automatically.
  [[nodiscard]] virtual bool has_user_data() const { return true; }

  /// The published state, to be sent to another replica.
  [[nodiscard]] virtual std::unique_ptr<snapshot_source> capture() const = 0;
  /// Returns an empty sink for a snapshot. At most one sink exists at a time; destroy it to abandon the snapshot.
  [[nodiscard]] virtual std::unique_ptr<snapshot_sink> begin_install() = 0;
  /// Called when the sink's rows have replaced all rows in the store: publishes the sink's state. The sink must come
  /// from `begin_install` of this object, and its `finish` must have succeeded.
  virtual void install(std::unique_ptr<snapshot_sink> sink) = 0;
};

}  // namespace muster::grid::replication
