#include "muster/grid/trust/revocations.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/golden.hpp"

namespace muster::grid::trust {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::int64_t now_ms = 1000;

TEST(revocations, end_the_certificates_of_one_name_up_to_their_time) {
  const revocations list{{"b", 300}};
  EXPECT_TRUE(is_revoked(list, {"b", /*is_server=*/true, 300}));
  EXPECT_TRUE(is_revoked(list, {"b", /*is_server=*/false, 1}));
  EXPECT_FALSE(is_revoked(list, {"b", /*is_server=*/false, 301}));
  EXPECT_FALSE(is_revoked(list, {"c", /*is_server=*/false, 1}));
}

TEST(revocations, are_not_taken_back_by_an_older_list) {
  revocations list{{"b", 300}, {"c", 300}};
  EXPECT_THAT(merge(list, {{"a", 1}, {"b", 200}, {"c", 400}}, now_ms), ElementsAre("a", "c"));
  EXPECT_THAT(merge(list, {}, now_ms), IsEmpty());
  EXPECT_EQ(list, (revocations{{"a", 1}, {"b", 300}, {"c", 400}}));
}

TEST(revocations, do_not_block_a_name_for_years_or_grow_without_bound) {
  revocations list;
  EXPECT_THAT(merge(list, {{"", 1}, {"a", now_ms + 86'400'001}, {"b", -1}, {"c\n", 1}}, now_ms), IsEmpty());
  for (std::size_t i = 0; i < revocations_max; ++i) list[std::to_string(i)] = 1;
  EXPECT_THAT(merge(list, {{"0", 2}, {"new", 2}}, now_ms), ElementsAre("0"));
}

TEST(revocations, have_their_golden_bytes) {
  const auto stored = tests::golden("trust-1")["revocations"];
  EXPECT_EQ(encode_revocations({{"b", 300}}), stored);
  EXPECT_EQ(decode_revocations(stored), (revocations{{"b", 300}}));
  EXPECT_THAT(decode_revocations({}), IsEmpty());
}

}  // namespace
}  // namespace muster::grid::trust
