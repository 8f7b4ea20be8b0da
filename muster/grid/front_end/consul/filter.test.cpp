#include "muster/grid/front_end/consul/filter.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <boost/json/parse.hpp>
#include <initializer_list>
#include <string>

namespace muster::grid::front_end::consul {
namespace {

constexpr std::string_view filtered_entry = R"({
  "Node": {"Node": "n1", "Meta": null, "TaggedAddresses": {"lan": "10.0.0.1"}},
  "Service": {"ID": "web-1", "Address": "", "Port": 80, "Tags": ["prod", "v1.2", "/shop"], "EnableTagOverride": false,
              "Meta": {"env": "live", "a-b": "1", "a/b~c": "x", "a.b": "y", "text": "\"é€😀\\\n"},
              "Index": 18446744073709551615, "Share": 0.1, "Proxy": {}},
  "Checks": [{"Status": "passing", "ServiceTags": []}, {"Status": "critical", "ServiceTags": ["prod"]}],
  "None": []})";

/// Returns "true", "false" or the message of the failure.
std::string outcome_of(std::string_view text, const boost::json::value& entry = boost::json::parse(filtered_entry)) {
  const auto holds = filter::parse(text).and_then([&](const filter& parsed) { return parsed.matches(entry); });
  if (!holds) return holds.error().message;
  return *holds ? "true" : "false";
}

void expect_outcome(std::string_view wanted, std::initializer_list<std::string_view> texts) {
  for (const auto text : texts) EXPECT_THAT(outcome_of(text), testing::HasSubstr(std::string{wanted})) << text;
}
void expect_verdict(bool wanted, std::initializer_list<std::string_view> texts) {
  for (const auto text : texts) EXPECT_EQ(outcome_of(text), wanted ? "true" : "false") << text;
}

std::string repeated_text(std::string_view text, std::size_t count) {
  std::string out;
  for (std::size_t i = 0; i < count; ++i) out += text;
  return out;
}

TEST(filter, the_empty_text_matches_everything) { expect_verdict(true, {""}); }

TEST(filter, a_value_is_read_as_the_type_of_its_field) {
  expect_verdict(true, {"Service.ID == web-1", R"(Service.ID=="web-1")", "Service.ID == `web-1`", "Service.Port == 80",
                        R"(Service.Port == "0x50")", "Service.Port != -80", "Service.EnableTagOverride == false",
                        "Service.EnableTagOverride != T", "Service.Share == 0.1", "Service.Meta.a-b == 1",
                        "Service.Index == 18446744073709551615", "Node.TaggedAddresses.lan == 10.0.0.1"});
  expect_verdict(false, {"Service.ID == WEB-1", "Service.Port != 80", "Service.Meta.a-b == 1.0"});
}

TEST(filter, any_and_all_test_the_elements_of_a_list_or_map) {
  expect_verdict(true, {"any Checks as c { c.Status == critical and any c.ServiceTags as t { t == prod } }",
                        "any Service.Meta as key { key == env }", "any Service.Meta as _, v { v == live }",
                        "any Service.Tags as i, t { i == 1 and t == v1.2 }", "all None as x { x == 1 }",
                        "all Node.Meta as key { key == 1 }", "all not in Service.Tags"});
  expect_verdict(false, {"all Checks as c { c.Status == passing }", "any None as x { x == 1 }",
                         "any Service.TaggedAddresses as key { key == lan }"});
  expect_outcome("no list or map", {"any Service.ID as x { x == 1 }", "any Nothing as x { x == 1 }"});
  expect_outcome("begins with 'a'", {"any Checks as a { any Checks as b { b.Status == x } }"});
}

TEST(filter, what_is_absent_is_nil) {
  expect_verdict(true, {"Node.Meta is nil", "Service.Meta.other is nil", "Service.Connect is nil", "None is not nil"});
}

TEST(filter, double_quotes_have_escapes_and_backticks_have_none) {
  expect_verdict(true, {R"(Service.Meta.text == "\"\u00e9\u20ac\U0001F600\\\n")", R"(Service.ID == "\x77\145b\u002d1")",
                        R"(`\` in Service.Meta.text)"});
  expect_outcome("needs an escape",
                 {R"(A == "\d")", R"(A == "\x7")", R"(A == "\ud800")", R"(A == "\777")", "A == \"\\"});
}

TEST(filter, selectors_have_dots_brackets_or_are_pointers) {
  expect_verdict(true, {R"(Service.Meta["a.b"] == y)", "Service[ `Meta` ].env == live", R"("/Service/Port" == 80)",
                        R"("/Service/Meta/a~1b~0c" == x)", R"("/shop" in "/Service/Tags")", "Service.Tags.0 == prod",
                        "Checks.1.Status == critical", "Service.Tags.9 is empty"});
}

TEST(filter, in_finds_an_element_a_key_or_a_substring) {
  expect_verdict(true,
                 {"prod in Service.Tags", "v1.2 in Service.Tags", "pro not in Service.Tags", "env in Service.Meta",
                  "Service.Tags contains prod", "Service.Meta not contains live", "eb in Service.ID"});
  expect_verdict(false, {"PROD in Service.Tags", "Service.Tags not contains prod", "x in None"});
}

TEST(filter, strings_lists_and_maps_can_be_empty) {
  expect_verdict(true, {"Service.Address is empty", "None is empty", "Node.Meta is empty", "Service.Meta is not empty",
                        "Service.Tags is not empty", "Service.TaggedAddresses is empty"});
  expect_verdict(false, {"Service.ID is empty", "None is not empty"});
}

TEST(filter, a_pattern_matches_anywhere_unless_it_is_anchored) {
  expect_verdict(
      true, {R"(Service.ID matches `b-\d`)", R"re(Service.ID matches "(?i)^WEB")re", "Service.ID not matches `^eb`"});
  expect_outcome("regular expression at position 11", {"A matches `(`", R"(A matches `(a)\1`)", "A matches `\xff`"});
}

TEST(filter, a_pattern_that_makes_other_engines_backtrack_ends) {
  const boost::json::value entry = boost::json::object{{"A", std::string(100'000, 'a') + "!"}};
  EXPECT_EQ(outcome_of("A matches `^(a+)+$`", entry), "false");
}

TEST(filter, a_selector_through_a_list_holds_if_it_does_for_any_element) {
  expect_verdict(true, {"Checks.Status == passing", "Checks.Status != passing", "prod in Checks.ServiceTags",
                        "prod not in Checks.ServiceTags", "Checks.ServiceTags is empty"});
  expect_verdict(false, {"Checks.Status == warning", "not Checks.Status == passing", "None.A == 1", "None.A != 1"});
}

TEST(filter, a_missing_key_of_a_map_is_absent) {
  expect_verdict(true, {"Service.Meta.x != 1", "Service.Meta.x is empty", "a not in Service.Meta.x", "Node.Meta.x != 1",
                        "Service.Meta.x not matches `.*`", "Service.TaggedAddresses.lan.Port != 1"});
  expect_verdict(false, {R"(Service.Meta.x == "")", "Service.Meta.x is not empty", "a in Service.Meta.x",
                         "Service.Meta.x matches `.*`", R"(Service.Meta.Kind == "")"});
}

TEST(filter, fields_that_consul_omits_have_their_zero_value) {
  expect_verdict(true, {R"(Service.Kind == "")", R"(Service.Kind != "connect-proxy")", "Service.Kind is empty",
                        "Service.Connect.Native == false", "Service.Proxy.DestinationServiceName != web"});
  expect_verdict(false, {"Service.Connect.Native == true", "Service.Kind matches proxy"});
}

TEST(filter, not_binds_before_and_which_binds_before_or) {
  expect_verdict(true, {"Service.Port == 80 or Service.Port == 1 and Service.Port == 2", "not not Service.Port == 80",
                        "not (Service.Port == 80 and Service.Port == 1)", " (\n(Service.Port == 80)\t) "});
  expect_verdict(false, {"(Service.Port == 80 or Service.Port == 1) and Service.Port == 2",
                         "not Service.Port == 80 and Service.Port == 1"});
}

TEST(filter, an_unknown_selector_fails_even_if_the_rest_decides) {
  EXPECT_EQ(outcome_of("Service.Port == 80 or Service.Prot == 1"),
            "the filter's selector 'Service.Prot' is not valid, because there is no field 'Prot'");
  expect_outcome("is not valid", {"service.ID == 1", "Checks.State == 1", "Service.Meta.env.x == 1", "notes == 1"});
}

TEST(filter, a_test_must_suit_the_type_of_its_field) {
  expect_outcome("the filter's field", {"Service.Port == abc", "Service.Port == nan", "Service.Port is empty",
                                        "8 in Service.Port", "Service.Tags == prod", "Service.Tags matches p",
                                        "Service.EnableTagOverride == no", "Service != 1", "passing in Checks"});
}

TEST(filter, a_mistake_in_the_syntax_is_reported_with_its_position) {
  EXPECT_EQ(outcome_of("A == 1 AND B == 2"), "the filter needs 'and', 'or' or the end at position 8");
  EXPECT_EQ(outcome_of(R"(A == 1 or "B" == 2)"), "the filter needs a selector at position 11");
  expect_outcome("the filter needs", {" ", "A", "A =", "A ==", "A == 'a'", "A == \"a", "A. == 1", "A[b] == 1", "A[`b`",
                                      "(A == 1", "A == 1)", "A is", "A not == 1", "a in", "A == 1 and", "not", "()"});
}

TEST(filter, length_nesting_and_patterns_have_limits) {
  const auto nested = [](std::size_t depth) {
    return std::string(depth, '(') + "None is empty" + std::string(depth, ')');
  };
  const auto patterns = [](std::size_t count) {
    return repeated_text("Node.Node matches n and ", count) + "None is empty";
  };
  expect_verdict(true, {nested(filter::nesting_max), patterns(filter::patterns_max),
                        repeated_text("None is empty or ", 400) + "None is empty"});
  expect_outcome("32 levels", {nested(filter::nesting_max + 1), repeated_text("not ", 2000)});
  expect_outcome("16 times", {patterns(filter::patterns_max + 1)});
  expect_outcome("8192 bytes", {std::string(filter::text_bytes_max + 1, ' ')});
  expect_outcome("too large", {R"(A matches `\pL{1000}`)"});
}

}  // namespace
}  // namespace muster::grid::front_end::consul
