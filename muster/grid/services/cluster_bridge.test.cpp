#include "muster/grid/services/cluster_bridge.hpp"

#include <chrono>
#include <map>
#include <vector>
#include "muster/discovery/discovery.hpp"
#include "muster/grid/services/view_builder.hpp"
#include "muster/receptionist/test_receptionists.hpp"

namespace muster::grid::services::cluster_bridge {
namespace {

using namespace std::chrono_literals;
using discovery::service_listing;

/// A and B are replicas, C offers, and D follows.
struct cluster_bridges : ::testing::Test {
  struct replica {
    view_builder builder{0};
    view_sink show;
  };

  cluster_bridges() {
    nodes.start_all(4);
    for (const auto* name : {"A", "B"}) {
      auto& own = replicas[name];
      const auto publish = [&own](const auto& state) {
        own.builder.update({.offers = state->offers}, /*wall_clock_ms=*/0);
        own.show(own.builder.current());
      };
      const auto wake = [this](const wake_request& request) { woken.push_back(request.service); };
      own.show = start(nodes.cluster.system(name), nodes.cluster.at(name).handle, nodes.at(name), publish, wake);
    }
    at("D").subscribe("Web",
                      nodes.cluster.system("D").spawn<service_listing>(
                          "", [this](const service_listing& listing) { sizes.push_back(listing.instances.size()); }));
    nodes.cluster.run(1s);
  }
  discovery::handle at(const std::string& name) { return discovery::start(nodes.cluster.system(name), nodes.at(name)); }
  any_ref offer(std::uint16_t port, std::size_t tag_bytes = 1) {
    any_ref owner = nodes.actor("C", std::to_string(port)).ref();
    at("C").offer(owner, {.name = "web", .port = port, .address = "host", .tags = {std::string(tag_bytes, 't')}});
    return owner;
  }
  bool lists(std::size_t count) {
    return nodes.cluster.run_until([&] { return sizes.back() == count; }, 60s);
  }

  std::map<std::string, replica> replicas;
  std::vector<std::size_t> sizes;
  std::vector<std::string> woken;
  receptionist::testing::receptionists nodes;
};

TEST_F(cluster_bridges, wake_a_service_for_a_program_that_asks_and_not_for_one_that_only_subscribes) {
  EXPECT_TRUE(woken.empty());
  at("C").wake("web", nodes.cluster.system("C").spawn<service_listing>("", [](const service_listing&) {}));
  EXPECT_TRUE(nodes.cluster.run_until([&] { return !woken.empty(); }, 10s));
  EXPECT_EQ(woken, std::vector<std::string>{"web"});
}

TEST_F(cluster_bridges, list_an_offer_within_a_hop_and_drop_it_with_its_owner) {
  const auto owner = offer(80);
  nodes.cluster.run(nodes.hop_time());
  for (const auto& [name, one] : replicas) EXPECT_NE(one.builder.current().find("web"), nullptr);
  EXPECT_TRUE(lists(1));
  nodes.cluster.system("C").stop(owner);
  nodes.cluster.run(10s);
  EXPECT_EQ(sizes, (std::vector<std::size_t>{0, 1, 0}));
}

TEST_F(cluster_bridges, drop_the_offers_of_a_node_that_vanishes) {
  offer(80);
  EXPECT_TRUE(lists(1));
  nodes.kill("C", /*quietly=*/true);
  EXPECT_TRUE(lists(0));
  EXPECT_TRUE(nodes.cluster.run_until([&] { return replicas["A"].builder.current().by_name.empty(); }, 10min));
}

TEST_F(cluster_bridges, repair_lost_offers_and_lost_parts_of_a_long_listing) {
  nodes.cluster.network.link_faults.lost_percent = 50;
  for (std::uint16_t port = 1; port <= 100; ++port, nodes.cluster.run(5ms)) offer(port, /*tag_bytes=*/2000);
  nodes.cluster.run(10ms);
  nodes.cluster.network.link_faults.lost_percent = 0;
  EXPECT_TRUE(lists(100));
}

struct a_follower : cluster_bridges, ::testing::WithParamInterface<const char*> {};
INSTANTIATE_TEST_SUITE_P(of_replica, a_follower, ::testing::Values("A", "B"));

TEST_P(a_follower, sees_no_gap_when_its_replica_dies) {
  const auto owner = offer(80);
  EXPECT_TRUE(lists(1));
  nodes.kill(GetParam(), /*quietly=*/true);
  offer(81);
  EXPECT_TRUE(lists(2));
  at("C").withdraw(owner, "WEB");
  EXPECT_TRUE(lists(1));
  EXPECT_EQ(sizes, (std::vector<std::size_t>{0, 1, 2, 1}));
}

TEST_P(a_follower, is_not_stuck_with_a_replica_that_only_it_cannot_reach) {
  nodes.cluster.network.cut(nodes.cluster.at("D").handle->address(), nodes.cluster.at(GetParam()).handle->address());
  offer(80);
  EXPECT_TRUE(lists(1));
}

}  // namespace
}  // namespace muster::grid::services::cluster_bridge
