#include "muster/grid/node/processes/removed_data.hpp"

#include <climits>
#include <filesystem>

#include <gtest/gtest.h>

#include "muster/grid/node/processes/server_host.test.hpp"

namespace muster::grid::node::processes {
namespace {

using std::chrono::days;
using std::chrono::hours;

class kept_data : public ::testing::Test {
 public:
  std::string remove_server(const removed_data& removed, instant now, const std::string& id = "s") const {
    put_file(scratch.path() / "servers" / id / "orders");
    return removed.keep(servers, id, id, now).value();
  }

  const tests::scratch_directory scratch;
  const directory servers = directory::open_or_make(scratch.path() / "servers").value();
  const directory folder = directory::open_or_make(scratch.path() / "removed").value();
  const instant start{hours{1000}};
};

TEST_F(kept_data, of_a_server_that_is_removed_twice_is_listed_oldest_first) {
  const removed_data removed{folder, days{7}, start};
  const auto first = remove_server(removed, start + std::chrono::seconds{9});
  const auto second = remove_server(removed, start + std::chrono::seconds{10});
  put_file(scratch.path() / "removed/saved-by-hand/orders");
  const auto entries = removed.list();
  ASSERT_EQ(entries.size(), 2U);
  EXPECT_EQ(folder.path_of(entries[0].name), first);
  EXPECT_EQ(folder.path_of(entries[1].name), second);
  EXPECT_EQ(text_of(first + "/orders"), "kept");
}

TEST_F(kept_data, keeps_its_age_across_a_restart_whatever_the_new_clock_says) {
  const removed_data before{folder, days{7}, start};
  remove_server(before, start + days{1});
  before.store_clock(start + days{5});
  for (const instant restart : {instant{}, start + days{900}}) {
    const removed_data after{folder, days{7}, restart};
    EXPECT_FALSE(after.has_expired(after.list().at(0), restart + days{3} - hours{1}));
    EXPECT_TRUE(after.has_expired(after.list().at(0), restart + days{3}));
  }
}

TEST_F(kept_data, stays_in_order_if_the_clock_was_never_stored) {
  const auto first = remove_server({folder, days{7}, start}, start + days{1}, "z");
  const removed_data after{folder, days{7}, start};
  remove_server(after, start + hours{1}, "a");
  EXPECT_EQ(folder.path_of(after.list().at(0).name), first);
}

TEST_F(kept_data, may_belong_to_a_server_with_the_longest_id) {
  EXPECT_EQ(text_of(remove_server({folder, days{7}, start}, start, std::string(NAME_MAX, 'x')) + "/orders"), "kept");
}

TEST(disk_space, is_short_only_below_both_a_tenth_and_a_gibibyte) {
  constexpr std::uintmax_t gibibyte = std::uintmax_t{1} << 30U;
  EXPECT_TRUE(is_short_of_space(9, 100));
  EXPECT_FALSE(is_short_of_space(10, 100));
  EXPECT_TRUE(is_short_of_space(gibibyte - 1, 1000 * gibibyte));
  EXPECT_FALSE(is_short_of_space(gibibyte, 1000 * gibibyte));
}

}  // namespace
}  // namespace muster::grid::node::processes
