#include "muster/grid/front_end/consul/hcl.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/json/serialize.hpp>
#include <string>

namespace muster::grid::front_end::consul {
namespace {

std::string json_of_hcl(std::string_view text) {
  const auto parsed = parse_hcl(text);
  return parsed ? boost::json::serialize(*parsed) : parsed.error().message;
}

TEST(hcl, values_are_those_of_json) {
  EXPECT_EQ(json_of_hcl(R"(a = -1, "b c" = true d = ["x\"\\", "\u00e9#", ] e = { f = [] })"),
            R"({"a":-1,"b c":true,"d":["x\"\\","é#"],"e":{"f":[]}})");
}

TEST(hcl, comments_and_the_ends_of_lines_do_not_count) {
  EXPECT_EQ(json_of_hcl("# one\r\n// two\r\na /* three\n*/ = [1 // four\n] #"), R"({"a":[1]})");
  EXPECT_EQ(json_of_hcl(" \n"), "{}");
}

TEST(hcl, labels_nest_and_repeated_blocks_are_a_list) {
  EXPECT_EQ(json_of_hcl(R"(a "b" c { d = 1 })"), R"({"a":{"b":{"c":{"d":1}}}})");
  EXPECT_EQ(json_of_hcl("a { n = 1 } a { n = 2 } a = [{ n = 3 }]"), R"({"a":[{"n":1},{"n":2},{"n":3}]})");
}

TEST(hcl, a_here_document_may_be_indented) {
  EXPECT_EQ(json_of_hcl("a = <<END\n x\nEND\nb = <<-END\r\n   y\r\n  END\r\n"), R"({"a":" x\n","b":" y\n"})");
}

TEST(hcl, what_stands_in_braces_after_a_dollar_reaches_a_script_unchanged) {
  EXPECT_EQ(json_of_hcl(R"(a = "\\${H//\\./_} ${N:-"{a} b"}\\")"), R"({"a":"\\${H//\\\\./_} ${N:-\"{a} b\"}\\"})");
  EXPECT_EQ(json_of_hcl("a { b = \"${\"\n}"), R"({"a":{"b":"${"}})");
}

TEST(hcl, it_has_the_escapes_and_numbers_of_go_and_a_later_value_wins) {
  EXPECT_EQ(json_of_hcl(R"(a = "\101\x42\u00e4\xc3\xa4\U0001F600\ud83d\ude00\/" b = 1 b = 0x50)"),
            R"({"a":"ABää😀😀/","b":80})");
}

TEST(hcl, an_error_names_its_line) {
  for (const std::string wrong : {"b", "b = ", "b = word", "b = \"x", "b = \"\\q\"", "b = [1 2]", "b { c = 1", "}",
                                  "a {}", "b = \"\\400\"", "b = \"\\ud800\"", "b = <<END", "/* open", "b = \"\xff\""}) {
    EXPECT_THAT(json_of_hcl("a = 1\n" + wrong), testing::StartsWith("line 2 is not HCL")) << wrong;
  }
  EXPECT_THAT(json_of_hcl("a = " + std::string(100'000, '[')), testing::HasSubstr("at most 32 levels"));
}

}  // namespace
}  // namespace muster::grid::front_end::consul
