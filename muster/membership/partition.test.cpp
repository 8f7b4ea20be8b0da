#include <gtest/gtest.h>

#include "muster/membership/test_network.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::membership::testing {
namespace {

/// A network of `count` processes, named n00, n01 and so on, that have all joined through the seed n00.
class seeded_cluster : public network {
 public:
  explicit seeded_cluster(std::size_t count, std::uint64_t random_seed = 1, bool keep_majority = false)
      : network{random_seed}, all_names{names(count)} {
    for (const auto& name : all_names) {
      options settings = defaults(name, {"n00"});
      settings.keep_majority = keep_majority;
      start(settings);
    }
    run(seconds{10});
    EXPECT_TRUE(agree());
  }

  std::size_t rejoins() {
    std::size_t out = 0;
    for (const auto& [name, process] : processes()) {
      out += process.rejoins;
    }
    return out;
  }

  std::vector<std::string> all_names;
};

TEST(partition, shorter_than_the_removal_timeout_heals_and_every_member_keeps_its_incarnation) {
  seeded_cluster net{6};
  net.split({"n00", "n01", "n02"});
  net.run(seconds{40});
  EXPECT_EQ(net.state("n00", "n05"), member_state::unreachable);
  EXPECT_EQ(net.state("n05", "n00"), member_state::unreachable);
  EXPECT_EQ(net.state("n00", "n01"), member_state::up) << "without keep_majority both sides serve";
  EXPECT_EQ(net.state("n05", "n04"), member_state::up);
  net.heal();
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{6}));
  EXPECT_EQ(net.rejoins(), 0U);
}

TEST(partition, that_heals_makes_no_member_unreachable_on_its_own_side) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    seeded_cluster net{10, seed};
    const std::vector<std::string> side{net.all_names.begin(), net.all_names.begin() + 5};
    net.split(side);
    net.run(seconds{30});
    net.heal();
    ASSERT_TRUE(net.run_until([&] { return net.agree(); }, seconds{10}));
    net.run(seconds{20});
    for (const auto& name : side) {
      for (const auto& other : side) {
        EXPECT_EQ(net.count(name, event_kind::unreachable, other), 0U) << seed << ": " << name << " about " << other;
      }
    }
  }
}

TEST(partition, longer_than_the_removal_timeout_makes_only_the_smaller_side_rejoin) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    seeded_cluster net{5, seed};
    net.split({"n03", "n04"});
    net.run(minutes{5});
    EXPECT_EQ(net.count("n00", event_kind::removed, "n03"), 1U);
    EXPECT_EQ(net.count("n03", event_kind::removed, "n00"), 1U);
    net.heal();
    EXPECT_TRUE(net.run_until([&] { return net.agree(net.all_names); }, seconds{15})) << seed;
    EXPECT_EQ(net.at("n03").rejoins, 1U);
    EXPECT_EQ(net.at("n04").rejoins, 1U);
    EXPECT_EQ(net.rejoins(), 2U) << "the larger side keeps its incarnations";
  }
}

TEST(partition, into_equal_sides_makes_the_side_without_the_lowest_address_rejoin) {
  seeded_cluster net{6};
  net.split({"n00", "n03", "n04"});
  net.run(minutes{5});
  net.heal();
  EXPECT_TRUE(net.run_until([&] { return net.agree(net.all_names); }, seconds{20}));
  EXPECT_EQ(net.at("n00").rejoins + net.at("n03").rejoins + net.at("n04").rejoins, 0U);
  EXPECT_EQ(net.rejoins(), 3U);
}

TEST(partition, heals_even_after_the_removed_incarnations_are_forgotten) {
  seeded_cluster net{5};
  net.split({"n03", "n04"});
  net.run(std::chrono::hours{tests::sanitized ? 2 : 5});
  net.heal();
  EXPECT_TRUE(net.run_until([&] { return net.agree(net.all_names); }, seconds{30}));
}

TEST(partition, of_two_members_heals) {
  seeded_cluster net{2};
  net.isolate("n01");
  net.run(minutes{10});
  net.heal();
  EXPECT_TRUE(net.run_until([&] { return net.agree(net.all_names); }, seconds{20}));
}

TEST(partition, into_many_pieces_heals) {
  seeded_cluster net{9};
  net.split({"n00", "n01", "n02"});
  net.split({"n03", "n04"});
  net.isolate("n08");
  net.run(minutes{3});
  net.heal();
  EXPECT_TRUE(net.run_until([&] { return net.agree(net.all_names); }, minutes{1}));
}

TEST(removed, incarnations_do_not_come_back_through_the_outdated_table_of_a_paused_member) {
  seeded_cluster net{4};
  net.pause("n03");  // its member table will still list n01 as alive
  net.run(seconds{1});
  const incarnation old_incarnation = net.at("n01").last_incarnation;
  net.crash("n01");
  net.run(seconds{65});
  ASSERT_TRUE(net.at("n00").participant->is_removed("n01", old_incarnation));
  net.resume("n03");
  net.run(minutes{3});
  EXPECT_EQ(net.count("n00", event_kind::up, "n01"), 1U);
  EXPECT_TRUE(net.agree());
}

TEST(majority, the_smaller_side_of_a_split_must_leave_and_the_larger_stays) {
  seeded_cluster net{5, /*random_seed=*/1, /*keep_majority=*/true};
  net.auto_rejoin = false;
  net.split({"n00", "n01"});
  net.run(seconds{20});
  for (const auto& name : {"n00", "n01"}) {
    ASSERT_TRUE(net.at(name).must_leave) << name;
    EXPECT_EQ(*net.at(name).must_leave,
              "3 of 5 members are unreachable, a majority: with keep_majority this side stops serving");
  }
  for (const auto& name : {"n02", "n03", "n04"}) {
    EXPECT_FALSE(net.at(name).must_leave) << name;
    EXPECT_TRUE(net.at(name).participant) << name;
  }
}

TEST(majority, at_a_tie_the_side_with_the_lowest_address_stays) {
  seeded_cluster net{4, /*random_seed=*/1, /*keep_majority=*/true};
  net.auto_rejoin = false;
  net.split({"n00", "n03"});
  net.run(seconds{20});
  EXPECT_TRUE(net.at("n00").participant);
  EXPECT_TRUE(net.at("n03").participant);
  EXPECT_TRUE(net.at("n01").must_leave);
  EXPECT_TRUE(net.at("n02").must_leave);
}

TEST(majority, counts_the_members_known_before_the_split) {
  seeded_cluster net{5, /*random_seed=*/1, /*keep_majority=*/true};
  net.crash("n04");
  net.run(seconds{70});  // n04 is removed
  EXPECT_EQ(net.at("n00").participant->members()->members.size(), 4U);
  net.auto_rejoin = false;
  net.split({"n02", "n03"});
  net.run(seconds{20});
  EXPECT_TRUE(net.at("n00").participant) << "two of four, with the lowest address";
  EXPECT_TRUE(net.at("n02").must_leave);
}

TEST(majority, a_member_that_had_to_leave_joins_again_when_the_split_is_over) {
  seeded_cluster net{5, /*random_seed=*/1, /*keep_majority=*/true};
  net.split({"n00", "n01"});
  net.run(minutes{3});
  net.heal();
  EXPECT_TRUE(net.run_until([&] { return net.agree(net.all_names); }, seconds{40}));
  EXPECT_EQ(net.at("n02").rejoins + net.at("n03").rejoins + net.at("n04").rejoins, 0U);
}

TEST(leaving, is_announced_to_all_and_not_followed_by_unreachable_or_removed) {
  for (const std::size_t count : {2U, 5U, 30U}) {
    seeded_cluster net{count, /*random_seed=*/count};
    net.leave("n01");
    ASSERT_TRUE(net.run_until([&] { return net.at("n01").left; }, seconds{1})) << count;
    net.run(milliseconds{500});
    for (const auto& name : net.running()) {
      EXPECT_EQ(net.count(name, event_kind::left, "n01"), 1U) << name;
      EXPECT_EQ(net.count(name, event_kind::unreachable, "n01"), 0U) << name;
    }
    EXPECT_TRUE(net.agree());
    net.run(minutes{2});
    for (const auto& name : net.running()) {
      EXPECT_EQ(net.count(name, event_kind::removed, "n01"), 0U) << name << ": left is final";
    }
  }
}

TEST(leaving, finishes_immediately_for_a_lone_member) {
  network net;
  net.start("a");
  net.leave("a");
  EXPECT_TRUE(net.at("a").left);
}

TEST(leaving, is_bounded_when_no_peer_answers) {
  seeded_cluster net{3};
  net.isolate("n01");
  net.leave("n01");
  EXPECT_TRUE(net.run_until([&] { return net.at("n01").left; }, seconds{2} + milliseconds{10}));
}

TEST(leaving, gets_through_although_half_of_the_messages_are_lost) {
  seeded_cluster net{5};
  net.link_faults.lost_percent = 50;
  net.leave("n01");
  net.run(seconds{3});
  EXPECT_TRUE(net.at("n01").left);
  net.link_faults = {};
  net.run(seconds{30});
  for (const auto& name : net.running()) {
    EXPECT_EQ(net.count(name, event_kind::left, "n01"), 1U) << name;
  }
}

}  // namespace
}  // namespace muster::membership::testing
