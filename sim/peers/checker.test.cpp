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

}  // namespace
}  // namespace muster::sim::peers
