#include "muster/base/uuid.hpp"

#include <set>

#include <gtest/gtest.h>

namespace {

using muster::errc;
using muster::prng;
using muster::uuid;

TEST(uuid, random_ones_are_version_4_and_read_back_from_their_text) {
  prng source{/*seed=*/42};
  std::set<uuid> ids;
  for (int i = 0; i < 1000; ++i) {
    const auto id = uuid::random(source);
    const auto text = id.str();
    EXPECT_EQ(text[14], '4') << text;                                                    // the version digit
    EXPECT_NE(std::string_view{"89ab"}.find(text[19]), std::string_view::npos) << text;  // the RFC 4122 variant
    const auto parsed = uuid::parse(text);
    ASSERT_TRUE(parsed.has_value());
    EXPECT_EQ(*parsed, id);
    ids.insert(id);
  }
  EXPECT_EQ(ids.size(), 1000U);
}

TEST(uuid, malformed_text_is_refused_and_quoted) {
  for (const auto* text :
       {"", "0123", "01234567-89ab-4cde-8f01-23456789abcg", "0123456789ab-4cde-8f01-23456789abcd0-"}) {
    const auto parsed = uuid::parse(text);
    ASSERT_FALSE(parsed.has_value()) << text;
    EXPECT_EQ(parsed.error().code, errc::invalid_argument);
    EXPECT_NE(parsed.error().message.find(text), std::string::npos);
  }
}

TEST(uuid, is_read_in_either_case_and_written_in_lower_case_with_its_octets_in_order) {
  const uuid id{{0x01, 0x23, 0x45, 0x67, 0x89, 0xab, 0x4c, 0xde, 0x8f, 0x01, 0x23, 0x45, 0x67, 0x89, 0xab, 0xcd}};
  EXPECT_EQ(id.str(), "01234567-89ab-4cde-8f01-23456789abcd");
  EXPECT_EQ(uuid::parse("01234567-89AB-4CDE-8F01-23456789abcd").value(), id);
}

TEST(uuid, has_dashes_and_no_braces) {
  for (const auto* text : {"0123456789ab4cde8f0123456789abcd", "{01234567-89ab-4cde-8f01-23456789abcd}",
                           "{0123456789ab4cde8f0123456789abcd}  ", "0123456789ab4cde8f0123456789abcd0123"}) {
    EXPECT_FALSE(uuid::parse(text).has_value()) << text;
  }
}

TEST(uuid, a_default_constructed_one_is_all_zeros_and_counts_as_none) {
  EXPECT_TRUE(uuid{}.is_none());
  EXPECT_EQ(uuid{}.str(), "00000000-0000-0000-0000-000000000000");
}

}  // namespace
