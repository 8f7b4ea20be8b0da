#include "muster/grid/catalog/release.hpp"

#include <algorithm>

#include <gtest/gtest.h>

namespace muster::catalog {
namespace {

TEST(a_release, numbered_0_10_does_not_count_as_older_than_0_5) {
  constexpr release tenth{0, 10};
  EXPECT_EQ(to_string(std::max(tenth, release{0, 5})), "0.10");
  EXPECT_TRUE(is_at_least("0.10.0", {0, 5}));
  EXPECT_FALSE(is_at_least("0.5.0", tenth));
  EXPECT_TRUE(is_at_least("1.0.0", tenth));
}

TEST(a_release, is_the_same_with_any_patch_number_or_suffix) {
  for (const auto* text : {"0.7", "0.7.0", "0.7.12", "0.7.0-rc1", "0.7.0\n"}) {
    EXPECT_EQ(parse_release(text), (release{0, 7})) << text;
  }
}

TEST(a_release, that_is_missing_or_malformed_has_no_features) {
  for (const auto* text : {"", "7", "7.", ".7", "7-1", "7.x", "-1.7", "unknown", "1.99999999999"}) {
    EXPECT_TRUE(is_at_least(text, any_release)) << text;
    EXPECT_FALSE(is_at_least(text, release_with::http_api)) << text;
  }
}

}  // namespace
}  // namespace muster::catalog
