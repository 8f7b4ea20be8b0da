#include "sim/replicas/network.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace muster::sim::replicas {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class recorder final : public network::receiver {
 public:
  void deliver(node_index machine, peer_id from, bytes content) override {
    arrivals.push_back({machine, from, content.at(0)});
  }
  void peer_gone(node_index machine, peer_id peer) override { disconnects.emplace_back(machine, peer); }

  struct arrival {
    node_index machine;
    peer_id from;
    std::uint8_t content;
  };
  std::vector<arrival> arrivals;
  std::vector<std::pair<node_index, peer_id>> disconnects;
};

struct network_fixture {
  explicit network_fixture(network::style style, link_quality quality = {})
      : net{{.nodes = 3, .style = style}, clock, random, receiver} {
    net.links().set_quality(quality);
    for (node_index i = 0; i < 3; ++i) net.process_started(i);
  }
  void run(duration length = seconds{60}) {
    const instant end = clock.now() + length;
    while (clock.now() < end && clock.run_one()) {
    }
  }
  [[nodiscard]] std::vector<std::uint8_t> contents() const {
    std::vector<std::uint8_t> out;
    for (const auto& message : receiver.arrivals) out.push_back(message.content);
    return out;
  }

  scheduler clock;
  prng random{3};
  recorder receiver;
  network net;
};

constexpr link_quality widely_varying_delay{.delay_min = milliseconds{1}, .delay_max = milliseconds{100}};

TEST(network, an_answer_reaches_the_process_that_connected) {
  network_fixture fixture{network::style::datagrams};
  const peer_id connection = fixture.net.connect(0, 1);
  fixture.net.send(connection, {1});
  fixture.run();
  ASSERT_EQ(fixture.receiver.arrivals.size(), 1U);
  EXPECT_EQ(fixture.receiver.arrivals[0].machine, 1U);
  fixture.net.send(fixture.receiver.arrivals[0].from, {2});
  fixture.run();
  ASSERT_EQ(fixture.receiver.arrivals.size(), 2U);
  EXPECT_EQ(fixture.receiver.arrivals[1].machine, 0U);
  EXPECT_EQ(fixture.receiver.arrivals[1].from, connection);
}

TEST(network, streams_keep_the_order_and_datagrams_do_not) {
  for (const auto style : {network::style::streams, network::style::datagrams}) {
    network_fixture fixture{style, widely_varying_delay};
    const peer_id connection = fixture.net.connect(0, 1);
    for (std::uint8_t i = 0; i < 50; ++i) fixture.net.send(connection, {i});
    fixture.run();
    const auto received = fixture.contents();
    EXPECT_EQ(received.size(), 50U);
    EXPECT_EQ(std::ranges::is_sorted(received), style == network::style::streams);
  }
}

TEST(network, datagrams_are_lost_and_doubled_at_the_configured_rates) {
  network_fixture fixture{network::style::datagrams, {.lost_per_thousand = 300, .duplicated_per_thousand = 500}};
  const peer_id connection = fixture.net.connect(0, 1);
  for (int i = 0; i < 2000; ++i) fixture.net.send(connection, {1});
  fixture.run();
  EXPECT_NEAR(static_cast<double>(fixture.receiver.arrivals.size()), 2000 * 0.7 * 1.5, 150);
}

TEST(network, a_cut_loses_datagrams_and_holds_streams_back) {
  for (const auto style : {network::style::streams, network::style::datagrams}) {
    network_fixture fixture{style};
    const peer_id connection = fixture.net.connect(0, 1);
    fixture.net.links().set_cut(0, 1, /*cut=*/true);
    fixture.net.send(connection, {1});
    fixture.run(seconds{2});
    EXPECT_TRUE(fixture.receiver.arrivals.empty());
    fixture.net.links().heal_all();
    fixture.run(seconds{2});
    EXPECT_EQ(fixture.receiver.arrivals.size(), style == network::style::streams ? 1U : 0U);
  }
}

TEST(network, a_stream_that_is_cut_for_long_breaks_and_both_ends_learn_it) {
  network_fixture fixture{network::style::streams};
  const peer_id connection = fixture.net.connect(0, 1);
  fixture.net.send(connection, {1});
  fixture.run(seconds{1});
  fixture.net.links().set_cut(0, 1, /*cut=*/true);
  fixture.net.send(connection, {2});
  fixture.run(seconds{30});
  EXPECT_FALSE(fixture.net.is_open(connection));
  EXPECT_EQ(fixture.receiver.disconnects.size(), 2U);
  fixture.net.links().heal_all();
  fixture.run();
  EXPECT_EQ(fixture.receiver.arrivals.size(), 1U);
}

TEST(network, the_end_of_a_process_is_reported_at_the_other_end) {
  network_fixture fixture{network::style::datagrams};
  const peer_id connection = fixture.net.connect(0, 1);
  fixture.net.send(connection, {1});
  fixture.run();
  fixture.net.process_ended(1);
  fixture.run();
  ASSERT_EQ(fixture.receiver.disconnects.size(), 1U);
  EXPECT_EQ(fixture.receiver.disconnects[0], (std::pair<node_index, peer_id>{0, connection}));
}

TEST(network, a_connection_to_a_stopped_process_breaks) {
  network_fixture fixture{network::style::streams};
  fixture.net.process_ended(1);
  const peer_id connection = fixture.net.connect(0, 1);
  fixture.net.send(connection, {1});
  fixture.run();
  ASSERT_EQ(fixture.receiver.disconnects.size(), 1U);
  EXPECT_EQ(fixture.receiver.disconnects[0].second, connection);
}

TEST(network, a_connection_does_not_reach_the_next_process_on_the_same_machine) {
  network_fixture fixture{network::style::datagrams, widely_varying_delay};
  const peer_id connection = fixture.net.connect(0, 1);
  fixture.net.send(connection, {1});
  fixture.run();
  fixture.net.send(connection, {2});
  fixture.net.process_ended(1);
  fixture.net.process_started(1);
  fixture.net.send(connection, {3});
  fixture.run();
  EXPECT_EQ(fixture.contents(), std::vector<std::uint8_t>{1});
}

}  // namespace
}  // namespace muster::sim::replicas
