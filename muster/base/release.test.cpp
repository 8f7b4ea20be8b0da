#include "muster/base/release.hpp"

#include <gtest/gtest.h>

namespace muster {
namespace {

TEST(a_release, numbered_0_10_does_not_count_as_older_than_0_5) {
  EXPECT_GT(parse_release("0.10.0"), parse_release("0.5.0"));
  EXPECT_GT(parse_release("1.0.0"), parse_release("0.10.0"));
}

TEST(a_release, is_the_same_with_any_patch_number_or_suffix) {
  for (const auto* text : {"0.7", "0.7.0", "0.7.12", "0.7.0-rc1", "0.7.0\n"}) {
    EXPECT_EQ(parse_release(text), (release{0, 7})) << text;
  }
}

TEST(a_release, that_is_malformed_is_refused) {
  for (const auto* text : {"7", "7.", ".7", "7-1", "7.x", "-1.7", "unknown", "1.99999999999"}) {
    EXPECT_FALSE(check_peer_release("b", text)) << text;
  }
}

TEST(a_release, before_the_oldest_peer_is_refused_with_both_versions_and_the_upgrade_step) {
  EXPECT_EQ(
      check_peer_release("b", "0.8.0"),
      fail(errc::incompatible, "'b' runs Muster 0.8.0; this release needs 0.9.0 or later. Upgrade it to 0.9.0 first."));
}

TEST(a_release, from_the_oldest_peer_on_is_accepted) {
  for (const auto* text : {"0.9.0", "0.10.0", "1.0.0"}) EXPECT_TRUE(check_peer_release("b", text)) << text;
}

TEST(a_release, that_a_starting_peer_has_not_announced_yet_is_accepted) { EXPECT_TRUE(check_peer_release("b", "")); }

}  // namespace
}  // namespace muster
