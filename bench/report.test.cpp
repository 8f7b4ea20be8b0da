#include "bench/report.hpp"

#include <stdexcept>
#include <string>

#include <gtest/gtest.h>

namespace muster::bench {
namespace {

TEST(median, is_the_middle_sample_or_the_mean_of_the_two_middle_samples) {
  EXPECT_DOUBLE_EQ(median({4, 1, 3, 2}), 2.5);
  EXPECT_DOUBLE_EQ(median({9, 1, 5}), 5);
}

TEST(geometric_mean, lets_a_gain_cancel_a_loss_by_the_same_factor) {
  EXPECT_NEAR(geometric_mean({4, 0.25}), 1, 1e-12);
  EXPECT_NEAR(geometric_mean({1, 2, 4}), 2, 1e-12);
}

TEST(quantile, is_the_smallest_sample_with_the_given_fraction_of_samples_at_or_below_it) {
  EXPECT_DOUBLE_EQ(quantile({10, 20, 30, 40}, 0.5), 20);
  EXPECT_DOUBLE_EQ(quantile({10, 20, 30, 40}, 0.99), 40);
  EXPECT_DOUBLE_EQ(quantile({7}, 0.001), 7);
  EXPECT_THROW((void)quantile({}, 0.5), std::runtime_error);
}

TEST(ratio, is_the_median_of_the_quotients_if_the_samples_come_in_pairs) {
  EXPECT_DOUBLE_EQ(*ratio({10, 30, 90}, {10, 10, 10}), 3);
  EXPECT_DOUBLE_EQ(*ratio({10, 30, 90}, {15}), 2);
  EXPECT_FALSE(ratio({10}, {}));
  EXPECT_FALSE(ratio({10}, {0}));
}

TEST(target, has_no_verdict_without_the_required_samples) {
  row line{.measurement = "m", .label = "w", .unit = "1/s"};
  EXPECT_FALSE(is_met(line, at_least(2, times_stock)));
  line.muster = {20};
  EXPECT_FALSE(is_met(line, at_least(2, times_stock)));
  line.stock = {10};
  EXPECT_EQ(is_met(line, at_least(2, times_stock)), true);
  EXPECT_EQ(is_met(line, at_most(1.9, times_stock)), false);
  EXPECT_EQ(is_met(line, at_most(20, absolute)), true);
}

TEST(table, shows_a_dash_for_values_that_were_not_measured) {
  row line{.measurement = "m", .label = "locate", .unit = "1/s"};
  line.muster = {1234};
  line.targets = {at_least(1.9, times_stock)};
  EXPECT_NE(as_table({line}).find("| locate | 1/s | – | 1234 | – | – | – | ≥ 1.9 × stock | – |"), std::string::npos);
}

TEST(table, uses_the_given_column_names) {
  row line{.measurement = "m", .label = "find", .unit = "1/s"};
  line.targets = {at_least(3, times_stock), at_least(0.7, times_constant)};
  const auto table = as_table({line}, {.stock = "pg", .constant = "limit"});
  EXPECT_NE(table.find("| pg | muster | muster / pg | limit | muster / limit |"), std::string::npos);
  EXPECT_NE(table.find("≥ 3 × pg, ≥ 0.7 × limit"), std::string::npos);
}

}  // namespace
}  // namespace muster::bench
