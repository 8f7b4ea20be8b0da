// Tests messages between two builds of a program. The later build (namespace `after`) has added members at the end of
// the aggregates of the earlier build (namespace `before`).

#include <gtest/gtest.h>

#include "muster/message/test_content.hpp"

namespace muster::message::testing {
namespace {

namespace before {

struct item {
  std::string name;
};
struct order {
  static constexpr std::string_view message_name = "test.order";
  std::string customer;
  std::vector<item> items;
  std::int32_t member_after_items{0};
};
struct empty {
  static constexpr std::string_view message_name = "test.grows";
};

}  // namespace before

namespace after {

struct item {
  std::string name;
  std::int32_t count{1};
  std::optional<std::string> note;
};
struct order {
  static constexpr std::string_view message_name = "test.order";
  std::string customer;
  std::vector<item> items;
  std::int32_t member_after_items{0};
  std::string currency{"EUR"};
  std::map<std::string, std::string> labels;
};
struct extended {
  static constexpr std::string_view message_name = "test.grows";
  std::string product{"nothing"};
};

}  // namespace after

TEST(message_of_a_later_build, is_read_without_the_members_that_were_added) {
  const after::order sent{"ann", {{"tea", 2, "hot"}, {"cake", 1, {}}}, 7, "USD", {{"a", "b"}}};
  const auto decoded = decode_message<before::order>(encode_message(sent));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->customer, "ann");
  ASSERT_EQ(decoded->items.size(), 2U);
  EXPECT_EQ(decoded->items[1].name, "cake") << "the added members are skipped in each nested aggregate";
  EXPECT_EQ(decoded->member_after_items, 7);
}

TEST(message_of_an_earlier_build, leaves_added_members_at_their_defaults) {
  const before::order sent{"ann", {{"tea"}, {"cake"}}, 7};
  const auto decoded = decode_message<after::order>(encode_message(sent));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->customer, "ann");
  ASSERT_EQ(decoded->items.size(), 2U);
  EXPECT_EQ(decoded->items[0].name, "tea");
  EXPECT_EQ(decoded->items[0].count, 1);
  EXPECT_EQ(decoded->items[1].name, "cake");
  EXPECT_FALSE(decoded->items[1].note);
  EXPECT_EQ(decoded->member_after_items, 7);
  EXPECT_EQ(decoded->currency, "EUR");
  EXPECT_TRUE(decoded->labels.empty());
}

TEST(message_of_an_earlier_build, may_have_had_no_members_at_all) {
  const auto decoded = decode_message<after::extended>(encode_message(before::empty{}));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->product, "nothing");
  EXPECT_TRUE(decode_message<before::empty>(encode_message(after::extended{"more"})));
}

TEST(message_of_a_later_build, with_an_unknown_content_version_is_rejected) {
  bytes content = encode_message(before::order{"ann", {}, 7});
  content[0] = content_version + 1;
  EXPECT_FALSE(decode_message<before::order>(content));
}

TEST(message_of_an_earlier_build, is_rejected_if_it_ends_within_a_member) {
  bytes content = encode_message(before::order{"ann", {}, 7});
  content.pop_back();
  --content[1];  // this byte is the size of the aggregate, which is now one byte shorter
  EXPECT_FALSE(decode_message<after::order>(content));
}

}  // namespace
}  // namespace muster::message::testing
