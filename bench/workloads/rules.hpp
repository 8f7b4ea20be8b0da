#pragma once

// The constants and the logic of the workloads that do not depend on an actor library. Every library uses them, so all
// do the same work. README.md describes the workloads.

#include <algorithm>
#include <array>
#include <cstdint>

namespace muster::bench::workloads {

/// The type of all sizes, positions and checksums. Checksums may wrap around.
using number = std::uint64_t;

inline constexpr number ring_members = 100;
inline constexpr number many_to_one_senders = 100;
inline constexpr number fork_workers = 60;
inline constexpr number fork_job_steps = 20;
inline constexpr number parallel_workers = 8;
inline constexpr number parallel_job_steps = 70'000;  ///< about 100 microseconds
inline constexpr number skynet_children = 10;
inline constexpr number big_members = 120;
inline constexpr number bank_accounts = 1000;
inline constexpr number bank_tellers = 100;
inline constexpr number pipeline_stages = 8;
inline constexpr number pipeline_burst = 64;       ///< the sink confirms each burst of this many blocks
inline constexpr number pipeline_open_bursts = 4;  ///< the most bursts that the sink has not yet confirmed

/// Does a fixed amount of work: `steps` dependent multiplications. Waiting for the clock instead would make two threads
/// on one core look parallel.
[[gnu::noinline]] inline void compute(number steps) {
  number state = 1;
  for (number step = 0; step < steps; ++step) {
    state *= state + 3;
    asm volatile("" : "+r"(state));
  }
}

/// A linear congruential generator. It is cheap, so that it does not hide the cost of a message.
class dice {
 public:
  explicit dice(number seed) : state_{seed * 0x9e3779b97f4a7c15U + 1} {}

  /// Returns a number from 0 to `limit - 1`. The limit must fit in 32 bits.
  [[nodiscard]] number below(number limit) {
    state_ = state_ * 6364136223846793005U + 1442695040888963407U;
    return ((state_ >> 32) * limit) >> 32;
  }

 private:
  number state_;
};

/// Adds up a known count of numbers.
struct tally {
  number missing{0};
  number sum{0};

  /// Returns true if this was the last number.
  [[nodiscard]] bool add(number value) {
    sum += value;
    return --missing == 0;
  }
};

// --- skynet ---

/// The leaves below one actor of the tree. Each leaf reports its own position.
struct leaf_range {
  number first{0};
  number count{0};
};

/// Calls `on_part(leaf_range)` for each child of the actor that has these leaves. Returns the number of children.
template <typename OnPart>
number split(leaf_range leaves, OnPart on_part) {
  const number parts = std::min(leaves.count, skynet_children);
  for (number part = 0; part < parts; ++part) {
    const number begin = leaves.count * part / parts;
    const number end = leaves.count * (part + 1) / parts;
    on_part(leaf_range{leaves.first + begin, end - begin});
  }
  return parts;
}

// --- bank ---

struct payment {
  number from{0};
  number to{0};
  number cents{0};
};

/// Money flows only to an account with a higher number, so that waiting accounts cannot form a cycle.
[[nodiscard]] inline payment next_payment(dice& random) {
  const number from = random.below(bank_accounts * 8 / 10);
  return {from, from + 1 + random.below(bank_accounts - from - 1), 1 + random.below(1000)};
}

// --- pipeline ---

/// A message that holds 1 KB in place.
struct block {
  std::array<number, 128> words;
};

[[nodiscard]] inline block make_block(number position) {
  block made;
  made.words.fill(position);
  return made;
}

/// The work of one stage.
inline void transform(block& passing) {
  for (number& word : passing.words) ++word;
}

/// True if this is the block that the source made at `position`, and each stage has transformed it once.
[[nodiscard]] inline bool is_finished_block(const block& arrived, number position) {
  const number expected = position + pipeline_stages;
  return arrived.words.front() == expected && arrived.words.back() == expected;
}

}  // namespace muster::bench::workloads
