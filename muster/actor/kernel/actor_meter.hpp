#pragma once

#include <atomic>
#include <cstdint>

#include "muster/actor/kernel/mailbox.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

struct work_metrics;

/// Counts the messages that enter and leave the mailbox of a *measured* actor: one that is registered under a key, a
/// singleton or an entity. Messages to other actors cost no clock read and no atomic addition, unless they carry a
/// trace. Thread-safe.
class actor_meter {
 public:
  explicit actor_meter(work_metrics* shared) noexcept : shared_{shared} {}

  /// The metrics that the actor shares with the other actors of its key or entity kind. Null if the actor has no
  /// metrics.
  [[nodiscard]] work_metrics* shared() const noexcept { return shared_.load(std::memory_order_acquire); }
  /// Starts recording the actor's metrics in `metrics`. Has no effect if the actor already has metrics.
  void measure_as(work_metrics& metrics) noexcept {
    work_metrics* none = nullptr;
    shared_.compare_exchange_strong(none, &metrics);
  }

  /// Updates the metrics for a message that is about to enter the mailbox. Call `handle_left` when the message leaves
  /// it.
  void handle_entering(envelope& item, const cell& owner) const {
    if (shared() != nullptr || item.trace) record_entry(item, owner);
  }
  void handle_left(envelope& item, cell& owner) const noexcept {
    if (item.is_counted) record_exit(item, owner);
  }

 private:
  void record_entry(envelope& item, const cell& owner) const;
  void record_exit(envelope& item, cell& owner) const noexcept;

  std::atomic<work_metrics*> shared_;
};

/// The message counters of one actor that has metrics. Any thread may read them. While the mailbox is open, only the
/// actor's turns write them, so they need no atomic additions. After the mailbox closes, `left_count` may miss updates.
class actor_totals {
 public:
  void handle_left() noexcept { left_count_.store(left_count() + 1, std::memory_order_relaxed); }
  void handle_finished(duration time) noexcept {
    handled_count_.store(handled_count() + 1, std::memory_order_relaxed);
    handler_time_.store(handler_time() + time, std::memory_order_relaxed);
  }

  [[nodiscard]] std::uint64_t left_count() const noexcept { return left_count_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t handled_count() const noexcept { return handled_count_.load(std::memory_order_relaxed); }
  [[nodiscard]] duration handler_time() const noexcept { return handler_time_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::uint64_t> left_count_{0};
  std::atomic<std::uint64_t> handled_count_{0};
  std::atomic<duration> handler_time_{duration{0}};
};

}  // namespace muster::actor_kernel
