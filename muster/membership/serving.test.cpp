// With keep_majority, a member *serves* (may do its work) only while a majority answers it. One member *silences*
// another when it is sure that the other has stopped serving, and may then take over its work. These tests check that
// two sides of a split never serve at the same time.
#include <gtest/gtest.h>

#include <cstdlib>

#include "muster/membership/test_network.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::membership::testing {
namespace {

options majority_options(const std::string& name, std::vector<std::string> seeds = {"n00", "n01"}) {
  options out = network::defaults(name, std::move(seeds));
  out.keep_majority = true;
  return out;
}

class majority_cluster : public network {
 public:
  explicit majority_cluster(std::size_t count, std::uint64_t seed = 1) : network{seed}, all_names{names(count)} {
    for (const auto& name : all_names) {
      start(majority_options(name));
    }
    run(seconds{30});
    EXPECT_TRUE(agree());
  }

  std::size_t serving_count() {
    return static_cast<std::size_t>(
        std::ranges::count_if(all_names, [&](const auto& name) { return at(name).participant && at(name).serves; }));
  }
  bool has_silenced(const std::string& observer, const std::string& target) {
    return at(observer).silenced.contains({target, at(target).last_incarnation});
  }

  std::vector<std::string> all_names;
};

TEST(serving, stops_on_the_smaller_side_before_the_larger_one_may_take_over) {
  majority_cluster net{5};
  EXPECT_EQ(net.serving_count(), 5U);
  net.auto_rejoin = false;
  net.split({"n00", "n01"});
  EXPECT_TRUE(net.run_until([&] { return !net.at("n00").serves && !net.at("n01").serves; }, seconds{5}));
  EXPECT_FALSE(net.has_silenced("n02", "n00"));
  EXPECT_TRUE(
      net.run_until([&] { return net.has_silenced("n02", "n00") && net.has_silenced("n04", "n01"); }, seconds{10}));
  EXPECT_EQ(net.serving_count(), 3U);
}

TEST(serving, of_a_killed_process_may_be_taken_over_immediately) {
  for (const std::size_t count : {2U, 3U, 10U}) {
    majority_cluster net{count};
    net.crash("n01");
    const auto everyone_knows = [&] {
      return std::ranges::all_of(net.running(), [&](const auto& name) { return net.has_silenced(name, "n01"); });
    };
    EXPECT_TRUE(net.run_until(everyone_knows, milliseconds{50})) << count;
    net.run(minutes{2});
    EXPECT_EQ(net.serving_count(), count - 1);
  }
}

TEST(serving, a_member_that_is_killed_just_after_it_joined_is_not_probed_in_a_tight_loop) {
  majority_cluster net{4};
  net.start(majority_options("n04"));
  net.run(seconds{1});
  std::size_t sent_count = 0;
  net.on_send = [&](const auto&, const auto&) { ++sent_count; };
  net.crash("n04");
  EXPECT_TRUE(net.run_until([&] { return net.has_silenced("n00", "n04"); }, milliseconds{4200}));
  EXPECT_LT(sent_count, 600U);
}

/// Starts a settled cluster, and then the member "late". For the members in `misled`, the address of "late" leads to
/// another machine, which refuses connections.
void start_with_misleading_address(network& net, std::size_t count, const std::vector<std::string>& misled) {
  const auto all_names = names(count);
  for (const auto& name : all_names) net.start(majority_options(name));
  net.run(seconds{90});
  for (const auto& name : misled) net.reroute(name, "late");
  net.start(majority_options("late", {all_names.back()}));
  net.run(seconds{20});
}

TEST(serving, is_not_taken_over_because_of_a_refusal_at_an_address_where_the_member_never_answered) {
  network net;
  start_with_misleading_address(net, /*count=*/2, {"n00"});
  net.isolate("n00");
  net.run(seconds{6});
  EXPECT_FALSE(net.run_until([&] { return net.at("n00").serves; }, seconds{40}));
}

TEST(serving, is_not_taken_over_because_of_a_refusal_to_a_relay_that_never_reached_the_member) {
  network net;
  start_with_misleading_address(net, /*count=*/4, {"n00", "n01"});
  net.split({"n00", "n01"});
  net.run(seconds{6});
  EXPECT_FALSE(net.run_until([&] { return net.at("n00").serves || net.at("n01").serves; }, seconds{40}));
}

TEST(serving, is_not_taken_over_because_a_newcomer_has_an_address_where_the_member_never_answered) {
  network net;
  start_with_misleading_address(net, /*count=*/2, {"n00"});
  net.isolate("n00");
  net.run(seconds{6});
  options twin = majority_options("twin", {"n00"});
  twin.address = network::address_of("late");
  net.reroute("n00", "late", /*instead=*/"twin");
  net.reroute("n01", "late", /*instead=*/"late");
  net.cut("twin", "n01");
  net.start(twin);
  EXPECT_FALSE(net.run_until([&] { return net.at("n00").serves; }, seconds{40}));
  EXPECT_TRUE(net.at("late").serves);
}

TEST(serving, of_a_killed_process_may_be_taken_over_by_members_that_joined_after_its_end) {
  majority_cluster net{5};
  for (const auto* name : {"n02", "n03", "n04"}) net.crash(name);
  net.run(seconds{1});
  for (const auto* name : {"n05", "n06"}) net.start(majority_options(name));
  net.run(seconds{6});
  for (const auto* name : {"n05", "n06"}) {
    EXPECT_TRUE(net.at(name).serves) << name;
    EXPECT_EQ(net.at(name).silenced.size(), 3U) << name;
  }
}

TEST(serving, continues_on_a_newcomer_although_those_that_have_confirmed_a_killed_process_leave) {
  majority_cluster net{3};
  net.auto_rejoin = false;
  net.crash("n00");
  net.start(majority_options("n03"));
  net.run(seconds{2});
  for (const char* name : {"n01", "n02"}) net.leave(name);
  net.run(seconds{20});
  EXPECT_TRUE(net.at("n03").participant && net.at("n03").serves) << net.at("n03").must_leave.value_or("");
}

TEST(serving, ends_as_soon_as_a_process_resumes_from_a_pause_longer_than_the_lease) {
  majority_cluster net{5};
  net.pause("n01");
  net.run(seconds{12});
  net.resume("n01");
  net.run(milliseconds{1});
  EXPECT_FALSE(net.at("n01").serves);
  EXPECT_TRUE(net.run_until([&] { return net.serving_count() == 5; }, seconds{15}));
}

TEST(serving, continues_when_one_of_three_is_restarted_while_another_host_is_dead) {
  majority_cluster net{3};
  net.run(minutes{2});
  net.isolate("n02");
  net.run(seconds{12});
  net.start(majority_options("n01"));
  net.run(seconds{7});
  EXPECT_TRUE(net.at("n00").serves);
  EXPECT_TRUE(net.at("n01").serves);
  EXPECT_FALSE(net.at("n02").participant && net.at("n02").serves);
}

TEST(serving, begins_for_the_replacement_of_the_last_old_member_although_it_never_met_that) {
  majority_cluster net{3};
  net.run(minutes{2});
  for (const auto* name : {"n01", "n02"}) {
    net.start(majority_options(name));
    net.run(seconds{15});
  }
  net.isolate("n00");
  net.cut("n00", "n03");
  net.run(seconds{2});
  net.start(majority_options("n03"));
  net.run(seconds{100});
  EXPECT_TRUE(net.at("n01").serves && net.at("n02").serves && net.at("n03").serves);
}

TEST(serving, begins_for_the_replacement_of_a_silent_member_before_that_is_removed) {
  majority_cluster net{3};
  net.pause("n00");
  net.run(seconds{18});
  net.start(majority_options("n03"));
  net.run(seconds{1});
  EXPECT_FALSE(net.run_until([&] { return !net.at("n03").serves; }, seconds{25}));
  EXPECT_EQ(net.state("n03", "n00"), member_state::unreachable);
  EXPECT_FALSE(net.run_until([&] { return !net.at("n03").serves; }, seconds{60}));
}

TEST(serving, does_not_begin_for_newcomers_that_make_the_losing_side_the_larger_one) {
  for (std::size_t count = 3; count <= 6; ++count) {
    // The losing side has the highest addresses, so it also loses a tie.
    majority_cluster net{count, /*seed=*/count};
    net.auto_rejoin = false;
    const auto winners_end = net.all_names.end() - static_cast<std::ptrdiff_t>(count / 2);
    std::vector<std::string> losers{winners_end, net.all_names.end()};
    losers.insert(losers.end(), {"x0", "x1", "x2"});
    for (auto winner = net.all_names.begin(); winner != winners_end; ++winner) {
      for (const auto& loser : losers) net.cut(*winner, loser);
    }
    net.run(seconds{7});
    for (const auto* name : {"x0", "x1", "x2"}) net.start(majority_options(name, {losers.front()}));
    net.run(seconds{2});
    const auto a_loser_serves = [&] {
      return std::ranges::any_of(losers,
                                 [&](const auto& name) { return net.at(name).participant && net.at(name).serves; });
    };
    EXPECT_FALSE(net.run_until(a_loser_serves, seconds{45})) << count;
    EXPECT_TRUE(net.at("n00").serves) << count;
  }
}

TEST(serving, is_not_resumed_by_a_minority_whose_members_come_back_and_meet_each_other) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    majority_cluster net{5, seed};
    net.split({"n00", "n01"});
    net.run(seconds{6});
    EXPECT_FALSE(net.run_until([&] { return net.serving_count() != 3; }, seconds{90})) << "seed " << seed;
    EXPECT_TRUE(net.at("n00").must_leave);
    net.heal();
    EXPECT_TRUE(net.run_until([&] { return net.serving_count() == 5; }, seconds{30})) << "seed " << seed;
  }
}

TEST(serving, is_resumed_by_more_than_half_of_the_members_after_all_had_to_leave) {
  majority_cluster net{5};
  for (const auto& name : net.all_names) net.isolate(name);
  net.run(minutes{2});
  EXPECT_EQ(net.serving_count(), 0U);
  net.heal();
  net.split({"n03", "n04"});
  EXPECT_TRUE(net.run_until([&] { return net.serving_count() == 3; }, seconds{30}));
}

TEST(serving, never_happens_on_both_sides_even_if_one_gains_members_that_the_other_never_saw) {
  majority_cluster net{4};
  net.split({"x0", "x1"});  // x0 and x1 are cut off before they start, so they form a cluster of their own
  for (const auto* name : {"x0", "x1"}) net.start(majority_options(name, {"x0", "n03"}));
  net.run(minutes{2});
  // Restart n02. Because x0 and x1 started much earlier, n02 will take them for long-standing members when it meets
  // them. So their votes could give n02 a majority.
  net.start(majority_options("n02"));
  net.run(seconds{1});
  net.heal();
  net.split({"n00", "n01"});
  ASSERT_TRUE(net.run_until([&] { return net.has_silenced("n00", "n02"); }, seconds{20}));
  EXPECT_FALSE(net.run_until([&] { return net.at("n02").serves; }, seconds{30}));
}

TEST(serving, resumes_only_in_a_new_incarnation_if_removed_members_may_have_taken_over) {
  majority_cluster net{3};
  net.split({"x0", "x1"});
  for (const auto* name : {"x0", "x1"}) net.start(majority_options(name, {"x0", "n02"}));
  net.run(minutes{2});
  // As above, x0 and x1 give the restarted n02 a majority. But n00 and n01 never saw them, and take over its work.
  net.start(majority_options("n02"));
  net.run(seconds{1});
  net.heal();
  net.split({"n00", "n01"});
  ASSERT_TRUE(net.run_until([&] { return net.has_silenced("n00", "n02"); }, seconds{20}));
  const auto& outvoted = net.at("n02");
  const incarnation silenced = outvoted.last_incarnation;
  ASSERT_TRUE(net.run_until([&] { return outvoted.serves || !net.state("n02", "n00"); }, seconds{90}));
  EXPECT_EQ(outvoted.last_incarnation, silenced) << "until the removal, the split may still heal";
  ASSERT_TRUE(net.run_until([&] { return outvoted.serves || outvoted.rejoins != 0; }, seconds{30}));
  EXPECT_GT(outvoted.last_incarnation, silenced);
  net.run(seconds{30});
  EXPECT_EQ(outvoted.rejoins, 1U);
  EXPECT_FALSE(outvoted.must_leave);
  EXPECT_TRUE(outvoted.serves);
  EXPECT_TRUE(net.agree({"n02", "x0", "x1"}));
}

TEST(serving, continues_without_a_gap_while_members_join_and_a_dead_host_is_removed) {
  majority_cluster net{3};
  const auto has_gap = [&] { return !net.at("n01").serves || !net.at("n02").serves; };
  net.isolate("n00");
  net.pause("n00");
  EXPECT_FALSE(net.run_until(has_gap, seconds{20}));
  net.start(majority_options("n03"));
  EXPECT_FALSE(net.run_until(has_gap, seconds{90}));
  EXPECT_TRUE(net.at("n03").serves);
  EXPECT_EQ(net.at("n01").rejoins, 0U);
}

TEST(serving, is_taken_over_even_if_the_list_of_unreachable_members_does_not_fit_into_one_ping) {
  network net;
  std::vector<std::string> all_names = names(13);
  for (auto& name : all_names) {
    name.resize(name_bytes_max, '-');
    options settings = majority_options(name, {all_names.front()});
    settings.message_bytes_max = 1024;
    net.start(settings);
  }
  net.run(seconds{15});
  net.split({all_names.begin(), all_names.begin() + 6});
  EXPECT_TRUE(net.run_until([&] { return net.at(all_names.back()).silenced.size() == 6; }, seconds{30}));
}

// If `next_deadline` were not in the future, the driver would poll in a busy loop.
TEST(serving, the_next_deadline_is_always_in_the_future_while_an_isolated_member_tries_to_leave) {
  majority_cluster net{3};
  net.isolate("n01");
  net.leave("n01");
  participant& leaving = *net.at("n01").participant;
  for (instant now = net.now(); !leaving.poll_ready(now).ended(); now = leaving.next_deadline()) {
    ASSERT_GT(leaving.next_deadline(), now);
  }
}

TEST(serving, without_keep_majority_an_unreachable_member_is_silenced_immediately) {
  network net;
  net.start_all(names(3));
  net.run(seconds{10});
  net.isolate("n01");
  net.run(seconds{5});
  EXPECT_TRUE(net.at("n00").silenced.contains({"n01", net.at("n01").last_incarnation}));
  EXPECT_TRUE(net.at("n01").serves);
}

/// Random splits, one-way losses, pauses, crashes and restarts. Throughout the run, `network` checks that no serving
/// member has been silenced by another serving member.
class random_faults {
 public:
  explicit random_faults(std::uint64_t seed) : net_{2 + seed % 14, seed}, seed_{seed} {}

  void run() {
    for (int round = 0; round < 12 && !::testing::Test::HasFailure(); ++round) {
      prng& random = net_.random();
      net_.link_faults = {.lost_percent = random.chance(1, 3) ? random.below(30) : 0,
                          .duplicated_percent = random.below(5),
                          .delay_min = std::chrono::microseconds{100},
                          .delay_max = milliseconds{random.chance(1, 4) ? 1 + random.below(300) : 1 + random.below(5)}};
      inject_fault();
      net_.run(milliseconds{random.below(random.chance(1, 6) ? 90'000 : random.chance(1, 2) ? 15'000 : 2'000)});
    }
    net_.heal();
    net_.link_faults = {};
    for (const auto& name : net_.all_names) net_.resume(name);
    net_.run(seconds{5});
    for (const auto& name : net_.all_names) {
      if (!net_.at(name).participant) net_.start(majority_options(name));
    }
    EXPECT_TRUE(net_.run_until(
        [&] { return net_.serving_count() == net_.all_names.size() && net_.agree(net_.all_names); }, minutes{4}))
        << "seed " << seed_ << ": " << net_.serving_count() << " of " << net_.all_names.size() << " serve";
  }

 private:
  const std::string& random_name() { return net_.all_names[net_.random().below(net_.all_names.size())]; }

  void inject_fault() {
    const std::string name = random_name();
    prng& random = net_.random();
    switch (random.below(10)) {
      case 0:
      case 1:
      case 2: {
        if (random.chance(1, 2)) net_.heal();
        std::vector<std::string> side;
        for (const auto& item : net_.all_names) {
          if (random.chance(1, 2)) side.push_back(item);
        }
        net_.split(side);
        break;
      }
      case 3: net_.heal(); break;
      case 4:
        for (const auto& other : net_.all_names) {
          if (random.chance(1, 2)) net_.cut_one_way(name, other);
        }
        break;
      case 5:
        for (const auto& other : net_.all_names) {
          if (random.chance(1, 2)) net_.cut_one_way(other, name);
        }
        break;
      case 6: net_.pause(name); break;
      case 7:
        for (const auto& item : net_.all_names) net_.resume(item);
        break;
      case 8: net_.crash(name, /*quietly=*/random.chance(1, 2)); break;
      case 9: net_.start(majority_options(name, {"n00", random_name(), random_name()})); break;
    }
  }

  majority_cluster net_;
  std::uint64_t seed_;
};

TEST(serving, never_happens_on_two_sides_of_a_split) {
  const char* const seed_text = std::getenv("MUSTER_SEED");
  const char* const count_text = std::getenv("MUSTER_SEEDS");
  const std::uint64_t first = seed_text != nullptr ? std::stoull(seed_text) : 1;
  const std::uint64_t count = count_text != nullptr  ? std::stoull(count_text)
                              : seed_text != nullptr ? 1
                              : tests::sanitized     ? 3
                                                     : 30;
  for (std::uint64_t seed = first; seed < first + count && !HasFailure(); ++seed) {
    random_faults{seed}.run();
    if (HasFailure()) std::cout << "replay with MUSTER_SEED=" << seed << "\n";
  }
}

}  // namespace
}  // namespace muster::membership::testing
