#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/thread_counters.hpp"
#include "muster/actor/request_outcome.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::actor_kernel {

/// A histogram of durations.
struct time_histogram {
  static constexpr std::array<std::int64_t, 16> bounds_us{
      100,     500,     1'000,   2'500,     5'000,     10'000,    25'000,     50'000,
      100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000, 30'000'000};

  static constexpr std::size_t bucket_count = bounds_us.size() + 1;

  /// The number of samples in each bucket, not cumulative. The last bucket has no upper bound.
  std::array<std::uint64_t, bucket_count> buckets{};
  std::uint64_t sum_ns{0};  ///< the sum of all durations; 64 bits hold 584 years
};

enum class work_kind : std::uint8_t { service, singleton, entities, run_blocking };
inline constexpr std::size_t work_kind_count = 4;
[[nodiscard]] std::string_view to_string(work_kind kind) noexcept;

/// The metrics of one service, singleton or kind of entities on this node, or of its calls of `run_blocking`.
/// Thread-safe.
struct work_metrics {
  void handle_entered() noexcept { counters_.increment(entered_index); }
  void handle_left() noexcept { counters_.increment(left_index); }
  void handle_begun(duration waited) noexcept;
  void handle_finished(request_outcome outcome, duration took) noexcept;
  /// Counts a message that was rejected before it reached a handler.
  void count(request_outcome outcome) noexcept { counters_.increment(static_cast<std::size_t>(outcome)); }

  /// The number of messages with this outcome, which is an index into `request_outcome_names`.
  [[nodiscard]] std::uint64_t outcome_count(std::size_t outcome) const noexcept { return counters_.total(outcome); }
  [[nodiscard]] time_histogram wait_time() const noexcept { return histogram_at(wait_index); }
  [[nodiscard]] time_histogram handler_time() const noexcept { return histogram_at(handler_index); }
  /// The number of messages that are waiting in mailboxes.
  [[nodiscard]] std::uint64_t queued_count() const noexcept;

  work_kind kind{};
  std::string_view name;

 private:
  // The layout of `counters_`: the outcomes, `entered`, `left`, and two histograms, each as its sum and its buckets.
  static constexpr std::size_t histogram_size = 1 + time_histogram::bucket_count;
  static constexpr std::size_t entered_index = request_outcome_names.size();
  static constexpr std::size_t left_index = entered_index + 1;
  static constexpr std::size_t wait_index = left_index + 1;
  static constexpr std::size_t handler_index = wait_index + histogram_size;

  [[nodiscard]] time_histogram histogram_at(std::size_t start) const noexcept;

  thread_counters<handler_index + histogram_size> counters_;
};

/// How an ask ended, as a label of the asker's metrics; see docs/guide/clusters.md.
enum class ask_outcome : std::uint8_t { answered, error, no_actor, refused, timed_out, unavailable };
inline constexpr std::array<std::string_view, 6> ask_outcome_names{"answered", "error",     "no_actor",
                                                                   "refused",  "timed_out", "unavailable"};
/// Classifies the error of a failed ask for the metrics. Never returns `no_actor`, which only a router can detect.
[[nodiscard]] ask_outcome outcome_of_ask(const error& cause) noexcept;

/// Counts the outcomes of this node's asks of one service, singleton or kind of entities. Thread-safe.
struct ask_metrics {
  void count(ask_outcome outcome) noexcept { counters_.increment(static_cast<std::size_t>(outcome)); }
  /// The number of asks with this outcome, which is an index into `ask_outcome_names`.
  [[nodiscard]] std::uint64_t outcome_count(std::size_t outcome) const noexcept { return counters_.total(outcome); }

  work_kind kind{};
  std::string_view name;

 private:
  thread_counters<ask_outcome_names.size()> counters_;
};

/// Holds one set of metrics (`Figures`) for each thing that an actor system measures, such as a service. The key is its
/// `work_kind` and name. Entries are never removed, so `names_max` limits their number. Thread-safe.
template <typename Figures>
class metric_table {
 public:
  /// The most names of one kind that get their own metrics; further names are counted together under `other_names`.
  /// This limits the cardinality, because a program may create a key per customer.
  static constexpr std::size_t names_max = 200;
  static constexpr std::string_view other_names = "(other)";

  /// Returns the metrics for this kind and name, which live as long as the table. Takes a lock only to create them for
  /// a new name.
  [[nodiscard]] Figures& of(work_kind kind, std::string_view name);
  /// Returns all entries, sorted by kind and name.
  [[nodiscard]] std::vector<const Figures*> all() const;

 private:
  using metrics_by_name = std::map<std::string, Figures, std::less<>>;

  /// A hash table that finds the metrics of one kind by name, without a lock. It uses linear probing, and is large
  /// enough never to fill up.
  struct index {
    /// Returns the index and content of the slot with this name, or of the free slot at which probing stopped.
    [[nodiscard]] std::pair<std::size_t, Figures*> find(std::string_view name) const noexcept;

    std::array<std::atomic<Figures*>, std::bit_ceil(names_max + 2)> places{};
    std::atomic<Figures*> others{nullptr};  ///< the entry for `other_names`; set once `names_max` is exceeded
  };

  guarded<std::map<work_kind, metrics_by_name>> metrics_;
  std::array<index, work_kind_count> indexes_{};  // written under the lock
};

}  // namespace muster::actor_kernel
