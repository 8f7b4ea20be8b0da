#include "sim/peers/network.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <vector>

namespace muster::sim::peers {
namespace {

using cluster::channel;
using std::chrono::milliseconds;
using std::chrono::seconds;

class recorder final : public network::receiver {
 public:
  void deliver(node_index host, const cluster::shared_frame& frame) override {
    arrived.emplace_back(host, frame->at(0));
  }
  void connection_lost(node_index host, node_index to) override { lost.emplace_back(host, to); }
  void connection_refused(node_index host, node_index to) override { refused.emplace_back(host, to); }

  std::vector<std::pair<node_index, std::uint8_t>> arrived;
  std::vector<std::pair<node_index, node_index>> lost;
  std::vector<std::pair<node_index, node_index>> refused;
};

struct network_fixture {
  explicit network_fixture(bool keeps_order, link_quality quality = {})
      : net{{.hosts = 3, .keeps_order = keeps_order}, clock, random, events} {
    net.all_links().set_quality(quality);
    for (node_index i = 0; i < 3; ++i) net.process_started(i);
  }
  void send(node_index from, node_index to, std::uint8_t content) {
    net.send(from, to, channel::gossip, std::make_shared<const bytes>(bytes{content}));
  }
  void run(duration length = seconds{60}) {
    const instant end = clock.now() + length;
    while (clock.now() < end && clock.run_one()) {
    }
  }

  scheduler clock;
  prng random{3};
  recorder events;
  network net;
};

constexpr link_quality widely_varying_delay{.delay_min = milliseconds{1}, .delay_max = milliseconds{100}};

TEST(frames, keep_their_order_only_with_the_keeps_order_option) {
  for (const bool keeps_order : {true, false}) {
    network_fixture fixture{keeps_order, widely_varying_delay};
    for (std::uint8_t i = 0; i < 50; ++i) fixture.send(0, 1, i);
    fixture.run();
    EXPECT_EQ(fixture.events.arrived.size(), 50U);
    EXPECT_EQ(std::ranges::is_sorted(fixture.events.arrived), keeps_order);
  }
}

TEST(frames, reach_a_restarted_process_only_without_keeps_order) {
  for (const bool keeps_order : {true, false}) {
    network_fixture fixture{keeps_order, widely_varying_delay};
    fixture.send(0, 1, /*content=*/1);
    fixture.net.process_ended(1, /*host_answers=*/true);
    fixture.net.process_started(1);
    fixture.run();
    EXPECT_EQ(fixture.events.arrived.size(), keeps_order ? 0U : 1U);
  }
}

TEST(frames, do_not_cross_a_cut_link) {
  network_fixture fixture{/*keeps_order=*/false};
  fixture.net.all_links().set_cut(0, 1, /*cut=*/true);
  fixture.send(0, 1, /*content=*/1);
  fixture.send(1, 0, /*content=*/2);
  fixture.run();
  EXPECT_EQ(fixture.events.arrived, (std::vector<std::pair<node_index, std::uint8_t>>{{0, 2}}));
}

TEST(frames, the_end_of_a_process_is_reported_to_its_connected_peers) {
  network_fixture fixture{/*keeps_order=*/false};
  fixture.send(0, 1, /*content=*/1);
  fixture.run();
  fixture.net.process_ended(1, /*host_answers=*/true);
  fixture.run();
  EXPECT_EQ(fixture.events.lost, (std::vector<std::pair<node_index, node_index>>{{0, 1}}));
}

TEST(frames, to_a_dead_process_are_refused_unless_the_host_is_down_too) {
  for (const bool host_answers : {true, false}) {
    network_fixture fixture{/*keeps_order=*/false};
    fixture.net.process_ended(1, host_answers);
    fixture.send(0, 1, /*content=*/1);
    fixture.run();
    EXPECT_EQ(fixture.events.refused.size(), host_answers ? 1U : 0U);
  }
}

TEST(frames, a_reset_is_reported_to_both_ends) {
  network_fixture fixture{/*keeps_order=*/false};
  fixture.net.break_connection(0, 2);
  fixture.run();
  EXPECT_EQ(fixture.events.lost.size(), 2U);
}

}  // namespace
}  // namespace muster::sim::peers
