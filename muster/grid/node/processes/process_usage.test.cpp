#include "muster/grid/node/processes/process_usage.hpp"

#include <gtest/gtest.h>

namespace muster::grid::node::processes {
namespace {

listed_process with_ticks(pid_t pid, std::uint64_t own, std::uint64_t of_children = 0) {
  return {.pid = pid, .processor_ticks = own + of_children, .children_ticks = of_children};
}

TEST(cpu_time, does_not_fall_when_an_orphan_exits) {
  cpu_counter counter;
  counter.update({with_ticks(1, 10), with_ticks(2, 100)});
  counter.update({with_ticks(1, 15)});
  EXPECT_EQ(counter.ticks(), 115);
}

TEST(cpu_time, of_a_child_counts_once_when_its_parent_waits_for_it) {
  cpu_counter counter;
  counter.update({with_ticks(1, 10), with_ticks(2, 100)});
  counter.update({with_ticks(1, 10, 120)});
  EXPECT_EQ(counter.ticks(), 130);
}

TEST(cpu_time, goes_on_from_the_total_before_a_reload) {
  cpu_counter counter{500};
  counter.update({with_ticks(1, 10)});
  counter.update({with_ticks(1, 17)});
  EXPECT_EQ(counter.ticks(), 507);
}

}  // namespace
}  // namespace muster::grid::node::processes
