#include <gtest/gtest.h>

#include "muster/membership/test_network.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::membership::testing {
namespace {

/// A simulated cluster of `count` processes, named n00, n01 and so on, that all know each other.
class formed_cluster : public network {
 public:
  explicit formed_cluster(std::size_t count, std::uint64_t seed = 1) : network{seed}, all_names{names(count)} {
    start_all(all_names);
    run(seconds{10} + milliseconds{random().below(1000)});
    EXPECT_TRUE(agree());
  }

  /// How long it takes until every other running process sees `name` as unreachable. On a timeout, the result is
  /// greater than `bound`.
  duration time_until_unreachable(const std::string& name, duration bound) {
    const instant start_time = now();
    const bool is_detected = run_until(
        [&] {
          return std::ranges::all_of(running(), [&](const auto& other) {
            return other == name || state(other, name) == member_state::unreachable;
          });
        },
        bound);
    return is_detected ? now() - start_time : bound + seconds{1};
  }

  std::vector<std::string> all_names;
};

TEST(failure, a_killed_process_is_unreachable_everywhere_within_tens_of_milliseconds) {
  for (const std::size_t count : {2U, 3U, 5U, 20U}) {
    formed_cluster net{count, /*seed=*/count};
    net.crash("n01");
    EXPECT_LE(net.time_until_unreachable("n01", seconds{1}), milliseconds{50}) << count;
    EXPECT_EQ(net.count("n00", event_kind::unreachable, "n01"), 1U);
  }
}

TEST(failure, a_killed_process_is_detected_as_fast_if_its_listening_socket_stays_open_a_little_longer) {
  for (const std::size_t count : {2U, 3U, 5U, 20U}) {
    formed_cluster net{count, /*seed=*/count};
    net.crash_slowly("n01");
    EXPECT_LE(net.time_until_unreachable("n01", seconds{1}), milliseconds{50}) << count;
  }
}

TEST(failure, a_connection_that_keeps_breaking_is_retried_only_a_few_times) {
  formed_cluster net{5};
  std::size_t sent_count = 0;
  net.on_send = [&](const auto& from, const outgoing& message) {
    if (from.name == "n00" && message.destination() == network::address_of("n01")) ++sent_count;
  };
  for (int i = 0; i < 1000; ++i) {
    net.at("n00").participant->handle_connection_lost(network::address_of("n01"), net.now());
    net.pump(net.at("n00"));
  }
  EXPECT_LE(sent_count, 10U);
}

TEST(failure, two_processes_killed_together_are_both_detected_quickly) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    formed_cluster net{5, seed};
    net.crash("n01");
    net.crash("n02");
    EXPECT_LE(net.time_until_unreachable("n01", seconds{1}), milliseconds{50}) << seed;
    EXPECT_LE(net.time_until_unreachable("n02", seconds{1}), milliseconds{50}) << seed;
  }
}

TEST(failure, a_broken_connection_to_a_living_process_changes_nothing) {
  formed_cluster net{5};
  for (int i = 0; i < 20; ++i) {
    net.at("n00").participant->handle_connection_lost(network::address_of("n01"), net.now());
    net.pump(net.at("n00"));
    net.run(milliseconds{700});
  }
  EXPECT_EQ(net.count("n00", event_kind::unreachable, "n01"), 0U);
  EXPECT_EQ(net.at("n00").participant->status().counters.suspicions, 0U);
}

TEST(failure, a_connection_refused_to_only_one_process_does_not_make_a_member_unreachable) {
  formed_cluster net{5};
  net.at("n00").participant->handle_connection_refused(network::address_of("n01"), net.now());
  net.pump(net.at("n00"));
  net.run(seconds{5});
  EXPECT_EQ(net.count("n00", event_kind::unreachable, "n01"), 0U) << "the others reach it";
}

/// How many random seeds a test tries. Set MUSTER_SEEDS to try more, for example to measure detection times.
std::uint64_t seed_count(std::uint64_t default_count) {
  const char* const text = std::getenv("MUSTER_SEEDS");
  return text != nullptr ? std::stoull(text) : default_count;
}

TEST(failure, a_silent_member_is_detected_within_five_seconds_among_ten) {
  // The suspicion timeout grows with the logarithm of the cluster's size.
  for (const auto& [count, bound] :
       {std::pair{2U, seconds{5}}, {3U, seconds{5}}, {10U, seconds{5}}, {50U, seconds{6}}}) {
    std::vector<std::int64_t> first_detection_ms;
    std::vector<std::int64_t> last_detection_ms;
    for (std::uint64_t seed = 1; seed <= seed_count(tests::sanitized ? 2 : 10); ++seed) {
      formed_cluster net{count, seed * 100 + count};
      net.isolate("n01");
      const instant start_time = net.now();
      const auto sees_unreachable = [&](const auto& other) {
        return other != "n01" && net.state(other, "n01") == member_state::unreachable;
      };
      const std::ptrdiff_t other_count = static_cast<std::ptrdiff_t>(count) - 1;
      const auto elapsed_ms = [&] { return std::chrono::duration_cast<milliseconds>(net.now() - start_time).count(); };
      EXPECT_TRUE(net.run_until([&] { return std::ranges::any_of(net.all_names, sees_unreachable); }, bound))
          << count << ", " << seed;
      first_detection_ms.push_back(elapsed_ms());
      EXPECT_TRUE(net.run_until([&] { return std::ranges::count_if(net.all_names, sees_unreachable) == other_count; },
                                bound - (net.now() - start_time)))
          << count << " members, seed " << seed;
      last_detection_ms.push_back(elapsed_ms());
    }
    std::ranges::sort(first_detection_ms);
    std::ranges::sort(last_detection_ms);
    EXPECT_GT(first_detection_ms.front(), 2'000) << count;
    RecordProperty(fmt::format("ms_until_missed_by_one_and_by_all_of_{}", count),
                   fmt::format("earliest {} and {}, median {} and {}, latest {} and {}", first_detection_ms.front(),
                               last_detection_ms.front(), first_detection_ms[first_detection_ms.size() / 2],
                               last_detection_ms[last_detection_ms.size() / 2], first_detection_ms.back(),
                               last_detection_ms.back()));
  }
}

TEST(failure, a_member_that_answers_again_is_reachable_again) {
  formed_cluster net{5};
  net.isolate("n01");
  net.run(seconds{20});
  EXPECT_EQ(net.state("n00", "n01"), member_state::unreachable);
  EXPECT_EQ(net.state("n01", "n00"), member_state::unreachable);
  net.heal();
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{6}));
  net.run(seconds{20});
  for (const auto& name : net.all_names) {
    for (const auto& other : net.all_names) {
      if (name != other && (name == "n01" || other == "n01")) {
        EXPECT_EQ(net.count(name, event_kind::unreachable, other), 1U) << name << " about " << other;
        EXPECT_EQ(net.count(name, event_kind::reachable, other), 1U) << name << " about " << other;
      }
    }
  }
}

TEST(failure, indirect_probes_bridge_a_broken_link) {
  formed_cluster net{5};
  net.cut("n00", "n01");
  net.run(minutes{2});
  for (const auto& name : net.all_names) {
    for (const auto& other : net.all_names) {
      EXPECT_EQ(net.count(name, event_kind::unreachable, other), 0U) << name << " about " << other;
    }
  }
}

TEST(failure, an_unreachable_member_is_removed_after_the_configured_time) {
  formed_cluster net{4};
  net.crash("n01");
  net.run(seconds{59});
  EXPECT_EQ(net.count("n00", event_kind::removed, "n01"), 0U);
  net.run(seconds{2});
  for (const auto& name : net.running()) {
    EXPECT_EQ(net.count(name, event_kind::removed, "n01"), 1U) << name;
    EXPECT_TRUE(net.at(name).participant->is_removed("n01", net.at("n01").last_incarnation));
  }
  EXPECT_TRUE(net.agree());
}

TEST(failure, a_process_restarted_at_its_address_immediately_replaces_its_old_incarnation) {
  formed_cluster net{5};
  const incarnation old_incarnation = net.at("n01").last_incarnation;
  net.crash("n01", /*quietly=*/true);
  net.start("n01", /*seeds=*/{"n00"});
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, milliseconds{100}));
  for (const auto& name : net.all_names) {
    if (name != "n01") {
      EXPECT_EQ(net.count(name, event_kind::removed, "n01"), 1U) << name;
      EXPECT_EQ(net.count(name, event_kind::up, "n01"), 2U) << name;
      EXPECT_TRUE(net.at(name).participant->is_removed("n01", old_incarnation)) << name;
    }
  }
  net.run(minutes{2});
  EXPECT_TRUE(net.agree());
}

TEST(failure, a_restarted_seed_without_other_seeds_rejoins) {
  formed_cluster net{4};
  net.crash("n00");
  net.run(milliseconds{50});
  net.start("n00", {"n00"});
  EXPECT_TRUE(net.at("n00").joined);
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{8}));
}

TEST(failure, a_process_with_another_name_immediately_replaces_a_dead_one_at_its_address) {
  formed_cluster net{4};
  net.crash("n01", /*quietly=*/true);
  options settings = network::defaults("heir", {"n00"});
  settings.address = network::address_of("n01");
  net.start(settings);
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, milliseconds{200}));
  EXPECT_EQ(net.count("n00", event_kind::removed, "n01"), 1U);
}

TEST(failure, a_clock_set_back_before_a_restart_costs_one_more_attempt_to_join) {
  formed_cluster net{3};
  net.crash("n01", /*quietly=*/true);
  options settings = network::defaults("n01", {"n00"});
  settings.incarnation = incarnation{5};  // incarnations come from the clock
  net.start(settings);
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{2}));
  EXPECT_EQ(net.at("n01").rejoins, 1U);
}

// n02 restarts at the address of the dead n01, whose incarnation is higher. So n00 rejects n02 with a `removed_notice`,
// which names an incarnation that n02 must exceed when it rejoins. The notice must name n01's incarnation. If it named
// the one from n02's previous run, n02 would be rejected again and again.
TEST(failure, a_process_rejoins_only_once_at_the_address_of_a_dead_one_whose_clock_was_ahead) {
  network net;
  net.start("n00", {"n00"});
  prng random{3};
  options clock_ahead = network::defaults("n01", {"n00"});
  clock_ahead.incarnation = make_incarnation(/*wall_clock_ms=*/2'000'000'000, random);
  net.start(clock_ahead);
  net.start("n02", {"n00"});
  ASSERT_TRUE(net.run_until([&] { return net.agree(); }, seconds{5}));
  net.crash("n01", /*quietly=*/true);
  net.crash("n02", /*quietly=*/true);
  options moved = network::defaults("n02", {"n00"});
  moved.address = network::address_of("n01");
  net.start(moved);
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{2}));
  net.run(seconds{5});
  EXPECT_TRUE(net.agree());
  EXPECT_EQ(net.at("n02").rejoins, 1U);
}

TEST(failure, the_earlier_of_two_running_processes_with_one_name_learns_that_it_was_replaced) {
  formed_cluster net{3};
  options settings = network::defaults("n01", {"n00"});
  settings.address = "elsewhere";
  // Create the second n01 by hand, because `net.start` would kill the first.
  prng random{3};
  settings.incarnation = make_incarnation(/*wall_clock_ms=*/2'000'000'000, random,
                                          /*at_least=*/incarnation{net.at("n01").last_incarnation.value() + 1});
  instant now = net.now();
  auto second = *participant::make(settings, random, now);
  for (const auto& message : second->poll_ready(now).messages) {
    net.inject("n00", message.content);
  }
  net.run(seconds{5});
  ASSERT_TRUE(net.at("n01").replaced);
  EXPECT_NE(net.at("n01").replaced->find("another process named 'n01'"), std::string::npos) << *net.at("n01").replaced;
  EXPECT_NE(net.at("n01").replaced->find("elsewhere"), std::string::npos);
}

TEST(restart, at_another_port_with_a_clock_that_was_set_back_joins) {
  for (const bool is_known_to_be_dead : {false, true}) {
    formed_cluster net{4};
    net.crash("n01", /*quietly=*/!is_known_to_be_dead);
    options settings = network::defaults("n01", {"n00", "n02"});
    settings.address = "at-another-port";
    settings.incarnation = incarnation{5};
    net.start(settings);
    EXPECT_TRUE(net.run_until([&] { return net.agree(net.all_names); }, seconds{1}));
    net.run(minutes{3});
    EXPECT_TRUE(net.agree(net.all_names));
    EXPECT_EQ(net.at("n01").rejoins, 1U);
    EXPECT_FALSE(net.at("n01").replaced);
  }
}

TEST(restart, with_a_clock_that_was_set_back_replaces_a_running_process_with_the_same_name_and_keeps_running) {
  formed_cluster net{4};
  options settings = network::defaults("n01", {"n00", "n02"});
  settings.address = "at-another-port";
  settings.incarnation = incarnation{5};
  // `above` is a lower bound for a generated incarnation. It has no effect here, because `settings` specifies one.
  net.start(settings, /*above=*/incarnation{0}, /*alias=*/"second n01");
  net.run(minutes{3});
  ASSERT_TRUE(net.at("n01").replaced);
  EXPECT_NE(net.at("n01").replaced->find("another process named 'n01'"), std::string::npos) << *net.at("n01").replaced;
  EXPECT_TRUE(net.at("second n01").participant);
  EXPECT_EQ(net.at("second n01").rejoins, 1U);
}

TEST(restart, of_two_processes_with_one_name_at_the_same_time_leaves_exactly_one_running) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    network net{seed};
    net.link_faults.delay_max = milliseconds{1 + net.random().below(100)};
    net.link_faults.lost_percent = net.random().below(50);
    const std::vector<std::string> aliases{"first", "second"};
    net.start("seed");
    for (const auto& alias : aliases) {
      options settings = network::defaults("twin");
      settings.address = "at-" + alias;
      settings.seeds = {"at-first", "at-second"};
      if (net.random().chance(1, 2)) settings.seeds.emplace_back("at-seed");
      net.start(settings, /*above=*/incarnation{0}, alias);
      net.run(milliseconds{net.random().below(50)});
    }
    net.run(minutes{1});
    std::size_t running = 0;
    for (const auto& alias : aliases) {
      running += net.at(alias).participant ? 1U : 0U;
      EXPECT_LE(net.at(alias).rejoins, 3U) << seed;
    }
    EXPECT_EQ(running, 1U) << seed;
  }
}

TEST(failure, a_dead_member_is_detected_in_the_usual_time_even_if_messages_to_it_return_to_their_sender) {
  for (const std::size_t count : {2U, 3U, 10U}) {
    formed_cluster net{count, /*seed=*/count};
    net.crash("n01", /*quietly=*/true);
    net.loop_back(network::address_of("n01"));
    EXPECT_LE(net.time_until_unreachable("n01", seconds{10}), seconds{5}) << count;
    net.run(seconds{30});
    for (const auto& name : net.running()) {
      EXPECT_EQ(net.count(name, event_kind::reachable, "n01"), 0U) << name;
    }
    net.run(minutes{1});
    EXPECT_TRUE(net.agree());
  }
}

TEST(pause, of_two_seconds_makes_no_member_unreachable) {
  for (const std::size_t count : {2U, 3U, 10U, 50U}) {
    for (std::uint64_t seed = 1; seed <= seed_count(tests::sanitized ? 2 : 10); ++seed) {
      formed_cluster net{count, seed * 100 + count};
      net.pause("n01");
      if (seed % 2 == 0) {
        // Also break the connections to n01, so that the others suspect it sooner.
        for (const auto& other : net.all_names) {
          if (other != "n01") {
            net.at(other).participant->handle_connection_lost(network::address_of("n01"), net.now());
            net.pump(net.at(other));
          }
        }
      }
      net.run(seconds{2});
      net.resume("n01");
      net.run(seconds{10});
      for (const auto& name : net.all_names) {
        for (const auto& other : net.all_names) {
          EXPECT_EQ(net.count(name, event_kind::unreachable, other), 0U)
              << name << " about " << other << " of " << count << ", seed " << seed;
        }
      }
    }
  }
}

TEST(pause, of_up_to_thirty_seconds_flaps_at_most_once_and_removes_no_member) {
  for (const int length_s : {3, 30}) {
    formed_cluster net{5, static_cast<std::uint64_t>(length_s)};
    net.pause("n01");
    net.run(seconds{length_s});
    net.resume("n01");
    EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{3})) << length_s;
    net.run(seconds{30});
    EXPECT_EQ(net.at("n01").rejoins, 0U);
    for (const auto& name : net.all_names) {
      EXPECT_LE(net.count(name, event_kind::unreachable, "n01"), 1U) << name;
      EXPECT_EQ(net.count("n01", event_kind::unreachable, name), 0U) << "the paused process must not blame " << name;
    }
  }
}

TEST(pause, longer_than_the_removal_timeout_makes_the_process_rejoin) {
  formed_cluster net{4};
  net.pause("n01");
  net.run(seconds{90});
  EXPECT_EQ(net.count("n00", event_kind::removed, "n01"), 1U);
  net.resume("n01");
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{3}));
  EXPECT_EQ(net.at("n01").rejoins, 1U);
  EXPECT_EQ(net.at("n00").rejoins + net.at("n02").rejoins + net.at("n03").rejoins, 0U);
}

TEST(pause, longer_than_removed_members_are_remembered_makes_the_process_rejoin_without_being_told) {
  formed_cluster net{3};
  net.pause("n01");
  net.run(std::chrono::hours{3});
  net.resume("n01");
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{3}));
  EXPECT_EQ(net.at("n01").rejoins, 1U);
}

TEST(pause, of_all_members_at_once_removes_none) {
  formed_cluster net{5};
  for (const auto& name : net.all_names) {
    net.pause(name);
  }
  net.run(minutes{10});
  for (const auto& name : net.all_names) {
    net.resume(name);
  }
  net.run(seconds{20});
  EXPECT_TRUE(net.agree());
  for (const auto& name : net.all_names) {
    EXPECT_EQ(net.at(name).rejoins, 0U) << name;
    for (const auto& other : net.all_names) {
      EXPECT_EQ(net.count(name, event_kind::unreachable, other), 0U) << name << " about " << other;
    }
  }
}

TEST(pause, a_clock_that_jumps_back_is_ignored) {
  prng random{1};
  options settings = network::defaults("a");
  settings.incarnation = incarnation{1};
  instant now{seconds{100}};
  auto participant = *participant::make(settings, random, now);
  (void)participant->poll_ready(now);
  const instant deadline = participant->next_deadline();
  participant->handle_tick(now - seconds{50});
  EXPECT_EQ(participant->next_deadline(), deadline);
}

TEST(loss, of_a_fifth_of_all_messages_with_long_delays_does_not_let_members_flap) {
  formed_cluster net{5};
  net.link_faults = {
      .lost_percent = 20, .duplicated_percent = 5, .delay_min = milliseconds{25}, .delay_max = milliseconds{75}};
  net.run(minutes{tests::sanitized ? 2 : 5});
  std::size_t flaps = 0;
  for (const auto& name : net.all_names) {
    EXPECT_EQ(net.at(name).rejoins, 0U);
    for (const auto& other : net.all_names) {
      flaps += net.count(name, event_kind::unreachable, other);
    }
  }
  EXPECT_LE(flaps, 8U) << "the total for twenty pairs of members over several minutes";
  net.link_faults = {};
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{5}));
}

TEST(slow, a_process_that_receives_nothing_suspects_that_it_is_slow_itself) {
  formed_cluster net{8};
  for (const auto& other : net.all_names) {
    if (other != "n03") net.cut_one_way(other, "n03");
  }
  net.run(milliseconds{900});
  EXPECT_GT(net.at("n03").participant->status().awareness, 0U);
}

}  // namespace
}  // namespace muster::membership::testing
