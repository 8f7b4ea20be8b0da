#include <gtest/gtest.h>

#include "muster/membership/test_network.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::membership::testing {
namespace {

TEST(joining, a_node_without_seeds_is_a_cluster_of_one) {
  network net;
  net.start("a");
  EXPECT_TRUE(net.at("a").joined);
  EXPECT_EQ(net.at("a").participant->status().phase, phase::joined);
  EXPECT_EQ(net.at("a").participant->members()->members.size(), 1U);
  net.run(minutes{1});
  EXPECT_EQ(net.at("a").participant->status().counters.messages_sent, 0U) << "a lone node has no peers";
}

TEST(joining, a_newcomer_and_its_seed_know_each_other_after_one_round_trip) {
  network net;
  net.start("a");
  net.start("b", /*seeds=*/{"a"});
  net.run(milliseconds{5});
  EXPECT_TRUE(net.at("b").joined);
  EXPECT_TRUE(net.agree());
  EXPECT_EQ(net.count("a", event_kind::up, "b"), 1U);
  EXPECT_EQ(net.count("b", event_kind::up, "a"), 1U);
}

TEST(joining, all_members_learn_of_a_newcomer_within_a_few_hops) {
  network net;
  net.start_all(names(20));
  net.run(seconds{5});
  ASSERT_TRUE(net.agree());
  net.start("late", {"n07"});
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, milliseconds{500}));
}

TEST(joining, nodes_that_start_at_once_with_the_same_seeds_form_one_cluster) {
  for (std::uint64_t random_seed = 1; random_seed <= 20; ++random_seed) {
    network net{random_seed};
    for (const auto& name : names(5)) {
      net.start(name, {"n00", "n01", "n02"});
    }
    EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{3})) << random_seed;
    for (const auto& name : names(5)) {
      EXPECT_TRUE(net.at(name).joined) << name;
    }
  }
}

TEST(joining, two_nodes_that_have_each_other_as_seed_form_one_cluster) {
  network net;
  net.start("a", {"b"});
  net.start("b", {"a"});
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{1}));
}

TEST(joining, a_node_skips_its_own_address_among_the_seeds) {
  network net;
  std::size_t sent_to_self = 0;
  net.on_send = [&](const auto& from, const outgoing& message) {
    sent_to_self += message.destination() == from.settings.address;
  };
  net.start("a", {"a"});
  EXPECT_TRUE(net.at("a").joined) << "it is the first of the cluster";
  net.start("b", {"a", "b"});
  net.run(seconds{30});
  EXPECT_TRUE(net.agree());
  EXPECT_EQ(sent_to_self, 0U);
}

TEST(joining, a_node_recognises_an_alias_of_its_own_address) {
  prng random{7};
  options settings = network::defaults("a");
  settings.incarnation = incarnation{9};
  settings.seeds = {"localhost"};
  instant now{seconds{1}};
  auto participant = *participant::make(settings, random, now);
  ready effects = participant->poll_ready(now);
  ASSERT_EQ(effects.messages.size(), 1U);
  EXPECT_EQ(effects.messages[0].destination(), "localhost");
  EXPECT_FALSE(effects.joined);
  participant->handle_message(effects.messages[0].content, /*authenticated_name=*/"a", now);
  now += seconds{1};
  participant->handle_tick(now);
  effects = participant->poll_ready(now);
  EXPECT_TRUE(effects.joined);
  EXPECT_EQ(effects.messages.size(), 1U) << "the name may lead to other nodes later, so the node asks there again";
}

TEST(joining, a_seed_that_starts_late_is_found) {
  network net;
  net.start("b", {"a"});
  net.start("c", {"a"});
  net.run(seconds{20});
  EXPECT_FALSE(net.at("b").joined);
  net.start("a", {"a"});
  EXPECT_TRUE(net.run_until([&] { return net.agree({"a", "b", "c"}); }, seconds{16}));
}

TEST(joining, retries_are_spread_and_become_rarer) {
  network net;
  std::map<std::string, std::vector<instant>> attempts;
  net.on_send = [&](const auto& from, const outgoing&) { attempts[from.name].push_back(net.now()); };
  // Two processes that start together, as after a power cut, must not retry in lockstep.
  net.start("b", {"nobody"});
  net.start("c", {"nobody"});
  net.run(minutes{5});
  const auto& b_attempts = attempts["b"];
  const auto& c_attempts = attempts["c"];
  ASSERT_GT(b_attempts.size(), 20U);
  EXPECT_LT(b_attempts.size(), 80U);
  EXPECT_LT(b_attempts[1] - b_attempts[0], seconds{1});
  EXPECT_GT(b_attempts.back() - b_attempts[b_attempts.size() - 2], seconds{5});

  EXPECT_EQ(b_attempts[0], c_attempts[0]);
  const auto simultaneous = std::ranges::count_if(b_attempts.begin() + 1, b_attempts.end(), [&](instant time) {
    return std::ranges::any_of(
        c_attempts, [&](instant other) { return time - other < milliseconds{20} && other - time < milliseconds{20}; });
  });
  EXPECT_LE(simultaneous, 1) << "of " << b_attempts.size() << " attempts";
}

TEST(joining, two_clusters_become_one_when_a_member_of_one_joins_the_other) {
  // Node d joins both clusters at once. It does not gossip the member tables that it receives on joining, so at first
  // neither cluster learns of the other. Within 1.5 sync intervals, d compares its table with that of some member. This
  // member learns of the other cluster, and gossip then needs up to two seconds to tell the rest.
  const duration bound = 3 * options{}.sync_interval / 2 + seconds{2};
  for (std::uint64_t random_seed = 1; random_seed <= 50; ++random_seed) {
    network net{random_seed};
    net.start_all({"a", "b", "c"});
    net.start_all({"x", "y", "z"});
    net.run(seconds{2});
    net.start("d", {"c", "x"});
    EXPECT_TRUE(net.run_until([&] { return net.agree(); }, bound)) << random_seed;
  }
}

/// The member "lost" is killed, and a process with these seeds gets its address. Returns the size of the old cluster.
std::size_t size_after_reuse_of_an_address(const std::string& name, std::vector<std::string> seeds, duration delay) {
  network net;
  net.start("live", {"gone"});
  net.start("lost", {"live"});
  net.start("other");
  net.run(seconds{5});
  net.crash("lost");
  net.run(delay);
  options successor = network::defaults(name, std::move(seeds));
  successor.address = network::address_of("lost");
  net.start(successor);
  net.run(minutes{3});
  return net.at("live").participant->members()->members.size();
}

TEST(joining, two_clusters_with_one_name_do_not_merge_when_one_reuses_an_address_of_the_other) {
  for (const auto delay : {seconds{2}, seconds{90}}) {
    for (const char* name : {"new", "lost"}) EXPECT_EQ(size_after_reuse_of_an_address(name, {"other"}, delay), 1U);
  }
}

TEST(joining, a_process_at_a_lost_members_address_is_found_if_it_shares_a_seed) {
  EXPECT_EQ(size_after_reuse_of_an_address("new", {"gone"}, seconds{90}), 2U);
}

TEST(joining, a_seed_of_another_cluster_refuses_the_join_with_an_explanation) {
  network net;
  options other = network::defaults("a");
  other.cluster = "bank";
  net.start(other);
  net.start("b", {"a"});
  net.run(milliseconds{100});
  EXPECT_FALSE(net.at("b").joined);
  ASSERT_EQ(net.at("b").refusals.size(), 1U);
  EXPECT_EQ(net.at("b").refusals[0].reason, refusal::other_cluster);
  // In the test network, node a has the address "at-a".
  EXPECT_EQ(net.at("b").refusals[0].message,
            "the process at at-a belongs to the cluster 'bank', and this one to 'shop': correct the seeds or the "
            "cluster's name");
  EXPECT_EQ(net.at("a").participant->members()->members.size(), 1U);
  EXPECT_EQ(net.at("a").participant->status().counters.other_cluster, 1U);
}

TEST(joining, a_full_cluster_refuses_a_new_member) {
  network net;
  options small = network::defaults("a");
  small.members_max = 2;
  net.start(small);
  net.start("b", {"a"});
  net.run(seconds{1});
  net.start("c", {"a"});
  net.run(milliseconds{100});
  ASSERT_EQ(net.at("c").refusals.size(), 1U);
  EXPECT_EQ(net.at("c").refusals[0].reason, refusal::full);
  EXPECT_EQ(net.at("a").participant->members()->members.size(), 2U);
}

TEST(joining, a_large_cluster_forms_within_seconds_using_messages_of_bounded_size) {
  network net;
  std::vector<std::string> all_names;
  for (int i = 0; i < (tests::sanitized ? 100 : 300); ++i) {
    all_names.push_back(fmt::format("node-{:03}", i));
  }
  net.start_all(all_names);
  EXPECT_TRUE(net.run_until(
      [&] {
        return std::ranges::all_of(
            all_names, [&](const auto& name) { return net.at(name).participant->status().up == all_names.size(); });
      },
      seconds{10}));
  net.run(seconds{30});
  EXPECT_TRUE(net.agree());
  for (const auto& name : all_names) {
    EXPECT_EQ(net.at(name).participant->status().counters.suspicions, 0U)
        << name << ": a new member must not be suspected";
  }
}

TEST(joining, a_snapshot_of_the_members_is_shared_until_something_changes) {
  network net;
  net.start_all({"a", "b"});
  net.run(seconds{1});
  const auto before = net.at("a").participant->members();
  net.run(seconds{60});
  EXPECT_EQ(net.at("a").participant->members(), before);
  net.start("c", {"a"});
  net.run(seconds{1});
  const auto after = net.at("a").participant->members();
  EXPECT_NE(after, before);
  EXPECT_GT(after->version, before->version);
  EXPECT_EQ(before->members.size(), 2U) << "an old snapshot does not change";
  EXPECT_EQ(after->members.size(), 3U);
}

TEST(idle, a_member_sends_about_the_same_few_bytes_however_many_members_there_are) {
  const auto bytes_per_second = [](std::size_t count) {
    network net;
    net.start_all(names(count));
    net.run(minutes{2});
    EXPECT_TRUE(net.agree());
    const std::uint64_t before = net.at("n01").participant->status().counters.bytes_sent;
    net.run(minutes{1});
    return (net.at("n01").participant->status().counters.bytes_sent - before) / 60;
  };
  const auto small = bytes_per_second(5);
  const auto large = bytes_per_second(50);
  EXPECT_LT(small, 400U);
  EXPECT_LT(large, small + 60);
}

}  // namespace
}  // namespace muster::membership::testing
