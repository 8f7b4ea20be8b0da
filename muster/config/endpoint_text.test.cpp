#include "muster/config/endpoint_text.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace muster::config {
namespace {

using ::testing::HasSubstr;

std::string refusal_of(std::string_view text) {
  const auto parsed = parse_endpoints(text);
  return parsed ? "not refused" : parsed.error().message;
}

TEST(endpoint_text, is_split_at_colons_outside_of_quotes) {
  const auto endpoints = parse_endpoints("tcp -h \"::1\" -p 4061 : ssl -p 4062 -h '10.0.0.1':ws -r /ice -z");
  ASSERT_TRUE(endpoints) << endpoints.error().message;
  ASSERT_EQ(endpoints->size(), 3U);
  EXPECT_EQ((*endpoints)[0].host, "::1");
  EXPECT_TRUE((*endpoints)[0].is_loopback());
  EXPECT_EQ((*endpoints)[1].transport, "ssl");
  EXPECT_TRUE((*endpoints)[1].is_encrypted());
  EXPECT_EQ((*endpoints)[1].port, "4062");
  EXPECT_EQ((*endpoints)[2].host, std::nullopt);
}

TEST(endpoint_text, a_host_name_that_starts_with_127_is_not_loopback) {
  for (const char* host : {"127.example.com", "127.0.0.1.example.com", "128.0.0.1"}) {
    EXPECT_FALSE((endpoint_text{"tcp", host, {}}.is_loopback())) << host;
  }
  for (const char* host : {"127.0.0.1", "127.8.9.10", "127.1", "LocalHost"}) {
    EXPECT_TRUE((endpoint_text{"tcp", host, {}}.is_loopback())) << host;
  }
}

TEST(endpoint_text, errors_name_the_invalid_part) {
  EXPECT_THAT(refusal_of(""), HasSubstr("an endpoint is empty"));
  EXPECT_THAT(refusal_of("tcp -h ::1 -p 1"), HasSubstr("put IPv6 addresses in quotes"));
  EXPECT_THAT(refusal_of("tcp:"), HasSubstr("an endpoint is empty"));
  EXPECT_THAT(refusal_of("tcp -p 65536"), HasSubstr("-p 65536: the port must be from 0"));
  EXPECT_THAT(refusal_of("tcp -p"), HasSubstr("-p needs a value"));
  EXPECT_THAT(refusal_of("tcp -q 1"), HasSubstr("-q is not an endpoint option"));
  EXPECT_THAT(refusal_of("tcp localhost"), HasSubstr("but found 'localhost'"));
  EXPECT_THAT(refusal_of("tcp -h \"x"), HasSubstr("is not closed"));
  EXPECT_THAT(refusal_of("tcp -t never"), HasSubstr("-t never"));
  EXPECT_THAT(refusal_of("tcp -z 5"), HasSubstr("-z takes no value"));
}

TEST(endpoint_text, an_error_lists_the_allowed_transports) {
  EXPECT_EQ(refusal_of("tpc -p 1"), "tpc is not a transport; use tcp, ssl, ws, wss, udp, bt, bts or default");
  const auto refusal_in_a_cluster = [](std::string_view text) {
    const auto parsed = parse_endpoints(text, cluster_transports);
    return parsed ? "not refused" : parsed.error().message;
  };
  EXPECT_EQ(refusal_in_a_cluster("tpc -p 1"), "tpc is not a transport; use tcp, ssl, ws or wss");
  EXPECT_EQ(refusal_in_a_cluster("tcp -p 1:udp -p 1"), "udp cannot be used here; use tcp, ssl, ws or wss");
}

TEST(endpoint_text, accepts_the_same_forms_as_ice) {
  for (const char* text :
       {"default", "tcp -h * -p 0", "tcp -t infinite", "udp -h 239.255.0.1 -p 4061 --ttl 1 --interface lo",
        "wss -r \"/a b\" -p 1", "tcp --sourceAddress 10.0.0.1 -p 1", "udp -c -p 3"}) {
    EXPECT_TRUE(parse_endpoints(text)) << text << ": " << refusal_of(text);
  }
}

TEST(proxy_text, is_split_into_its_parts) {
  const auto direct = parse_proxy("IceGrid/Locator -t:tcp -p 4061:tcp -p 4062");
  ASSERT_TRUE(direct) << direct.error().message;
  EXPECT_EQ(direct->category, "IceGrid");
  EXPECT_EQ(direct->name, "Locator");
  EXPECT_EQ(direct->endpoints.size(), 2U);

  const auto indirect = parse_proxy("\"a b/c\" -f \"facet\" @ \"My Adapter\"");
  ASSERT_TRUE(indirect) << indirect.error().message;
  EXPECT_EQ(indirect->category, "a b");
  EXPECT_EQ(indirect->name, "c");
  EXPECT_EQ(indirect->adapter_id, "My Adapter");

  const auto escaped = parse_proxy("cat\\/egory/na\\/me");
  ASSERT_TRUE(escaped);
  EXPECT_EQ(escaped->category, "cat/egory");
  EXPECT_EQ(escaped->name, "na/me");
}

TEST(proxy_text, errors_name_the_invalid_part) {
  const auto refusal = [](std::string_view text) {
    const auto parsed = parse_proxy(text);
    return parsed ? "not refused" : parsed.error().message;
  };
  EXPECT_THAT(refusal(""), HasSubstr("no identity"));
  EXPECT_THAT(refusal("IceGrid/"), HasSubstr("no name"));
  EXPECT_THAT(refusal(":tcp -p 1"), HasSubstr("no identity"));
  EXPECT_THAT(refusal("a/b/c"), HasSubstr("more than one '/'"));
  EXPECT_THAT(refusal("a@"), HasSubstr("adapter id"));
  EXPECT_THAT(refusal("a b"), HasSubstr("'b' is not a proxy option"));
  EXPECT_THAT(refusal("a:tcp -p x"), HasSubstr("-p x"));
}

RC_GTEST_PROP(endpoint_text, any_text_is_parsed_or_refused_with_a_message, (const std::string& text)) {
  const auto endpoints = parse_endpoints(text);
  const auto proxy = parse_proxy(text);
  RC_ASSERT((endpoints.has_value() ? !endpoints->empty() : !endpoints.error().message.empty()));
  RC_ASSERT((proxy.has_value() ? !proxy->name.empty() : !proxy.error().message.empty()));
}

}  // namespace
}  // namespace muster::config
