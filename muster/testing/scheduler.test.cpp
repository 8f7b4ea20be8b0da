#include "muster/testing/scheduler.hpp"

#include <gtest/gtest.h>

#include <string>

namespace muster::sim {
namespace {

using std::chrono::milliseconds;

TEST(scheduler, runs_events_by_time_and_then_in_the_order_of_scheduling) {
  scheduler clock;
  std::string order;
  clock.after(milliseconds{2}, [&] { order += 'c'; });
  clock.after(milliseconds{1}, [&] { order += 'a'; });
  clock.after(milliseconds{1}, [&] { order += 'b'; });
  while (clock.run_one()) {
  }
  EXPECT_EQ(order, "abc");
  EXPECT_EQ(clock.now(), instant{} + milliseconds{2});
}

TEST(scheduler, an_event_scheduled_in_the_past_runs_next) {
  scheduler clock;
  std::string order;
  clock.after(milliseconds{5}, [&] {
    order += 'a';
    clock.at(instant{}, [&] { order += 'b'; });
  });
  clock.after(milliseconds{6}, [&] { order += 'c'; });
  while (clock.run_one()) {
  }
  EXPECT_EQ(order, "abc");
  EXPECT_FALSE(clock.run_one());
}

}  // namespace
}  // namespace muster::sim
