#include "muster/grid/replication/journal/change_log.hpp"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

namespace muster::grid::replication {
namespace {

log_entry entry(std::uint64_t number, std::size_t size_bytes = 10) {
  return {serial{number}, shared_bytes{bytes(size_bytes, 7)}};
}

change_log filled_log(std::uint64_t first, std::uint64_t last) {
  change_log out{serial{first - 1}};
  for (std::uint64_t i = first; i <= last; ++i) {
    out.append(entry(i));
  }
  return out;
}

TEST(change_log, accepts_only_entries_that_have_no_gap_and_end_at_the_last_change) {
  EXPECT_TRUE(change_log::from_entries({entry(4), entry(5)}, serial{5}));
  EXPECT_FALSE(change_log::from_entries({entry(4), entry(5)}, serial{6}));
  EXPECT_FALSE(change_log::from_entries({entry(4), entry(6)}, serial{6}));
  EXPECT_FALSE(change_log::from_entries({entry(1), entry(2)}, serial{1}));
  EXPECT_EQ(change_log::from_entries({}, serial{9})->first(), serial{10});
}

TEST(change_log, reaches_back_to_a_serial_if_it_holds_all_later_changes) {
  const auto log = filled_log(5, 9);
  EXPECT_TRUE(log.reaches_back_to(serial{4}));
  EXPECT_FALSE(log.reaches_back_to(serial{3}));
  EXPECT_TRUE(log.reaches_back_to(serial{9}));
}

TEST(change_log, copies_at_least_one_change_and_respects_the_byte_and_count_limits) {
  const auto log = filled_log(5, 9);
  std::vector<log_entry> out;
  log.copy_after(serial{5}, /*bytes_max=*/1, out);
  ASSERT_EQ(out.size(), 1U);
  EXPECT_EQ(out[0].number, serial{6});
  out.clear();
  log.copy_after(serial{4}, /*bytes_max=*/25, out);
  EXPECT_EQ(out.size(), 2U);
  out.clear();
  log.copy_after(serial{4}, /*bytes_max=*/1000, out, /*count_max=*/3);
  EXPECT_EQ(out.size(), 3U);
  out.clear();
  log.copy_after(serial{9}, /*bytes_max=*/100, out);
  EXPECT_TRUE(out.empty());
}

TEST(change_log, keeps_needed_changes_beyond_the_soft_bound_but_not_the_hard_one) {
  const auto log = filled_log(1, 100);
  change_log::bounds limits{.entries_max = 10,
                            .bytes_max = 1'000'000,
                            .bytes_hard_max = 1'000'000,
                            .keep_after = serial{100},
                            .always_keep_after = serial{100}};
  EXPECT_EQ(log.trim_point(limits, {}), serial{91});
  limits.keep_after = serial{40};  // a slave still needs the changes after 40
  EXPECT_EQ(log.trim_point(limits, {}), serial{41});
  limits.bytes_max = 100;
  limits.bytes_hard_max = 300;
  EXPECT_EQ(log.trim_point(limits, {}), serial{71});
  limits.always_keep_after = serial{20};  // the changes after 20 are unacknowledged
  EXPECT_EQ(log.trim_point(limits, {}), serial{21}) << "unacknowledged changes are kept even beyond the hard bound";
}

TEST(change_log, erases_a_long_log_that_is_no_longer_needed_little_by_little) {
  const auto log = filled_log(1, 100);
  change_log::bounds limits{.entries_max = 10,
                            .bytes_max = 1'000'000,
                            .bytes_hard_max = 1'000'000,
                            .keep_after = serial{100},
                            .always_keep_after = serial{100},
                            .trim_entries_max = 20};
  EXPECT_EQ(log.trim_point(limits, {entry(101), entry(102)}), serial{23});
  limits.bytes_max = limits.bytes_hard_max = 300;
  EXPECT_EQ(log.trim_point(limits, {}), serial{71}) << "the hard bound applies immediately";
}

RC_GTEST_PROP(change_log, keeps_its_bounds_and_never_trims_changes_that_it_must_keep, ()) {
  const auto random_below = [](int max) { return static_cast<std::uint64_t>(*rc::gen::inRange(0, max)); };
  change_log log;
  for (int step = 0; step < 20; ++step) {
    std::vector<log_entry> added;
    for (std::uint64_t i = random_below(5); i > 0; --i) {
      added.push_back(entry(log.last().value() + added.size() + 1, random_below(30)));
    }
    const std::uint64_t end = log.last().value() + added.size();
    const change_log::bounds limits{.entries_max = 10,
                                    .bytes_max = 150,
                                    .bytes_hard_max = 400,
                                    .keep_after = serial{random_below(static_cast<int>(end) + 1)},
                                    .always_keep_after = serial{random_below(static_cast<int>(end) + 1)}};
    const serial keep_from = log.trim_point(limits, added);
    RC_ASSERT(keep_from.value() <= std::max(limits.always_keep_after.value() + 1, log.first().value()));
    for (auto& entry : added) {
      log.append(std::move(entry));
    }
    log.trim_below(keep_from);
    RC_ASSERT(log.last() == serial{end});
    const bool may_be_trimmed = log.first() <= limits.always_keep_after && log.size() > 0;
    // Each step adds up to 4 entries, and never trims those, even if the log exceeds `bytes_hard_max`.
    RC_ASSERT((!may_be_trimmed || log.held_bytes() <= limits.bytes_hard_max || log.first().value() > end - 5));
  }
}

}  // namespace
}  // namespace muster::grid::replication
