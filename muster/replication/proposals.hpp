#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/replication/options.hpp"
#include "muster/replication/position.hpp"
#include "muster/replication/ready.hpp"
#include "muster/replication/shared_state.hpp"

namespace muster::replication {

/// A master's unanswered proposals: the changes that callers have asked it to make. Each one first waits for a batch,
/// is then part of the batch that is being committed, and finally waits for the slaves. Each is completed exactly once,
/// which answers its caller.
class proposals {
 public:
  explicit proposals(shared_state& shared) noexcept : shared_{shared} {}

  /// Queues a proposal, or completes it with `limit_exceeded`.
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
  /// Stages queued proposals on the state machine, in order: at most `changes_max` changes and about `bytes_max` bytes.
  /// The state machine may refuse a proposal because of changes staged before it, so the proposer gets the refusal
  /// only once those changes are acknowledged. If their commit fails, the proposer gets the commit's error instead. If
  /// `entries` is empty, there is nothing to commit.
  [[nodiscard]] batch stage_batch(std::size_t changes_max, std::size_t bytes_max);
  void batch_succeeded();
  void batch_failed(const error& cause);

  /// Answers all calls that wait only for changes up to `upto`. Returns their number.
  std::size_t release(serial upto);
  /// Like `release`, but reports `cause` instead of each success.
  void release_failed(serial upto, const error& cause);
  /// Fails all calls: those that wait for a batch with the error `uncommitted`, the others with `committed`. A refused
  /// proposal that waits only for the slaves keeps its refusal.
  void fail_all(const error& uncommitted, const error& committed);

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
