#include "sim/peers/checker.hpp"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/prng.hpp"

namespace muster::sim::peers {
namespace {

TEST(checker_of_peers, reports_how_many_visible_registrations_come_from_an_unknown_node) {
  const scenario settings{};
  const scheduler clock{};
  prng random{1};
  checker checks{settings, clock};
  const gossip::registration api{gossip::shared_text{"api"},
                                 {gossip::shared_text{"/user/api"}, 1, gossip::shared_text{"test"}}};
  std::vector<std::unique_ptr<cluster::node_core>> cores;
  for (node_index index = 0; index < 2; ++index) {
    cluster::options node_options = settings.node_options;
    node_options.name = index == 0 ? "a" : "b";
    node_options.cluster = "site";
    auto core = cluster::node_core::make(node_options, "at-" + node_options.name, /*wall_clock_ms=*/1'000'000, random,
                                         clock.now());
    ASSERT_TRUE(core) << core.error().message;
    cores.push_back(*std::move(core));
    checks.on_started(index, *cores.back());
    ASSERT_TRUE(cores.back()->add(api.key, api.entry));
    checks.on_operation(index, *cores.back(), api, /*removes=*/false);
  }
  // Forge the effects of node a: it shows a registration of node b without having met node b.
  cluster::ready effects = cores[0]->poll_ready(clock.now());
  effects.registrations.changes.push_back({api.key, cores[1]->registrations().self(), api.entry, /*vanished=*/false});
  checks.on_turn(0, *cores[0], effects);
  EXPECT_TRUE(checks.violation().starts_with("a: 1 registrations of b")) << checks.violation();
}

TEST(checker_of_peers, does_not_overlook_a_message_that_is_delivered_to_the_wrong_node_or_incarnation) {
  const scenario settings{};
  const scheduler clock{};
  prng random{1};
  cluster::options node_options = settings.node_options;
  node_options.name = "a";
  node_options.cluster = "site";
  const auto new_core =
      cluster::node_core::make(node_options, "at-a", /*wall_clock_ms=*/1'000'000, random, clock.now());
  ASSERT_TRUE(new_core) << new_core.error().message;
  cluster::node_core& core = **new_core;
  const actor_node self = core.self();
  // Node a sends a message to `intended`, but it is delivered to node a itself.
  const auto violation_if_sent_to = [&](const actor_node& intended) {
    checker checks{settings, clock};
    checks.on_started(0, core);
    const auto number = static_cast<std::uint8_t>(checks.on_tell(core, intended));
    checks.on_delivered(0, self, bytes(1, number));
    return std::string{checks.violation()};
  };
  EXPECT_EQ(violation_if_sent_to(self), "");
  EXPECT_NE(violation_if_sent_to({"b", self.incarnation}).find("is for b#"), std::string::npos);
  EXPECT_NE(violation_if_sent_to({"a", node_incarnation{7}}).find("is for a#7,"), std::string::npos);
}

}  // namespace
}  // namespace muster::sim::peers
