#include "muster/os/metrics_clock.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "muster/os/clock.hpp"

namespace muster::os {
namespace {

using namespace std::chrono_literals;

/// A machine with three cycles in a nanosecond.
struct scripted_time {
  [[nodiscard]] std::uint64_t cycles() const noexcept {
    return static_cast<std::uint64_t>(3 * time.time_since_epoch().count() + counter_offset);
  }
  [[nodiscard]] instant now() const noexcept {
    ++slow_reads;
    return time += std::exchange(next_interruption, {});
  }

  mutable instant time{1h};
  mutable duration next_interruption{0};
  mutable int slow_reads{0};
  std::int64_t counter_offset{0};
};

class an_extrapolated_clock : public ::testing::Test {
 protected:
  duration largest_error(int reads, duration interval) {
    duration largest{0};
    for (int i = 0; i < reads; ++i) {
      machine_.time += interval;
      const instant reading = clock_.now(machine_);
      largest = std::max(largest, std::chrono::abs(reading - machine_.time));
    }
    return largest;
  }

  scripted_time machine_;
  extrapolated_clock<scripted_time> clock_;
};

TEST_F(an_extrapolated_clock, is_precise_although_it_seldom_reads_the_steady_clock) {
  EXPECT_LE(largest_error(100'000, 300ns), 2ns);
  EXPECT_LT(machine_.slow_reads, 1000);
}

TEST_F(an_extrapolated_clock, sees_one_slow_step_among_many_fast_ones) {
  for (const duration step : {duration{50us}, duration{1ms}, duration{1000h}}) {
    EXPECT_LE(largest_error(1000, 300ns), 2ns);
    EXPECT_LE(largest_error(1, step), 2ns);
  }
}

TEST_F(an_extrapolated_clock, is_not_misled_by_an_interruption_between_its_two_readings) {
  (void)largest_error(1000, 300ns);
  machine_.next_interruption = 40us;
  EXPECT_LE(largest_error(1000, 300ns), 2ns);
}

TEST_F(an_extrapolated_clock, has_a_bounded_error_when_the_counter_jumps_and_then_recovers) {
  for (const std::int64_t jump : {100'000LL, -100'000LL, 1LL << 40U, -(1LL << 40U)}) {
    machine_.counter_offset += jump;
    EXPECT_LE(largest_error(1000, 1us), extrapolated_clock<scripted_time>::extrapolation_max) << jump;
    EXPECT_LE(largest_error(1000, 1us), 2ns) << jump;
  }
}

TEST(the_metrics_clock, follows_the_steady_clock) {
  const auto read_clock = metrics_clock();
  for (int i = 0; i < 100'000; ++i) {
    const instant before = now();
    const instant reading = read_clock();
    ASSERT_GE(reading, before - 1ms);
    ASSERT_LE(reading, now() + 1ms);
  }
}

}  // namespace
}  // namespace muster::os
