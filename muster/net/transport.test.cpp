#include "muster/net/transport.test.hpp"

#include "muster/net/cluster_address.hpp"
#include "tests/support/free_port.hpp"

namespace muster::net {
namespace {

using namespace std::chrono_literals;
using cluster::send_outcome;
using testing::channel;
using testing::eventually;
using testing::raw_peer;
using testing::test_node;
using testing::text_of;

constexpr std::size_t mebibyte = std::size_t{1024} * 1024;

transport_options options_with_in_flight_limit(std::size_t in_flight_bytes) {
  transport_options settings;
  settings.frame_bytes_max = in_flight_bytes / 4;
  settings.in_flight_bytes_max = in_flight_bytes;
  return settings;
}

TEST(cluster_transport, returns_an_address_with_the_port_that_it_chose) {
  const test_node node;
  const auto parsed = parse_cluster_address(node.address);
  ASSERT_TRUE(parsed) << parsed.error().message;
  EXPECT_EQ(parsed->text, node.address);
  EXPECT_TRUE(node.address.starts_with("tcp -h 127.0.0.1 -p ")) << node.address;
}

TEST(cluster_transport, keeps_the_order_of_frames_queued_while_connecting) {
  const test_node a;
  const test_node b;
  constexpr std::size_t frame_count = 3000;
  for (std::size_t i = 0; i < frame_count; ++i) {
    ASSERT_EQ(a.send(b.address, fmt::format("{} {}", i, std::string(i % 997, 'x'))), send_outcome::accepted);
  }
  ASSERT_TRUE(b.receiver->wait_for_frames(frame_count));
  const auto received = b.receiver->received();
  for (std::size_t i = 0; i < frame_count; ++i) {
    ASSERT_TRUE(text_of(received[i]).starts_with(fmt::format("{} ", i))) << i;
  }
  EXPECT_EQ(a.transport->counters().connections, 1U);
  EXPECT_TRUE(eventually([&] { return a.transport->in_flight_bytes(b.address, channel::gossip) == 0; }));
}

TEST(cluster_transport, gives_each_channel_a_connection_of_its_own) {
  const test_node a;
  const test_node b;
  for (const auto kind : {channel::membership, channel::gossip, channel::actors, channel::membership}) {
    ASSERT_EQ(a.send(b.address, "x", kind), send_outcome::accepted);
  }
  ASSERT_TRUE(b.receiver->wait_for_frames(4));
  EXPECT_EQ(a.transport->counters().connections, 3U);
  EXPECT_EQ(b.receiver->received().front().name, "") << "without TLS, the sender has no authenticated name";
}

TEST(cluster_transport, sends_the_first_frame_over_a_connection_that_was_opened_in_advance) {
  const test_node a;
  const test_node b;
  a.transport->connect(b.address, channel::actors);
  ASSERT_TRUE(eventually([&] { return a.transport->counters().connections == 1; }));
  a.transport->connect(b.address, channel::actors);
  ASSERT_EQ(a.send(b.address, "x", channel::actors), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(1));
  EXPECT_EQ(a.transport->counters().connections, 1U);
}

TEST(cluster_transport, carries_frames_of_one_mebibyte) {
  const test_node a;
  const test_node b;
  std::string large(mebibyte, '\0');
  for (std::size_t i = 0; i < large.size(); ++i) large[i] = static_cast<char>(i * 31 / 7);
  for (int i = 0; i < 8; ++i) ASSERT_EQ(a.send(b.address, large), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(8));
  for (const auto& frame : b.receiver->received()) EXPECT_TRUE(text_of(frame) == large);
}

TEST(cluster_transport, drops_oversized_frames_in_both_directions) {
  transport_options settings;
  settings.frame_bytes_max = 4096;
  const test_node low_limit{settings};
  settings.frame_bytes_max = 6000;
  const test_node high_limit{settings};
  EXPECT_EQ(low_limit.send(high_limit.address, std::string(4097, 'x')), send_outcome::refused);
  EXPECT_EQ(low_limit.transport->counters().oversized, 1U);

  ASSERT_EQ(high_limit.send(low_limit.address, std::string(4097, 'x')), send_outcome::accepted);
  ASSERT_EQ(high_limit.send(low_limit.address, std::string(4096, 'y')), send_outcome::accepted);
  ASSERT_TRUE(low_limit.receiver->wait_for_frames(1));
  EXPECT_EQ(low_limit.receiver->received().front().frame.front(), 'y');
  EXPECT_EQ(low_limit.transport->counters().oversized, 2U);
  EXPECT_EQ(high_limit.transport->counters().connections, 1U);
  EXPECT_EQ(high_limit.receiver->losses(), 0U);
}

TEST(cluster_transport, limits_the_bytes_queued_while_connecting) {
  const test_node a{options_with_in_flight_limit(64 * 1024)};
  const raw_peer silent;  // never accepts, so `a` stays connecting
  std::size_t accepted = 0;
  while (a.send(silent.address(), std::string(8000, 'x'), channel::actors) == send_outcome::accepted) ++accepted;
  EXPECT_EQ(accepted, 7U);  // eight frames and their overhead would exceed 64 KiB
  EXPECT_EQ(a.transport->counters().refused, 1U);
  // Other peers and other channels still have room.
  EXPECT_EQ(a.send(silent.address(), std::string(8000, 'x'), channel::gossip), send_outcome::accepted);
  const raw_peer other;
  EXPECT_EQ(a.send(other.address(), std::string(8000, 'x'), channel::actors), send_outcome::accepted);
}

TEST(cluster_transport, limits_the_bytes_in_flight_to_a_peer_that_does_not_read) {
  const test_node a{options_with_in_flight_limit(mebibyte)};
  raw_peer stalled;
  ASSERT_EQ(a.send(stalled.address(), "hello"), send_outcome::accepted);
  ASSERT_NO_FATAL_FAILURE(stalled.accept());
  // Send until the kernel's buffer is full and the transport keeps refusing. The bytes in flight never exceed 1 MiB.
  const std::string frame(60'000, 'x');
  std::size_t refused_in_a_row = 0;
  ASSERT_TRUE(eventually([&] {
    refused_in_a_row = a.send(stalled.address(), frame) == send_outcome::refused ? refused_in_a_row + 1 : 0;
    EXPECT_LE(a.transport->in_flight_bytes(stalled.address(), channel::gossip), mebibyte);
    return refused_in_a_row > 200;
  }));
  EXPECT_GT(a.transport->in_flight_bytes(stalled.address(), channel::gossip), mebibyte / 2);

  stalled.hang_up();
  EXPECT_TRUE(a.receiver->wait_for_loss(stalled.address()));
  EXPECT_TRUE(eventually([&] { return a.transport->in_flight_bytes(stalled.address(), channel::gossip) == 0; }));
  EXPECT_GT(a.transport->counters().lost, 0U);
  EXPECT_EQ(a.send(stalled.address(), frame), send_outcome::accepted);
}

TEST(cluster_transport, reports_a_refused_connection) {
  const test_node a;
  raw_peer closed_port;
  closed_port.stop_listening();
  ASSERT_EQ(a.send(closed_port.address(), "x", channel::membership), send_outcome::accepted);
  EXPECT_TRUE(a.receiver->wait_for_refusal(closed_port.address()));
  EXPECT_EQ(a.receiver->losses(), 0U);
  EXPECT_EQ(a.transport->in_flight_bytes(closed_port.address(), channel::membership), 0U);
  EXPECT_EQ(a.transport->counters().lost, 1U);
}

TEST(cluster_transport, reports_a_broken_connection) {
  const test_node a;
  raw_peer dying;
  ASSERT_EQ(a.send(dying.address(), "x"), send_outcome::accepted);
  ASSERT_NO_FATAL_FAILURE(dying.accept());
  ASSERT_TRUE(eventually([&] { return a.transport->counters().connections == 1; }));
  dying.hang_up();
  EXPECT_TRUE(a.receiver->wait_for_loss(dying.address()));
}

TEST(cluster_transport, counts_each_frame_that_it_drops_when_it_cannot_connect) {
  transport_options settings;
  settings.connect_timeout = 100ms;
  const test_node a{settings};
  const raw_peer silent;
  ASSERT_EQ(a.send(silent.address(), "first", channel::actors), send_outcome::accepted);
  ASSERT_EQ(a.send(silent.address(), "second", channel::actors), send_outcome::accepted);
  ASSERT_TRUE(a.receiver->wait_for_loss(silent.address()));
  EXPECT_EQ(a.transport->counters().lost, 2U);
}

TEST(cluster_transport, does_not_take_a_node_for_dead_because_its_address_leads_to_this_process) {
  const test_node a;
  a.transport->expect(a.address, "b");
  ASSERT_EQ(a.send(a.address, "x"), send_outcome::accepted);
  ASSERT_TRUE(a.receiver->wait_for_loss(a.address));
  EXPECT_TRUE(a.log.wait_for("node_address_is_own", a.address, "not to 'b'"));
  EXPECT_TRUE(a.receiver->received().empty());
  EXPECT_EQ(a.transport->counters().lost, 1U);
  EXPECT_EQ(a.receiver->refusals(), 0U);
}

TEST(cluster_transport, does_not_take_a_silent_node_for_dead_because_of_its_other_endpoint) {
  const test_node a{{.connect_timeout = 100ms}};
  const raw_peer silent;
  raw_peer closed_port;
  closed_port.stop_listening();
  for (const std::string& shared_endpoint : {a.address, closed_port.address()}) {
    const std::string address = silent.address() + ':' + shared_endpoint;
    a.transport->expect(address, "b");
    ASSERT_EQ(a.send(address, "x"), send_outcome::accepted);
    ASSERT_TRUE(a.receiver->wait_for_loss(address));
  }
  EXPECT_EQ(a.receiver->refusals(), 0U);
  EXPECT_TRUE(a.receiver->received().empty());
}

TEST(cluster_transport, reaches_a_node_whose_first_endpoint_leads_to_this_process) {
  const test_node a;
  const test_node b;
  const std::string address = a.address + ':' + b.address;
  a.transport->expect(address, "b");
  ASSERT_EQ(a.send(address, "for a member"), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(1));
  a.transport->expect(address, {});
  ASSERT_EQ(a.send(address, "for a removed member", channel::membership), send_outcome::accepted);
  EXPECT_TRUE(b.receiver->wait_for_frames(2));
  EXPECT_TRUE(a.receiver->received().empty());
}

TEST(cluster_transport, reports_the_refusal_of_a_dead_node_whoever_is_at_its_other_endpoint) {
  const test_node a;
  const test_node third;
  const raw_peer silent;
  for (const std::string& shared_endpoint : {a.address, third.address, silent.address()}) {
    raw_peer dying;
    const std::string address = dying.address() + ':' + shared_endpoint;
    const auto connections_before = a.transport->counters().connections;
    a.transport->expect(address, "b");
    a.transport->connect(address, channel::actors);
    ASSERT_NO_FATAL_FAILURE(dying.accept());
    ASSERT_TRUE(eventually([&] { return a.transport->counters().connections > connections_before; }));
    dying.stop_listening();
    dying.hang_up();
    ASSERT_TRUE(a.receiver->wait_for_loss(address));
    ASSERT_EQ(a.send(address, "x", channel::membership), send_outcome::accepted);
    ASSERT_TRUE(a.receiver->wait_for_refusal(address));
  }
  EXPECT_TRUE(third.receiver->received().empty());
}

/// This happens when a node's own address is among its seeds, the addresses that it contacts to join a cluster.
TEST(cluster_transport, connects_to_itself_when_no_node_is_expected_at_the_address) {
  const test_node a;
  ASSERT_EQ(a.send(a.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(a.receiver->wait_for_frames(1));
  EXPECT_EQ(a.receiver->refusals(), 0U);
}

TEST(cluster_transport, connects_to_an_expected_node_at_another_port_of_its_own_host) {
  const test_node a;
  const test_node b;
  a.transport->expect(b.address, "b");
  ASSERT_EQ(a.send(b.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(b.receiver->wait_for_frames(1));
  EXPECT_EQ(a.receiver->refusals(), 0U);
}

TEST(cluster_transport, does_not_refuse_a_node_with_the_same_port_on_another_address_of_its_host) {
  const test_node a{{.listen = "tcp -h 127.0.0.1"}};
  const test_node b{{.listen = "tcp -h 127.0.0.2 -p " + a.port()}};
  b.transport->expect(a.address, "a");
  ASSERT_EQ(b.send(a.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(a.receiver->wait_for_frames(1));
  EXPECT_EQ(b.receiver->refusals(), 0U);
}

TEST(cluster_transport, does_not_keep_a_connection_to_itself_once_another_node_is_expected_at_the_address) {
  const test_node a;
  ASSERT_EQ(a.send(a.address, "x"), send_outcome::accepted);
  ASSERT_TRUE(a.receiver->wait_for_frames(1));
  a.transport->expect(a.address, "b");
  EXPECT_TRUE(a.receiver->wait_for_loss(a.address));
}

TEST(cluster_transport, uses_a_new_connection_on_each_channel_after_disconnect) {
  const test_node a;
  const test_node b;
  const auto channels_used = {channel::membership, channel::gossip, channel::actors};
  for (const auto kind : channels_used) ASSERT_EQ(a.send(b.address, "before", kind), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(3));
  ASSERT_EQ(a.transport->counters().connections, 3U);

  a.transport->disconnect(b.address);
  ASSERT_TRUE(eventually([&] { return a.receiver->losses() == 3; })) << "each of the three connections closes";
  for (const auto kind : channels_used) ASSERT_EQ(a.send(b.address, "after", kind), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(6));
  EXPECT_EQ(a.transport->counters().connections, 6U);
}

TEST(cluster_transport, does_not_report_a_graceful_close_as_a_loss) {
  const test_node a;
  auto b = std::make_unique<test_node>();
  const std::string address = b->address;
  ASSERT_EQ(a.send(address, "x"), send_outcome::accepted);
  ASSERT_TRUE(b->receiver->wait_for_frames(1));
  b.reset();
  // Once `a` has noticed the close, its next frame makes it reconnect. That attempt is refused, because `b` is gone.
  EXPECT_TRUE(eventually([&] { return a.send(address, "y") == send_outcome::accepted && a.receiver->refusals() > 0; }));
  EXPECT_EQ(a.receiver->losses(), 0U);
}

TEST(cluster_transport, connects_to_a_new_node_at_the_same_address) {
  const test_node a;
  transport_options settings;
  {
    const test_node first;
    settings.listen = first.address;
    ASSERT_EQ(a.send(first.address, "x"), send_outcome::accepted);
    ASSERT_TRUE(first.receiver->wait_for_frames(1));
  }
  const test_node second{settings};
  ASSERT_EQ(second.address, settings.listen);
  ASSERT_TRUE(eventually(
      [&] { return a.send(second.address, "y") == send_outcome::accepted && !second.receiver->received().empty(); }));
}

TEST(cluster_transport, keeps_an_idle_connection) {
  transport_options settings;
  settings.silence_timeout = 2s;
  const test_node a{settings};
  const test_node b{settings};
  ASSERT_EQ(a.send(b.address, "x"), send_outcome::accepted);
  // `b` sends four heartbeats per `silence_timeout`. After six, the connection has been idle longer than the timeout.
  ASSERT_TRUE(eventually([&] { return a.transport->counters().heartbeats >= 6; }));
  ASSERT_EQ(a.send(b.address, "y"), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(2));
  EXPECT_EQ(a.transport->counters().connections, 1U);
  EXPECT_EQ(a.receiver->losses(), 0U);
}

TEST(cluster_transport, replaces_a_connection_without_heartbeats_at_its_next_use) {
  auto clock_offset_s = std::make_shared<std::atomic<std::int64_t>>(0);
  transport_options settings;
  settings.now = [clock_offset_s] { return testing::steady_now() + std::chrono::seconds{clock_offset_s->load()}; };
  const test_node a{settings};
  raw_peer cut_off;
  ASSERT_EQ(a.send(cut_off.address(), "x"), send_outcome::accepted);
  ASSERT_NO_FATAL_FAILURE(cut_off.accept());
  ASSERT_TRUE(eventually([&] { return a.transport->counters().connections == 1; }));
  *clock_offset_s = 9;  // beyond the default `silence_timeout`
  ASSERT_EQ(a.send(cut_off.address(), "y"), send_outcome::accepted);
  EXPECT_TRUE(a.receiver->wait_for_loss(cut_off.address()));
  ASSERT_NO_FATAL_FAILURE(cut_off.accept());
  EXPECT_TRUE(eventually([&] { return a.transport->counters().connections == 2; }));
  EXPECT_TRUE(eventually([&] { return a.transport->in_flight_bytes(cut_off.address(), channel::gossip) == 0; }));
}

TEST(cluster_transport, sends_accepted_frames_before_it_ends) {
  const test_node b;
  {
    const test_node a;
    for (int i = 0; i < 100; ++i) ASSERT_EQ(a.send(b.address, "farewell"), send_outcome::accepted);
    a.transport->stop();
    EXPECT_EQ(a.send(b.address, "too late"), send_outcome::accepted) << "a stopped transport drops frames silently";
  }
  ASSERT_TRUE(b.receiver->wait_for_frames(100));
  EXPECT_EQ(b.receiver->received().size(), 100U);
}

TEST(cluster_transport, stops_in_bounded_time_despite_unresponsive_peers) {
  transport_options settings;
  settings.stop_timeout = 200ms;
  auto a = std::make_unique<test_node>(settings);
  raw_peer stalled;
  raw_peer silent;
  ASSERT_EQ(a->send(stalled.address(), std::string(mebibyte, 'x')), send_outcome::accepted);
  ASSERT_EQ(a->send(stalled.address(), std::string(mebibyte, 'x')), send_outcome::accepted);
  ASSERT_EQ(a->send(silent.address(), "x"), send_outcome::accepted);
  ASSERT_NO_FATAL_FAILURE(stalled.accept());
  ASSERT_TRUE(eventually([&] { return a->transport->counters().connections == 1; }));
  const auto start_time = testing::steady_now();
  a->transport->stop();
  EXPECT_LT(testing::steady_now() - start_time, 500ms);
  a->transport->stop();
  a.reset();
  EXPECT_LT(testing::steady_now() - start_time, 5s);
}

TEST(cluster_transport, releases_its_receiver_when_it_stops) {
  const test_node a;
  const test_node b;
  ASSERT_EQ(a.send(b.address, "x"), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(1));
  EXPECT_GT(b.receiver.use_count(), 1);
  b.transport->stop();
  EXPECT_EQ(b.receiver.use_count(), 1);
}

TEST(cluster_transport, tries_the_endpoints_of_an_address_in_order_and_resolves_their_hosts) {
  const test_node a;
  // Without a port, Ice publishes a host's addresses in place of its name if it has several.
  const std::string named = "tcp -h localhost -p " + std::to_string(tests::free_port());
  const test_node b{{.listen = named}};
  EXPECT_EQ(b.address, named);
  raw_peer closed_port;
  closed_port.stop_listening();
  ASSERT_EQ(a.send(closed_port.address() + ':' + b.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(b.receiver->wait_for_frames(1));
  EXPECT_EQ(a.receiver->refusals(), 0U);
}

TEST(cluster_transport, listens_only_at_the_default_host_if_one_is_set) {
  const test_node a{{.listen = "tcp", .properties = {{"Ice.Default.Host", "127.0.0.2"}}}};
  EXPECT_EQ(a.address, "tcp -h 127.0.0.2 -p " + a.port());
}

TEST(cluster_transport, drops_and_logs_frames_for_an_invalid_address) {
  const test_node a;
  EXPECT_EQ(a.send("node @ adapter", "x"), send_outcome::accepted);
  EXPECT_EQ(a.send("udp -h 127.0.0.1 -p 1", "x"), send_outcome::accepted);
  EXPECT_EQ(a.send("ssl -h 127.0.0.1 -p 1", "x"), send_outcome::accepted);
  EXPECT_EQ(a.transport->counters().unusable_addresses, 3U);
  EXPECT_TRUE(a.log.wait_for("node_address_not_usable", "ssl -h 127.0.0.1 -p 1", "listens without"));
}

TEST(cluster_transport, warns_when_it_listens_publicly_without_tls) {
  const test_node loopback_node;
  transport_options settings;
  settings.listen = "tcp -h 0.0.0.0";
  settings.published = "tcp -h 127.0.0.1";
  const test_node public_node{settings};
  EXPECT_TRUE(public_node.log.wait_for("cluster_without_tls", "tcp -h 0.0.0.0"));
  EXPECT_TRUE(public_node.address.starts_with("tcp -h 127.0.0.1 -p ")) << public_node.address;
  EXPECT_TRUE(loopback_node.log.lines().empty());
  ASSERT_EQ(loopback_node.send(public_node.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(public_node.receiver->wait_for_frames(1));
}

TEST(cluster_transport, explains_invalid_options) {
  const test_node first;
  tests::event_recorder log;
  const auto error_for = [&](transport_options settings) {
    settings.now = testing::steady_now;
    const auto transport = testing::make_tested_transport(std::move(settings), log);
    if (!transport) return transport.error().message;
    const auto address = (*transport)->start(std::make_shared<testing::inbox>());
    return address ? std::string{} : address.error().message;
  };
  EXPECT_EQ(error_for({.listen = first.address}), fmt::format("the address '{}' is already in use", first.address));
  EXPECT_EQ(error_for({.listen = "udp -p 1"}),
            "a node cannot listen at 'udp -p 1': udp cannot be used here; use tcp, ssl, ws or wss");
  EXPECT_NE(error_for({.listen = "tcp -p 70000"}).find("the port must be from 0"), std::string::npos);
  EXPECT_NE(error_for({.listen = "tcp -h 127.0.0.1:ssl -h 127.0.0.1"}).find("mixes endpoints with and without TLS"),
            std::string::npos);
  EXPECT_NE(error_for({.listen = "tcp -h nowhere.invalid"}).find("this node cannot listen at"), std::string::npos);
  EXPECT_NE(error_for({.frame_bytes_max = 1}).find("frame_bytes_max is 1; it must be from 1024"), std::string::npos);
  EXPECT_NE(error_for({.silence_timeout = 0s}).find("silence_timeout is 0 s; it must be 1 s"), std::string::npos);
}

}  // namespace
}  // namespace muster::net
