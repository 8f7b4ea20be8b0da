#include "muster/base/utf8.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace muster {
namespace {

RC_GTEST_PROP(utf8, accepts_every_encoded_character_and_refuses_it_when_truncated, ()) {
  auto code_point = *rc::gen::inRange<std::uint32_t>(0, 0x110000);
  if (code_point >= 0xd800 && code_point <= 0xdfff) code_point = 0xfffd;
  std::string text;
  append_utf8(text, static_cast<char32_t>(code_point));
  RC_ASSERT(utf8_length(text) == text.size());
  RC_ASSERT(utf8_length(std::string_view{text}.substr(0, text.size() - 1)) == 0U);
}

TEST(utf8, refuses_overlong_forms_surrogates_and_values_above_the_last_code_point) {
  for (const char* text : {"\xc0\x80", "\xc1\xbf", "\xe0\x9f\xbf", "\xed\xa0\x80", "\xf0\x8f\xbf\xbf",
                           "\xf4\x90\x80\x80", "\xf5\x80\x80\x80", "\x80", "\xff", "\xc3(", ""}) {
    EXPECT_EQ(utf8_length(text), 0U) << text;
  }
  EXPECT_EQ(utf8_length("\xf4\x8f\xbf\xbf"), 4U);
}

TEST(utf8, finds_the_longest_valid_prefix) {
  EXPECT_EQ(utf8_prefix_length("na\xc3\xafve"), 6U);
  EXPECT_EQ(utf8_prefix_length("ab\xc3"), 2U);
  EXPECT_EQ(utf8_prefix_length(std::string_view{"a\0b", 3}), 3U);
}

TEST(utf8, drops_only_a_whole_byte_order_mark_at_the_start) {
  EXPECT_EQ(without_byte_order_mark("\uFEFF\uFEFFx"), "\uFEFFx");
  EXPECT_EQ(without_byte_order_mark("\uFEFF"), "");
  for (const char* text : {"", "x\uFEFF", "\xEF\xBB"}) EXPECT_EQ(without_byte_order_mark(text), text);
}

TEST(utf8, escapes_each_invalid_byte_and_keeps_the_rest) {
  EXPECT_EQ(escape_invalid_utf8("na\xc3\xafve \\"), "na\xc3\xafve \\");
  EXPECT_EQ(escape_invalid_utf8("\xff-\xfe-\xe2\x82"), R"(\xff-\xfe-\xe2\x82)");
}

}  // namespace
}  // namespace muster
