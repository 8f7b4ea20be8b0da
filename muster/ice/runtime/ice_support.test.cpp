#include "muster/runtime/programs.test.hpp"
#include "tests/support/certificate_authority.hpp"

namespace muster::cluster::testing {
namespace {

TEST(ice_support, a_node_reaches_a_member_at_a_websocket_that_its_settings_do_not_mention) {
  const program a{"a"};
  const program b{"b", {.listen = "ws -h 127.0.0.1", .seeds = {a.node->address()}}};
  EXPECT_TRUE(are_one_cluster(a, b));
}

TEST(ice_support, a_tls_property_that_only_ice_knows_takes_effect) {
  tests::certificate_authority authority{"ours"};
  auto choosy = authority.issue("/CN=a");
  choosy["IceSSL.TrustOnly"] = "CN=b";
  const program a{"a", {.listen = "127.0.0.1:0", .properties = choosy}};
  const program b{"b", {.listen = "127.0.0.1:0", .seeds = {a.node->address()}, .properties = authority.issue("/CN=b")}};
  const program c{"c", {.listen = "127.0.0.1:0", .seeds = {a.node->address()}, .properties = authority.issue("/CN=c")}};
  EXPECT_TRUE(c.log.wait_for("node_not_reached", a.node->address()));
  EXPECT_TRUE(are_one_cluster(a, b));
  EXPECT_TRUE(a.log.wait_for("ice_transport_selected", "IceSSL.TrustOnly"));
}

TEST(ice_support, a_member_with_tracing_or_a_timeout_still_accepts_guests) {
  const config::property_map harmless{{"Ice.Trace.Network", "1"}, {"Ice.Default.Timeout", "5000"}};
  const program member{"a", {.listen = "tcp -h 127.0.0.1 -t 5000", .properties = harmless}};
  auto for_guest = harmless;
  for_guest["cluster.guest"] = "true";
  const program guest{"g", {.seeds = {member.node->address()}, .properties = for_guest}};
  ASSERT_TRUE(guest.node);
  EXPECT_TRUE(eventually([&] { return guest.node->members()->phase == phase::joined; }));
}

}  // namespace
}  // namespace muster::cluster::testing
