#include "muster/base/control_characters.hpp"

#include <gtest/gtest.h>

#include "muster/base/log_line.hpp"

namespace muster {
namespace {

TEST(control_characters, include_the_second_range_and_stray_bytes) {
  for (const char* text : {"a\x1b", "\x7f", "\u0080", "\u009b", "\u009f", "\x9b", "\t"}) {
    EXPECT_TRUE(has_control_character(text)) << printable(text);
  }
  // The last two have bytes of that range inside a character.
  for (const char* text : {"", "a b~", "\u00a0", "ß", "€"}) EXPECT_FALSE(has_control_character(text)) << text;
}

TEST(control_characters, do_not_reach_a_terminal) {
  EXPECT_EQ(printable("ß\t\x1b\u009b\x9b"), "ß\t\\x1b\\xc2\\x9b\\x9b");
}

TEST(control_characters, do_not_reach_a_log) {
  EXPECT_EQ(to_log_line(event{severity::info, "e"}.with("a", "ß\u009b").with("b", "\x85").with("c", "ß")),
            R"(event=e a="ß\xc2\x9b" b="\x85" c=ß)");
}

TEST(control_characters, are_escapes_in_json) {
  EXPECT_EQ(escape_controls_in_json("{\n \"\x7f\": \"\u0085\u00a0ß\"}"), "{\n \"\\u007f\": \"\\u0085\u00a0ß\"}");
}

}  // namespace
}  // namespace muster
