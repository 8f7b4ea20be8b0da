#include "muster/os/pool/consolidation.hpp"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>

namespace muster::os::consolidation_tests {
namespace {

using namespace std::chrono_literals;

/// Two workers in virtual time. They share the work unless the pool consolidates it.
class two_workers : public ::testing::Test {
 protected:
  /// The steps in one interval between samples.
  struct speed {
    std::uint64_t alone;
    std::uint64_t each_of_two;
  };

  /// Returns the share of the time in which one worker ran alone.
  double run(duration length, speed steps) {
    const auto intervals = length / consolidation::sample_interval;
    int alone_count = 0;
    for (auto i = 0; i < intervals; ++i) {
      now_ += consolidation::sample_interval;
      if (now_ >= rule_.end()) only_worker_.reset();
      alone_count += only_worker_ ? 1 : 0;
      for (const std::size_t worker : {0U, 1U}) {
        if (is_busy(worker)) steps_.at(worker) += only_worker_ ? steps.alone : steps.each_of_two;
      }
      for (const std::size_t worker : {0U, 1U}) {
        if (!is_busy(worker)) continue;
        if (auto target = rule_.handle_sample(worker, {now_, steps_.at(worker), steps_[0] + steps_[1]})) {
          only_worker_ = target;
        }
      }
    }
    return alone_count / static_cast<double>(intervals);
  }

 private:
  [[nodiscard]] bool is_busy(std::size_t worker) const { return only_worker_.value_or(worker) == worker; }

  consolidation rule_{2};
  instant now_{};
  std::array<std::uint64_t, 2> steps_{};
  std::optional<std::size_t> only_worker_;
};

TEST_F(two_workers, that_are_slower_than_one_consolidate_nearly_all_the_time) {
  EXPECT_GT(run(10s, {.alone = 10'000, .each_of_two = 4'000}), 0.98);
}

TEST_F(two_workers, that_are_faster_than_one_consolidate_only_to_measure) {
  const double share = run(10s, {.alone = 10'000, .each_of_two = 6'000});
  EXPECT_GT(share, 0);
  EXPECT_LT(share, 0.01);
}

TEST_F(two_workers, with_slow_handlers_never_consolidate) {
  EXPECT_EQ(run(10s, {.alone = 1'000, .each_of_two = 100}), 0);
}

TEST_F(two_workers, share_the_work_again_when_that_begins_to_pay) {
  run(1s, {.alone = 10'000, .each_of_two = 4'000});
  run(consolidation::hold_time_max + 5ms, {.alone = 10'000, .each_of_two = 9'000});
  EXPECT_EQ(run(100ms, {.alone = 10'000, .each_of_two = 9'000}), 0);
}

TEST_F(two_workers, share_the_work_again_after_the_handlers_have_become_slower) {
  run(1s, {.alone = 10'000, .each_of_two = 9'000});
  EXPECT_LT(run(1s, {.alone = 1'000, .each_of_two = 900}), 0.06);
}

TEST_F(two_workers, notice_that_one_alone_has_become_faster) {
  run(1s, {.alone = 1'000, .each_of_two = 900});
  run(3 * consolidation::probe_interval, {.alone = 10'000, .each_of_two = 900});
  EXPECT_GT(run(1s, {.alone = 10'000, .each_of_two = 900}), 0.98);
}

TEST_F(two_workers, share_the_work_at_once_when_slow_handlers_follow_fast_ones) {
  run(1s, {.alone = 10'000, .each_of_two = 4'000});
  EXPECT_LT(run(100ms, {.alone = 50, .each_of_two = 50}), 0.03);
}

TEST_F(two_workers, do_not_consolidate_for_a_few_bad_intervals) {
  run(100ms, {.alone = 10'000, .each_of_two = 9'000});
  run(4 * consolidation::sample_interval, {.alone = 10'000, .each_of_two = 1'000});
  EXPECT_EQ(run(100ms, {.alone = 10'000, .each_of_two = 9'000}), 0);
}

}  // namespace
}  // namespace muster::os::consolidation_tests
