#include "muster/base/url.hpp"

#include <tuple>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace muster {
namespace {

auto parts_of_url(std::string_view text) {
  const auto url = split_url(text).value_or(url_parts{false, "refused", "", ""});
  return std::tuple{url.has_tls, url.authority, url.target, url.fragment};
}

auto parts_of_authority(std::string_view text) {
  const auto authority = split_authority(text);
  return std::tuple{authority.host, authority.has_brackets, authority.port.value_or("none")};
}

TEST(url, has_an_authority_up_to_the_path_the_query_or_the_fragment) {
  EXPECT_EQ(parts_of_url("https://a:1/b?c#d"), std::tuple(true, "a:1", "/b?c", "#d"));
  EXPECT_EQ(parts_of_url("http://a?b/c"), std::tuple(false, "a", "?b/c", ""));
  EXPECT_EQ(parts_of_url("http://a#b/c?d"), std::tuple(false, "a", "", "#b/c?d"));
  EXPECT_EQ(parts_of_url("http://"), std::tuple(false, "", "", ""));
}

TEST(url, needs_http_or_https_in_lower_case) {
  for (const char* text : {"", "a:1", "//a", "http:/a", "HTTP://a", "ftp://a", " http://a"}) {
    EXPECT_FALSE(split_url(text)) << text;
  }
}

TEST(url, keeps_characters_that_stored_checks_may_have) {
  EXPECT_EQ(parts_of_url("http://a/b|c^[1]?d={\"e\"}&f=100%"), std::tuple(false, "a", "/b|c^[1]?d={\"e\"}&f=100%", ""));
}

TEST(url, has_its_port_after_the_last_colon_outside_brackets) {
  EXPECT_EQ(parts_of_authority("a"), std::tuple("a", false, "none"));
  EXPECT_EQ(parts_of_authority("a:"), std::tuple("a", false, ""));
  EXPECT_EQ(parts_of_authority("a:+80"), std::tuple("a", false, "+80"));
  EXPECT_EQ(parts_of_authority("[::1]"), std::tuple("::1", true, "none"));
  EXPECT_EQ(parts_of_authority("[fe80::1%eth0]:80"), std::tuple("fe80::1%eth0", true, "80"));
  EXPECT_EQ(parts_of_authority("::1:80"), std::tuple("::1", false, "80"));
  EXPECT_EQ(parts_of_authority("[:80"), std::tuple("[", false, "80"));
}

TEST(url, splits_a_target_before_it_undoes_the_escapes) {
  const auto target = decode_target("/a%2Fb/c+d?e=f+g&e=%26&h").value_or(parsed_target{});
  EXPECT_EQ(target.segments, (std::vector<std::string>{"a/b", "c+d"}));
  EXPECT_EQ(target.values_of("e"), (std::vector<std::string>{"f g", "&"}));
  EXPECT_EQ(target.values_of("h"), std::vector<std::string>{""});
}

TEST(url, refuses_a_target_without_a_slash_or_with_a_malformed_escape) {
  for (const char* text : {"", "a", "?a", "/%", "/%4", "/%4/1", "/%-1", "/?a=%zz"}) {
    EXPECT_FALSE(decode_target(text)) << text;
  }
}

RC_GTEST_PROP(url, escapes_lose_no_byte, ()) {
  const auto text = *rc::gen::container<std::string>(rc::gen::arbitrary<char>());
  RC_ASSERT(percent_decode(percent_encode(text)).value_or("refused") == text);
}

}  // namespace
}  // namespace muster
