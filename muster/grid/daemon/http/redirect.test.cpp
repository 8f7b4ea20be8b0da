#include "muster/grid/daemon/http/redirect.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::grid::daemon {
namespace {

TEST(redirect, is_resolved_in_each_form) {
  const std::string base = "https://a:1/b/c?d/e";
  EXPECT_EQ(resolve_location(base, "http://x/y"), "http://x/y");
  EXPECT_EQ(resolve_location(base, "//x/y"), "https://x/y");
  EXPECT_EQ(resolve_location(base, "/x"), "https://a:1/x");
  EXPECT_EQ(resolve_location(base, "?x"), "https://a:1/b/c?x");
  EXPECT_EQ(resolve_location(base, "../x"), "https://a:1/x");
  EXPECT_EQ(resolve_location(base, "./x/.?../y"), "https://a:1/b/x/?../y");
  EXPECT_EQ(resolve_location(base, "../../../x//..y/z/.."), "https://a:1/x//..y/");
  EXPECT_EQ(resolve_location(base, "HTTP://x/y/../z#f"), "http://x/z");
  EXPECT_EQ(resolve_location(base, "ftp://x/y"), "ftp://x/y");
  EXPECT_EQ(resolve_location("http://a/b?c", "#f"), "http://a/b?c");
  EXPECT_EQ(resolve_location("http://a", "x"), "http://a/x");
}

TEST(redirect, has_its_spaces_and_other_bytes_escaped) {
  for (const char* location : {"/my café%21", "http://a/my café%21"}) {
    // The case of the hexadecimal digits depends on the version of libcurl.
    EXPECT_THAT(resolve_location("http://a/", location).value(),
                testing::AnyOf("http://a/my%20caf%C3%A9%21", "http://a/my%20caf%c3%a9%21"));
  }
}

TEST(redirect, may_come_from_a_url_that_only_stored_checks_have) {
  EXPECT_EQ(resolve_location("http://a_b:1/c[1]/100%/d?q={x}", "e"), "http://a_b:1/c[1]/100%/e");
  EXPECT_EQ(resolve_location("http://[fe80::1%eth0]:1/", "e"), "http://[fe80::1%25eth0]:1/e");
}

TEST(redirect, to_something_that_is_no_url_is_refused) {
  for (const char* location : {"tcp:1", "http://", "http://a:b/"}) {
    EXPECT_EQ(resolve_location("http://a/", location), std::nullopt) << location;
  }
}

}  // namespace
}  // namespace muster::grid::daemon
