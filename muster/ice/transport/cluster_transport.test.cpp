#include "muster/ice/transport/cluster_transport.hpp"

#include <Ice/Ice.h>

#include "muster/net/socket_transport.hpp"
#include "muster/net/transport.test.hpp"
#include "tests/support/certificate_authority.hpp"
#include "tests/support/free_port.hpp"

namespace muster::net::testing {

made_transport make_tested_transport(transport_options options, event_log& log) {
  return ice::cluster_transport::make(std::move(options), log);
}

namespace {

made_transport make_own_transport(transport_options options, event_log& log) {
  return make_socket_transport(std::move(options), log, /*poller=*/nullptr);
}

void expect_frames_heartbeats_and_an_end(const test_node& from, const test_node& to) {
  std::vector<std::size_t> sizes{0, 1, 254, 255, 256};
  sizes.resize(15, 1'000'000);  // more than a socket holds
  for (const auto size : sizes) from.send(to.address, std::string(size, 'x'));
  ASSERT_TRUE(to.receiver->wait_for_frames(sizes.size()));
  const auto received = to.receiver->received();
  for (std::size_t i = 0; i < sizes.size(); ++i) EXPECT_TRUE(received[i].frame == bytes(sizes[i], 'x')) << i;
  EXPECT_TRUE(eventually([&] { return from.transport->counters().heartbeats > 0; }));
  to.transport->stop();
  EXPECT_TRUE(eventually([&] {
    from.transport->connect(to.address, channel::gossip);
    return from.receiver->refusals() > 0;
  }));
}

TEST(both_transports, understand_each_other_with_and_without_tls) {
  tests::certificate_authority authority{"ours"};
  for (const char* listen : {"tcp -h 127.0.0.1", "ssl -h 127.0.0.1"}) {
    const transport_options sender{.listen = listen, .properties = authority.issue("/CN=a")};
    transport_options receiver = sender;
    receiver.silence_timeout = std::chrono::seconds{1};
    expect_frames_heartbeats_and_an_end(test_node{sender}, test_node{receiver, make_own_transport});
    expect_frames_heartbeats_and_an_end(test_node{sender, make_own_transport}, test_node{receiver});
  }
}

TEST(both_transports, publish_the_same_address_for_a_wildcard) {
  for (const std::string listen : {"tcp", "tcp -h *", "tcp -h 0.0.0.0"}) {
    const std::string endpoint = fmt::format("{} -p {}", listen, tests::free_port());
    const std::string expected = test_node{{.listen = endpoint}}.address;
    EXPECT_EQ((test_node{{.listen = endpoint}, make_own_transport}.address), expected) << listen;
  }
}

TEST(cluster_transport, answers_unknown_requests_with_ice_exceptions) {
  const test_node a;
  const Ice::CommunicatorHolder client{Ice::InitializationData{}};
  const auto invoke = [&](const std::string& object, const std::string& operation) {
    std::vector<Ice::Byte> out;
    return client->stringToProxy(object + ":" + a.address)
        ->ice_invoke(operation, Ice::OperationMode::Normal, std::vector<Ice::Byte>{}, out);
  };
  EXPECT_THROW(invoke("node", "conquer"), Ice::OperationNotExistException);
  EXPECT_THROW(invoke("somebody", "deliver"), Ice::ObjectNotExistException);
  EXPECT_THROW(invoke("node -f side", "deliver"), Ice::FacetNotExistException);
  EXPECT_THROW(invoke("node", "deliver"), Ice::UnknownLocalException);  // the frame parameter is missing
}

}  // namespace
}  // namespace muster::net::testing
