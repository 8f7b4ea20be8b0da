#include "muster/os/turn_pace.hpp"

#include <gtest/gtest.h>

namespace muster::os {
namespace {

using namespace std::chrono_literals;

TEST(turn_pace, is_rapid_only_while_many_short_turns_keep_coming) {
  turn_pace pace;
  EXPECT_FALSE(pace.judge_rapid(/*turns_started=*/10, /*busy_threads=*/1, instant{10us})) << "too few turns";
  EXPECT_TRUE(pace.judge_rapid(/*turns_started=*/20, /*busy_threads=*/1, instant{20us}));
  EXPECT_FALSE(pace.judge_rapid(/*turns_started=*/20, /*busy_threads=*/1, instant{30us})) << "no further turn";
  EXPECT_FALSE(pace.judge_rapid(/*turns_started=*/120, /*busy_threads=*/1, instant{2ms})) << "long turns";
  EXPECT_TRUE(pace.judge_rapid(/*turns_started=*/220, /*busy_threads=*/0, instant{3ms}));
}

TEST(turn_pace, is_not_rapid_if_many_threads_run_long_turns) {
  turn_pace pace;
  EXPECT_FALSE(pace.judge_rapid(/*turns_started=*/1'000, /*busy_threads=*/32, instant{1ms}));
}

}  // namespace
}  // namespace muster::os
