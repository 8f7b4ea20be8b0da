#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/guarded.hpp"
#include "muster/actor/request_outcome.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::actor_kernel {

/// Counts times by their length. Thread-safe.
struct time_histogram {
  static constexpr std::array<std::int64_t, 16> bounds_us{
      100,     500,     1'000,   2'500,     5'000,     10'000,    25'000,     50'000,
      100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000, 30'000'000};

  void add(duration time) noexcept;

  /// Each has the times up to its bound that no earlier one has. The last has no bound.
  std::array<std::atomic<std::uint64_t>, bounds_us.size() + 1> buckets{};
  /// A floating sum would need a loop to add to, and 64 bits of nanoseconds last for 584 years of waiting.
  std::atomic<std::uint64_t> sum_ns{0};
};

enum class work_kind : std::uint8_t { service, singleton, entities, run_blocking };
[[nodiscard]] std::string_view to_string(work_kind kind) noexcept;

/// The metrics of one service, singleton or kind of entities on this node, or of its calls of `run_blocking`.
/// Thread-safe.
struct work_figures {
  void count(request_outcome outcome) noexcept {
    outcomes[static_cast<std::size_t>(outcome)].fetch_add(1, std::memory_order_relaxed);
  }

  work_kind kind{};
  std::string_view name;
  std::array<std::atomic<std::uint64_t>, request_outcome_names.size()> outcomes{};
  time_histogram wait_time;
  time_histogram handler_time;
  std::atomic<std::uint64_t> queued{0};  ///< the messages in mailboxes
};

/// See docs/reference/actor-metrics.md#asks.
enum class ask_outcome : std::uint8_t { answered, error, no_actor, refused, timed_out, unavailable };
inline constexpr std::array<std::string_view, 6> ask_outcome_names{"answered", "error",     "no_actor",
                                                                   "refused",  "timed_out", "unavailable"};
/// Never `no_actor`, which only a router knows.
[[nodiscard]] ask_outcome outcome_of_ask(const error& cause) noexcept;

/// What has become of this node's asks of one service, singleton or kind of entities. Thread-safe.
struct ask_figures {
  void count(ask_outcome outcome) noexcept {
    outcomes[static_cast<std::size_t>(outcome)].fetch_add(1, std::memory_order_relaxed);
  }

  work_kind kind{};
  std::string_view name;
  std::array<std::atomic<std::uint64_t>, ask_outcome_names.size()> outcomes{};
};

/// All figures of one type in an actor system. None is ever removed, so their number is bounded. Thread-safe.
template <typename Figures>
class figure_table {
 public:
  /// A program may make a key for each customer. Beyond this many names of one kind, all share `other_names`.
  static constexpr std::size_t names_max = 200;
  static constexpr std::string_view other_names = "(other)";

  /// The result lives as long as the table.
  [[nodiscard]] Figures& of(work_kind kind, std::string_view name);
  /// Sorted by kind and name.
  [[nodiscard]] std::vector<const Figures*> all() const;

 private:
  using figures_by_name = std::map<std::string, Figures, std::less<>>;

  guarded<std::map<work_kind, figures_by_name>> figures_;
};

}  // namespace muster::actor_kernel
