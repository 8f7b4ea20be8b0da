#include "muster/grid/node/processes/job_queues.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/eventually.hpp"

namespace muster::grid::node::processes {
namespace {

TEST(job_queues, run_the_jobs_of_a_queue_in_order_even_if_they_name_different_lanes) {
  std::array<std::vector<std::size_t>, 20> job_orders;
  job_queues jobs;
  ASSERT_TRUE(jobs.start());
  for (std::size_t i = 0; i < 1000; ++i) {
    jobs.post(std::to_string(i % 20), std::to_string(i % 3), [&job_orders, i] { job_orders[i % 20].push_back(i); });
  }
  jobs.stop();
  for (const auto& order : job_orders) {
    EXPECT_EQ(order.size(), 50U);
    EXPECT_TRUE(std::ranges::is_sorted(order));
  }
}

TEST(job_queues, do_not_let_a_blocked_lane_delay_another) {
  std::mutex slow_resource;
  std::atomic<std::size_t> slow_jobs_started{0};
  std::atomic<bool> has_quick_job_run{false};
  job_queues jobs;
  ASSERT_TRUE(jobs.start());
  const std::lock_guard blocked{slow_resource};
  for (int i = 0; i < 200; ++i) {
    jobs.post(std::to_string(i), "slow", [&] {
      ++slow_jobs_started;
      const std::lock_guard waiting{slow_resource};
    });
  }
  jobs.post("other", "quick", [&] { has_quick_job_run = true; });
  EXPECT_TRUE(tests::eventually([&] { return has_quick_job_run && slow_jobs_started == job_queues::lane_width; }));
}

TEST(job_queues, do_not_let_hanging_jobs_block_the_other_queues_of_their_lane) {
  std::mutex dead_mount;
  std::atomic<bool> has_quick_job_run{false};
  job_queues jobs;
  ASSERT_TRUE(jobs.start());
  const std::lock_guard blocked{dead_mount};
  for (std::size_t i = 0; i < 3 * job_queues::lane_width; ++i) {
    jobs.post(std::to_string(i), "lane", [&] { const std::lock_guard waiting{dead_mount}; });
  }
  jobs.post("other", "lane", [&] { has_quick_job_run = true; });
  EXPECT_TRUE(tests::eventually([&] { return has_quick_job_run.load(); }));
  EXPECT_EQ(jobs.length_of("0"), 1U);
}

}  // namespace
}  // namespace muster::grid::node::processes
