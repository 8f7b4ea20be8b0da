#include <Ice/Ice.h>

#include "muster/ice/cluster/cluster_transport.test.hpp"
#include "tests/support/certificate_authority.hpp"

namespace muster::ice {
namespace {

using cluster::send_outcome;
using testing::channel;
using testing::eventually;
using testing::test_node;
using testing::text_of;

cluster_transport_options tls_options(config::property_map properties) {
  cluster_transport_options settings;
  settings.listen = "ssl -h 127.0.0.1";
  settings.properties = std::move(properties);
  return settings;
}

class cluster_trust : public ::testing::Test {
 protected:
  static tests::certificate_authority& authority() {
    static tests::certificate_authority instance{"ours"};
    return instance;
  }
};

TEST_F(cluster_trust, frames_come_with_the_name_in_the_senders_certificate) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  EXPECT_TRUE(a.address.starts_with("ssl -h 127.0.0.1 -p ")) << a.address;
  for (const auto kind : {channel::membership, channel::gossip, channel::actors}) {
    ASSERT_EQ(a.send(b.address, "from a", kind), send_outcome::accepted);
    ASSERT_EQ(b.send(a.address, "from b", kind), send_outcome::accepted);
  }
  ASSERT_TRUE(b.receiver->wait_for_frames(3));
  ASSERT_TRUE(a.receiver->wait_for_frames(3));
  for (const auto& frame : b.receiver->received()) EXPECT_EQ(frame.name, "a");
  for (const auto& frame : a.receiver->received()) EXPECT_EQ(frame.name, "b");
}

TEST_F(cluster_trust, an_alternative_name_takes_precedence_over_the_common_name) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=host7.example", "URI:https://example.org,URI:muster:a"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  ASSERT_EQ(a.send(b.address, "x"), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(1));
  EXPECT_EQ(b.receiver->received().front().name, "a");
}

TEST_F(cluster_trust, frames_are_dropped_if_the_certificate_has_no_name) {
  const test_node a{tls_options(authority().issue("/O=Test"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  ASSERT_EQ(a.send(b.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(b.log.wait_for("node_unnamed"));
  EXPECT_EQ(b.transport->counters().unnamed, 1U);
  EXPECT_TRUE(b.receiver->received().empty());
}

TEST_F(cluster_trust, no_frames_are_exchanged_with_a_node_of_another_authority) {
  tests::certificate_authority other_authority{"theirs"};
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  const test_node intruder{tls_options(other_authority.issue("/O=Test/CN=a"))};
  ASSERT_EQ(intruder.send(a.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(intruder.receiver->wait_for_loss(a.address));
  ASSERT_EQ(a.send(intruder.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(a.receiver->wait_for_loss(intruder.address));
  EXPECT_TRUE(a.log.wait_for("node_not_reached", intruder.address));
  EXPECT_TRUE(a.receiver->received().empty());
  EXPECT_TRUE(intruder.receiver->received().empty());
}

TEST_F(cluster_trust, a_peer_without_a_certificate_or_without_tls_is_refused) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  Ice::registerIceSSL(/*loadOnInitialize=*/false);
  Ice::InitializationData init_data;
  init_data.properties = Ice::createProperties();
  init_data.properties->setProperty("Ice.Plugin.IceSSL", "IceSSL:createIceSSL");
  init_data.properties->setProperty("IceSSL.CAs", authority().trust().at("IceSSL.CAs"));
  init_data.properties->setProperty("Ice.Override.ConnectTimeout", "3000");
  const Ice::CommunicatorHolder anonymous{init_data};
  EXPECT_THROW(anonymous->stringToProxy("node:" + a.address)->ice_ping(), Ice::LocalException);

  const test_node plain;
  const std::string port = a.address.substr(a.address.find("-p"));
  ASSERT_EQ(plain.send("tcp -h 127.0.0.1 " + port, "x"), send_outcome::accepted);
  EXPECT_TRUE(plain.receiver->wait_for_loss("tcp -h 127.0.0.1 " + port));
  EXPECT_TRUE(a.receiver->received().empty());
}

TEST_F(cluster_trust, nothing_is_sent_to_a_node_with_an_unexpected_name) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  a.transport->expect(b.address, "c");
  ASSERT_EQ(a.send(b.address, "for c"), send_outcome::accepted);
  EXPECT_TRUE(a.log.wait_for("node_misnamed", b.address, "'b'", "'c'"));
  EXPECT_TRUE(a.receiver->wait_for_loss(b.address));
  EXPECT_GE(a.transport->counters().misnamed, 1U);
  EXPECT_TRUE(b.receiver->received().empty());
  EXPECT_TRUE(eventually([&] { return a.transport->in_flight_bytes(b.address, channel::gossip) == 0; }));

  a.transport->expect(b.address, "b");
  ASSERT_TRUE(eventually(
      [&] { return a.send(b.address, "for b") == send_outcome::accepted && !b.receiver->received().empty(); }));
  EXPECT_EQ(text_of(b.receiver->received().front()), "for b");
}

TEST_F(cluster_trust, a_connection_is_closed_when_the_expected_name_changes) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  ASSERT_EQ(a.send(b.address, "x"), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(1));
  a.transport->expect(b.address, "b");
  EXPECT_EQ(a.transport->counters().misnamed, 0U);
  a.transport->expect(b.address, "c");
  EXPECT_TRUE(a.receiver->wait_for_loss(b.address));
  EXPECT_EQ(a.transport->counters().misnamed, 1U);
}

TEST_F(cluster_trust, missing_tls_properties_are_named) {
  tests::event_recorder log;
  const auto error_for = [&](config::property_map properties) {
    auto settings = tls_options(std::move(properties));
    settings.now = testing::steady_now;
    const auto transport = cluster_transport::make(std::move(settings), log);
    return transport ? std::string{} : transport.error().message;
  };
  auto valid = authority().issue("/O=Test/CN=a");
  EXPECT_EQ(error_for(valid), "");
  EXPECT_NE(error_for(authority().trust()).find("IceSSL.CertFile is not set"), std::string::npos);
  auto without_authority = valid;
  without_authority.erase("IceSSL.CAs");
  EXPECT_NE(error_for(without_authority).find("IceSSL.CAs is not set"), std::string::npos);
  auto without_verification = valid;
  without_verification["IceSSL.VerifyPeer"] = "0";
  EXPECT_EQ(error_for(without_verification),
            "IceSSL.VerifyPeer is '0'; it must be 2, because the nodes of a cluster verify each other's certificates");
  auto missing_file = valid;
  missing_file["IceSSL.CertFile"] = "/nowhere.pem";
  EXPECT_NE(error_for(missing_file).find("/nowhere.pem"), std::string::npos) << error_for(missing_file);
}

}  // namespace
}  // namespace muster::ice
