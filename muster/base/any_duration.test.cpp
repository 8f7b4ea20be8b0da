#include "muster/base/any_duration.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <limits>

namespace muster {
namespace {

using namespace std::chrono_literals;
using real_seconds = std::chrono::duration<double>;

duration as_parameter(any_duration value) { return value; }

TEST(any_duration, accepts_fractions_and_all_that_converts_to_a_duration) {
  EXPECT_EQ(as_parameter(0.5s), 500ms);
  EXPECT_EQ(as_parameter(real_seconds{0.3}), 300ms);
  EXPECT_EQ(as_parameter(std::chrono::duration<int, std::ratio<1, 60>>{30}), 500ms);
  EXPECT_EQ(as_parameter(duration::max() - 1ns), duration::max() - 1ns);
  EXPECT_EQ(as_parameter({}), 0s);
  EXPECT_EQ(as_parameter(std::atomic<duration>{2s}), 2s);
}

TEST(any_duration, saturates_instead_of_overflowing) {
  EXPECT_EQ(as_parameter(std::chrono::seconds::max()), duration::max());
  EXPECT_EQ(as_parameter(std::chrono::hours::min()), duration::min());
  EXPECT_EQ(as_parameter(std::chrono::duration<std::uint64_t, std::nano>::max()), duration::max());
  EXPECT_EQ(as_parameter(real_seconds{std::numeric_limits<double>::infinity()}), duration::max());
  EXPECT_EQ(as_parameter(real_seconds{std::numeric_limits<double>::quiet_NaN()}), 0s);
}

}  // namespace
}  // namespace muster
