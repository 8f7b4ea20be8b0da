#include "sim/peers/checker.hpp"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/prng.hpp"

namespace muster::sim::peers {
namespace {

TEST(checker_of_peers, counts_only_the_registrations_of_an_unknown_origin_when_reporting_it) {
  const scenario settings{};
  const scheduler clock{};
  prng random{1};
  checker tested{settings, clock};
  const gossip::registration api{gossip::shared_text{"api"},
                                 {gossip::shared_text{"/user/api"}, 1, gossip::shared_text{"test"}}};
  std::vector<std::unique_ptr<cluster::node_core>> cores;
  for (node_index at = 0; at < 2; ++at) {
    cluster::options chosen = settings.node_options;
    chosen.name = at == 0 ? "a" : "b";
    chosen.cluster = "site";
    auto made = cluster::node_core::make(chosen, "at-" + chosen.name, 1'000'000, random, clock.now());
    ASSERT_TRUE(made) << made.error().message;
    cores.push_back(*std::move(made));
    tested.on_started(at, *cores.back());
    ASSERT_TRUE(cores.back()->add(api.key, api.entry));
    tested.on_operation(at, *cores.back(), api, false);
  }
  // Node a shows its own registration, and also that of node b, which it has never met.
  cluster::ready effects = cores[0]->poll_ready(clock.now());
  effects.news.changes.push_back({api.key, cores[1]->registrations().self(), api.entry, false});
  tested.on_turn(0, *cores[0], effects);
  EXPECT_TRUE(tested.violation().starts_with("a: 1 registrations of b")) << tested.violation();
}

TEST(checker_of_peers, does_not_overlook_a_message_that_is_delivered_to_the_wrong_node_or_incarnation) {
  const scenario settings{};
  const scheduler clock{};
  prng random{1};
  cluster::options chosen = settings.node_options;
  chosen.name = "a";
  chosen.cluster = "site";
  const auto made = cluster::node_core::make(chosen, "at-a", 1'000'000, random, clock.now());
  ASSERT_TRUE(made) << made.error().message;
  cluster::node_core& core = **made;
  const actor_node self = core.self();
  // The checker does not mind that the node is also the sender.
  const auto violation_if_sent_to = [&](const actor_node& intended) {
    checker tested{settings, clock};
    tested.on_started(0, core);
    const auto number = static_cast<std::uint8_t>(tested.on_tell(core, intended));
    cluster::ready effects;
    effects.deliveries.push_back({self, cluster::tell{{"/user/actor", 1}, "sim.numbered", bytes(1, number)}});
    tested.on_turn(0, core, effects);
    return std::string{tested.violation()};
  };
  EXPECT_EQ(violation_if_sent_to(self), "");
  EXPECT_NE(violation_if_sent_to({"b", self.incarnation}).find("is for b#"), std::string::npos);
  EXPECT_NE(violation_if_sent_to({"a", node_incarnation{7}}).find("is for a#7,"), std::string::npos);
}

}  // namespace
}  // namespace muster::sim::peers
