#include "muster/net/cluster_address.hpp"

#include <gtest/gtest.h>

namespace muster::net {
namespace {

TEST(cluster_address, ignores_a_plus_sign_before_the_port) {
  EXPECT_EQ(parse_cluster_address("tcp -h a -p +4070")->text, "tcp -h a -p 4070");
  EXPECT_FALSE(parse_cluster_address("tcp -h a -p +0"));
}

TEST(cluster_address, has_a_canonical_form) {
  EXPECT_EQ(parse_cluster_address("tcp  -p 4070 -h  10.0.0.1 -t 60000 -z")->text, "tcp -h 10.0.0.1 -p 4070");
  EXPECT_EQ(parse_cluster_address("ssl -h Node.Example -p 04070")->text, "ssl -h node.example -p 4070");
  EXPECT_TRUE(parse_cluster_address("ssl -h a -p 1")->is_encrypted);
  EXPECT_EQ(parse_cluster_address("tcp -h \"::1\" -p 1:tcp -h 127.0.0.1 -p 1")->text,
            "tcp -h \"::1\" -p 1:tcp -h 127.0.0.1 -p 1");
  EXPECT_EQ(parse_cluster_address("tcp -h a", "4070")->text, "tcp -h a -p 4070");
}

TEST(cluster_address, explains_invalid_input) {
  for (const char* bad :
       {"", "nonsense", "tcp -h a", "tcp -p 1", "tcp -h a -p 0", "tcp -h * -p 1", "udp -h a -p 1",
        "tcp -h a -p 1:ssl -h a -p 2", "tcp -h 0.0.0.0 -p 1", "tcp -h 'a b' -p 1", "tcp -h '-z' -p 1"}) {
    const auto parsed = parse_cluster_address(bad);
    ASSERT_FALSE(parsed) << bad;
    EXPECT_EQ(parsed.error().code, errc::invalid_argument);
  }
  EXPECT_EQ(parse_cluster_address("udp -h a -p 1").error().message,
            "'udp -h a -p 1' is not a valid address: udp cannot be used here; use tcp, ssl, ws or wss");
}

TEST(cluster_address, may_be_written_as_host_and_port) {
  EXPECT_EQ(expand_host_and_port("10.0.0.1:4070", "tcp"), "tcp -h 10.0.0.1 -p 4070");
  EXPECT_EQ(expand_host_and_port("[::1]:0", "ssl"), "ssl -h \"::1\" -p 0");
  for (const char* other : {"", "4070", ":4070", "a:", "::1", "[]:1", "tcp:ws", "tcp -h a -p 1", "tcp -h a:1"}) {
    EXPECT_EQ(expand_host_and_port(other, "tcp"), other);
  }
}

}  // namespace
}  // namespace muster::net
