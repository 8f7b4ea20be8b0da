#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/ready.hpp"
#include "muster/grid/replication/shared_state.hpp"

namespace muster::replication {

/// A master's unanswered proposals: the changes that callers have asked it to make. A proposal waits in a queue, is
/// committed as part of a batch, and then waits until the slaves acknowledge it. To *complete* a proposal is to answer
/// its caller, which happens exactly once.
class proposals {
 public:
  explicit proposals(shared_state& shared) noexcept : shared_{shared} {}

  /// Queues a proposal. If a size limit is exceeded, completes it with `limit_exceeded` instead.
  void add(ticket id, bytes change);
  /// Queues a barrier: a call that changes nothing. It completes once all earlier changes are acknowledged, and its
  /// result is the serial of the last of them.
  void add_barrier(ticket id) { queued_.push_back({.id = id, .change = {}, .is_barrier = true}); }
  /// Completes call `id` with `outcome` once all changes up to `after` are acknowledged.
  void answer_after(ticket id, serial after, result<serial> outcome);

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
  ///
  /// A refusal can depend on an earlier change that may still be lost: of two proposals that add the same object, the
  /// state machine refuses the second. So a refused proposal completes only once all earlier changes are acknowledged.
  /// If their commit fails, it completes with the commit's error instead.
  [[nodiscard]] batch stage_batch(std::size_t changes_max, std::size_t bytes_max);
  void batch_succeeded();
  void batch_failed(const error& cause);

  /// Answers the calls that wait for change `upto` or an earlier one. Returns how many calls it has answered.
  std::size_t release(serial upto);
  /// Like `release`, but reports `cause` instead of each success.
  void release_with_error(serial upto, const error& cause);
  /// Fails all calls: the queued ones with `uncommitted_error`, the others with `committed_error`. But if the state
  /// machine has refused a proposal and its batch is already committed, the caller gets that refusal.
  void fail_all(const error& uncommitted_error, const error& committed_error);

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
  };

  void finish(answer& call, result<serial> outcome);

  shared_state& shared_;
  std::deque<proposal> queued_;
  std::vector<answer> staged_;  // in the batch that is being committed
  std::deque<answer> waiting_;  // sorted by `after`
  std::size_t held_bytes_{0};
};

}  // namespace muster::replication
