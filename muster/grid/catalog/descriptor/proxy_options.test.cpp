#include "muster/grid/catalog/descriptor/proxy_options.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace muster::grid::catalog::descriptor {
namespace {

TEST(proxy_options, an_empty_text_gives_the_defaults) {
  EXPECT_EQ(parse_proxy_options("").value(), proxy_options{});
  EXPECT_EQ(parse_proxy_options("  \t").value(), proxy_options{});
}

TEST(proxy_options, are_read_in_any_order) {
  const auto parsed = parse_proxy_options("-s -e 1.0 -o -f facet -p 1.0").value();
  EXPECT_EQ(parsed, (proxy_options{.facet = "facet", .mode = proxy_mode::oneway, .secure = true, .encoding = {1, 0}}));
}

TEST(proxy_options, may_quote_a_facet) {
  EXPECT_EQ(parse_proxy_options(R"(-f "a \"b\" c" -d)").value().facet, "a \"b\" c");
  EXPECT_EQ(parse_proxy_options("-f 'a b'").value().facet, "a b");
}

TEST(proxy_options, an_error_quotes_the_invalid_text) {
  for (const auto* text :
       {"-x", "oneway", "-f", "-e", "-e 2.0", "-e 1", "-e 1.1.1", "-f \"open", ":tcp", "@ adapter"}) {
    const auto parsed = parse_proxy_options(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_EQ(parsed.error().code, errc::invalid_argument);
    EXPECT_NE(parsed.error().message.find(text), std::string::npos) << parsed.error().message;
  }
}

RC_GTEST_PROP(proxy_options, any_text_is_parsed_or_refused, (const std::string& text)) {
  RC_ASSERT((parse_proxy_options(text).has_value() || !text.empty()));
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor
