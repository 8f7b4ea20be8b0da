#include <set>
#include <string>

#include "muster/receptionist/test_receptionists.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::receptionist::testing {
namespace {

/// Sends a greeting to each actor as soon as a listing shows that actor, and records the greetings that it has sent.
class greeter {
 public:
  greeter(receptionists& in, const std::string& on)
      : ref_{in.c.system(on).spawn<listing<text_message>>(
            "greeter", [told = told_, on, known = std::set<any_ref>{}](const listing<text_message>& shown) mutable {
              for (const auto& one : shown.refs) {
                if (!known.insert(one).second) continue;
                told->insert(on + " greets " + one.address().node.name);
                one.tell({on + " greets " + one.address().node.name});
              }
            })} {
    in.at(on).tell(subscribe{texts_key, ref_});
  }
  [[nodiscard]] const std::set<std::string>& told() const { return *told_; }

 private:
  std::shared_ptr<std::set<std::string>> told_{std::make_shared<std::set<std::string>>()};
  actor_ref<listing<text_message>> ref_;
};

std::string node_number(std::size_t number) { return "N" + std::to_string(number); }

/// Starts nodes that each register an actor and greet every listed actor. The first `settled` nodes form the cluster;
/// then the others join simultaneously. Checks that every node's greeting reaches every actor.
/// With a `host_step` above 1, only the nodes whose number is a multiple of it register an actor.
void expect_all_greetings(std::uint64_t seed, std::size_t settled, std::size_t newcomers, bool in_order,
                          std::size_t host_step = 1) {
  receptionists r{seed};
  r.c.network.link_faults.in_order = in_order;
  r.c.network.link_faults.delay_max = milliseconds{5};
  std::map<std::string, greeter> greeters;
  std::map<std::string, const probe<text_message>*> greeted;
  const auto start = [&](std::size_t number) {
    const std::string name = node_number(number);
    r.start(name, {node_number(number < settled ? 0 : r.c.random().below(settled))});
    if (number % host_step == 0) greeted.emplace(name, &r.add(name, "host"));
    greeters.emplace(name, greeter{r, name});
  };
  const std::size_t all = settled + newcomers;
  for (std::size_t i = 0; i < settled; ++i) start(i);
  ASSERT_TRUE(r.c.run_until([&] { return r.all_nodes_list(greeted.size()); }, seconds{30}));
  r.c.run(seconds{5});
  for (std::size_t i = settled; i < all; ++i) start(i);
  // Wait for up to a minute. `run_until` would check all nodes after every turn, which is slow with many nodes.
  for (int i = 0; i < 600 && !r.all_nodes_list(greeted.size()); ++i) r.c.run(milliseconds{100});
  ASSERT_TRUE(r.all_nodes_list(greeted.size())) << "seed " << seed;
  r.c.run(seconds{3});

  std::set<std::string> told;
  for (const auto& [name, one] : greeters) told.insert(one.told().begin(), one.told().end());
  EXPECT_EQ(told.size(), all * greeted.size());
  for (const auto& [name, one] : greeted) {
    for (const text_message& heard : one->messages()) EXPECT_EQ(told.erase(heard.text), 1U) << heard.text;
  }
  EXPECT_TRUE(told.empty()) << "seed " << seed << ": " << told.size() << " were lost, such as " << *told.begin();
}

TEST(a_newcomer, exchanges_messages_with_all_actors_of_its_first_listing) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) expect_all_greetings(seed, 9, 1, true);
}

TEST(a_newcomer, loses_no_message_that_arrives_before_the_news_of_its_joining) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) expect_all_greetings(seed, 9, 1, false);
}

TEST(nodes_that_start_together, lose_no_greeting) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) expect_all_greetings(seed, 1, 19, true);
}

TEST(nodes_that_start_together, lose_no_greeting_among_two_hundred) {
  // Both sizes exceed `gossip::options::push_peers_max`, so peers relay the registrations.
  constexpr std::size_t newcomers = tests::sanitized ? 70 : 200;
  constexpr std::size_t host_step = newcomers / 5;
  expect_all_greetings(1, 1, newcomers, true, host_step);
}

}  // namespace
}  // namespace muster::receptionist::testing
