#include <set>
#include <string>

#include "muster/receptionist/test_receptionists.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::receptionist::testing {
namespace {

/// Sends a greeting to each actor as soon as a listing shows that actor, and records the greetings that it has sent.
class greeter {
 public:
  greeter(receptionists& nodes, const std::string& node)
      : ref_{nodes.cluster.system(node).spawn<listing<text_message>>(
            "greeter",
            [sent = sent_, node, greeted = std::set<any_ref>{}](const listing<text_message>& update) mutable {
              for (const auto& ref : update.refs) {
                if (!greeted.insert(ref).second) continue;
                sent->insert(node + " greets " + ref.address().node.name);
                ref.tell({node + " greets " + ref.address().node.name});
              }
            })} {
    nodes.at(node).tell(subscribe{texts_key, ref_});
  }
  [[nodiscard]] const std::set<std::string>& sent() const { return *sent_; }

 private:
  std::shared_ptr<std::set<std::string>> sent_{std::make_shared<std::set<std::string>>()};
  actor_ref<listing<text_message>> ref_;
};

std::string numbered_node_name(std::size_t number) { return "N" + std::to_string(number); }

/// Starts a cluster of `founders` nodes, which `newcomers` more nodes then join simultaneously. One node in every
/// `nodes_per_host` registers an actor, named "host". Every node greets every host that it sees in a listing. Checks
/// that all greetings arrive. If `in_order` is false, the network may reorder messages.
void expect_all_greetings(std::uint64_t seed, std::size_t founders, std::size_t newcomers, bool in_order,
                          std::size_t nodes_per_host = 1) {
  receptionists nodes{seed};
  nodes.cluster.settings.gossip.push_peers_max = 64;
  nodes.cluster.network.link_faults.in_order = in_order;
  nodes.cluster.network.link_faults.delay_max = milliseconds{5};
  std::map<std::string, greeter> greeters;
  std::map<std::string, const probe<text_message>*> hosts;
  const auto start = [&](std::size_t number) {
    const std::string name = numbered_node_name(number);
    nodes.start(name, {numbered_node_name(number < founders ? 0 : nodes.cluster.random().below(founders))});
    if (number % nodes_per_host == 0) hosts.emplace(name, &nodes.add(name, "host"));
    greeters.emplace(name, greeter{nodes, name});
  };
  const std::size_t node_count = founders + newcomers;
  for (std::size_t i = 0; i < founders; ++i) start(i);
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(hosts.size()); }, seconds{30}));
  nodes.cluster.run(seconds{5});
  for (std::size_t i = founders; i < node_count; ++i) start(i);
  // Wait for up to a minute. `run_until` would check all nodes after every step of the simulation, which is slow with
  // many nodes.
  for (int i = 0; i < 600 && !nodes.all_nodes_list(hosts.size()); ++i) nodes.cluster.run(milliseconds{100});
  ASSERT_TRUE(nodes.all_nodes_list(hosts.size())) << "seed " << seed;
  nodes.cluster.run(seconds{3});

  std::set<std::string> undelivered;
  for (const auto& [name, sender] : greeters) undelivered.insert(sender.sent().begin(), sender.sent().end());
  EXPECT_EQ(undelivered.size(), node_count * hosts.size());
  for (const auto& [name, host] : hosts) {
    for (const text_message& received : host->messages()) {
      EXPECT_EQ(undelivered.erase(received.text), 1U) << received.text;
    }
  }
  EXPECT_TRUE(undelivered.empty()) << "seed " << seed << ": " << undelivered.size() << " were lost, such as "
                                   << *undelivered.begin();
}

TEST(a_newcomer, exchanges_messages_with_all_actors_of_its_first_listing) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    expect_all_greetings(seed, /*founders=*/9, /*newcomers=*/1, /*in_order=*/true);
  }
}

TEST(a_newcomer, loses_no_message_that_arrives_before_the_news_of_its_joining) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    expect_all_greetings(seed, /*founders=*/9, /*newcomers=*/1, /*in_order=*/false);
  }
}

TEST(nodes_that_start_together, lose_no_greeting) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    expect_all_greetings(seed, /*founders=*/1, /*newcomers=*/19, /*in_order=*/true);
  }
}

TEST(nodes_that_start_together, lose_no_greeting_among_two_hundred) {
  // Both values of `newcomers` exceed the test's `push_peers_max`, so a node sends its registrations to only a
  // few peers, which relay them to the rest.
  constexpr std::size_t newcomers = tests::sanitized ? 70 : 200;
  constexpr std::size_t nodes_per_host = newcomers / 5;
  expect_all_greetings(/*seed=*/1, /*founders=*/1, newcomers, /*in_order=*/true, nodes_per_host);
}

}  // namespace
}  // namespace muster::receptionist::testing
