#include "muster/os/processes/job_queues.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/eventually.hpp"

namespace muster::os {
namespace {

TEST(job_queues, run_the_jobs_of_a_queue_in_order_even_if_they_name_different_lanes) {
  std::array<std::vector<std::size_t>, 20> seen;
  job_queues jobs;
  ASSERT_TRUE(jobs.start());
  for (std::size_t i = 0; i < 1000; ++i) {
    jobs.post(std::to_string(i % 20), std::to_string(i % 3), [&seen, i] { seen[i % 20].push_back(i); });
  }
  jobs.stop();
  for (const auto& of_queue : seen) {
    EXPECT_EQ(of_queue.size(), 50U);
    EXPECT_TRUE(std::ranges::is_sorted(of_queue));
  }
}

TEST(job_queues, do_not_let_a_blocked_lane_delay_another) {
  std::mutex slow_resource;
  std::atomic<std::size_t> begun{0};
  std::atomic<bool> has_passed{false};
  job_queues jobs;
  ASSERT_TRUE(jobs.start());
  const std::lock_guard blocked{slow_resource};
  for (int i = 0; i < 200; ++i) {
    jobs.post(std::to_string(i), "slow", [&] {
      ++begun;
      const std::lock_guard waiting{slow_resource};
    });
  }
  jobs.post("other", "quick", [&] { has_passed = true; });
  EXPECT_TRUE(tests::eventually([&] { return has_passed && begun == job_queues::lane_width; }));
}

}  // namespace
}  // namespace muster::os
