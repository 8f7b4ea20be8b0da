#include "muster/grid/node/environment_text.hpp"

#include <gmock/gmock.h>

namespace muster::grid::node {
namespace {

using testing::ElementsAre;

std::vector<std::string> variables_in(std::string_view text) { return parse_environment_text(text).value().variables; }

TEST(environment_text, comments_and_lines_without_a_variable_do_not_count) {
  EXPECT_THAT(variables_in("# a=1\n ;b=2\n\nword\ntwo words=3\n=4\n c = 5 \nexport\td=6\nexport=7\ne="),
              ElementsAre("c=5", "d=6", "export=7", "e="));
}

TEST(environment_text, an_unquoted_value_keeps_quotes_dollars_and_hashes) {
  EXPECT_THAT(variables_in("a=x \"y\" $z #1=2\nb=one\\\ntwo\\ \nc=\\\\\\n\\"),
              ElementsAre("a=x \"y\" $z #1=2", "b=onetwo ", "c=\\n"));
}

TEST(environment_text, quotes_may_span_lines_and_only_double_ones_have_escapes) {
  EXPECT_THAT(variables_in("a=' x\\\ny=1 '\nb=\"\\\"\\$\\n\\\n \" \nc='x' \"y\" z"),
              ElementsAre("a= x\\\ny=1 ", "b=\"$\\n ", "c=xyz"));
}

TEST(environment_text, it_may_come_from_any_editor) {
  EXPECT_THAT(variables_in("\xEF\xBB\xBF"
                           "a=1\r\nb='2\r\n3'\rc=\xE4\r"),
              ElementsAre("a=1", "b=2\n3", "c=\xE4"));
}

TEST(environment_text, a_comment_does_not_become_part_of_a_value_without_a_warning) {
  EXPECT_THAT(parse_environment_text("a='x' # y\nb=#fff\nc=x\t#y\nd='x #y'\ne=x#y\nf= # y\n").value().warning,
              testing::StartsWith("the text after # in line 1, 3, 6 is"));
  EXPECT_EQ(parse_environment_text("# y\na=x\n").value().warning, "");
}

TEST(environment_text, an_error_quotes_no_secret) {
  EXPECT_EQ(parse_environment_text("a=1\nb='s3cret\n").error().message, "the value in line 2 has no closing quote");
  EXPECT_THAT(parse_environment_text({"a\0=\0", 4}).error().message, testing::HasSubstr("UTF-16"));
}

}  // namespace
}  // namespace muster::grid::node
