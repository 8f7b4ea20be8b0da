#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/master/leadership_check.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/ready.hpp"

namespace muster::grid::replication {

/// A master's unanswered proposals: the changes that callers have asked it to make. A proposal waits in a queue, is
/// committed as part of a batch, and then waits until the slaves acknowledge it. To *complete* a proposal is to answer
/// its caller, which happens exactly once.
///
/// A barrier, a refused change and a change without effect write nothing, but their answers depend on this replica's
/// data. So they wait until all earlier changes are acknowledged, and for a `leadership_check`. They fail if that check
/// fails.
class proposals {
 public:
  proposals(shared_state& shared, leadership_check& leadership) noexcept : shared_{shared}, leadership_{leadership} {}

  /// Queues a proposal. If a size limit is exceeded, completes it with `limit_exceeded` instead.
  void add(ticket id, bytes change);
  /// Adds a barrier: a call that changes nothing. Its result is the serial of the last change before it.
  void add_barrier(ticket id);

  [[nodiscard]] bool has_queued() const noexcept { return !queued_.empty(); }
  /// The number of proposals that wait for a batch.
  [[nodiscard]] std::size_t queued_count() const noexcept { return queued_.size(); }
  /// The number of committed proposals that wait for slaves.
  [[nodiscard]] std::size_t committed_count() const noexcept { return waiting_.size(); }

  struct batch {
    std::vector<log_entry> entries;
    std::vector<row_write> rows;
  };
  /// Builds the next batch from the queue: at most `changes_max` changes and about `bytes_max` bytes. The state machine
  /// *stages* each proposal: it validates the change and returns the rows to write. If the batch has no `entries`,
  /// there is nothing to commit.
  [[nodiscard]] batch stage_batch(std::size_t changes_max, std::size_t bytes_max);
  void batch_succeeded();
  void batch_failed(const error& cause);

  /// Answers, in order, the calls that wait for a change up to serial `upto`. Stops at a call that still waits for its
  /// `leadership_check`. Returns the number of answered calls.
  std::size_t release(serial upto);
  /// Fails waiting calls, oldest first. Stops at the first call that waits for a change outside `first` to `last`.
  void fail_waiting(serial first, serial last, const std::string& reason);
  /// Fails all calls: those that may have written a change with `written_error`, the others with `unwritten_error`.
  void fail_all(const error& unwritten_error, const error& written_error);

  [[nodiscard]] std::size_t size() const noexcept { return queued_.size() + staged_.size() + waiting_.size(); }

 private:
  struct proposal {
    ticket id;
    bytes change;
    bool is_barrier{false};
  };
  struct answer {
    ticket id;
    serial after;  // the answer waits until this change is acknowledged
    result<serial> outcome;
    std::size_t change_bytes{0};
    leadership_check::number leadership{0};  // the check that the answer also waits for; 0 for a write
  };

  void finish(answer& call, result<serial> outcome);

  shared_state& shared_;
  leadership_check& leadership_;
  std::deque<proposal> queued_;
  std::vector<answer> staged_;  // the answers for the batch that is being committed
  std::deque<answer> waiting_;  // the answers that wait for the slaves, sorted by `after`
  std::size_t held_bytes_{0};
};

}  // namespace muster::grid::replication
