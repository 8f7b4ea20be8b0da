#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/replication/checks/emptiness_check.hpp"
#include "muster/grid/replication/checks/foreign_replicas.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"
#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::Not;

/// Three empty servers that list each other.
struct waiting_servers : cluster {
  explicit waiting_servers(std::uint64_t seed = 1) : cluster{seed} {
    for (const auto& name : names) start_server(name);
    run(3s);
  }

  void start_server(const std::string& name) {
    auto settings = defaults(name, role::slave);
    settings.keeps_role = settings.can_bootstrap = true;
    settings.locators = names;
    std::erase(settings.locators, name);
    start(settings);
  }

  void rebuild(const std::string& name) {
    crash(name);
    at(name).disk = {};
    start_server(name);
  }

  /// Returns the refusal, or an empty text.
  std::string try_bootstrap(const std::string& name, bool force = false) {
    const auto number = bootstrap(name, force);
    run(10s);
    const auto& outcome = at(name).answers.at(number);
    return outcome ? "" : outcome.error().message;
  }

  [[nodiscard]] auto count_in(phase expected) {
    return std::ranges::count_if(names, [&](const std::string& name) { return is(name, expected); });
  }

  const std::vector<std::string> names{"a", "b", "c"};
};

TEST(bootstrapping, never_happens_without_the_command_and_works_at_any_server) {
  for (const char* name : {"a", "b", "c"}) {
    waiting_servers grid;
    grid.run(10min);
    EXPECT_EQ(grid.count_in(phase::searching), 3);
    EXPECT_TRUE(grid.at(name).replica->basic_status().awaits_bootstrap);
    EXPECT_THAT(grid.at(name).replica->status().status_message, HasSubstr("muster bootstrap"));
    EXPECT_EQ(grid.try_bootstrap(name), "");
    EXPECT_TRUE(grid.is(name, phase::serving));
    EXPECT_EQ(grid.count_in(phase::active), 2);
    for (const auto& any : grid.names) EXPECT_EQ(grid.at(any).replica->status().status_message, "");
  }
}

TEST(bootstrapping, waits_for_each_address_that_the_latest_search_has_resolved) {
  waiting_servers grid;
  grid.at("a").replica->handle_search(/*round=*/2, search_events::locators{{"b", "c", "d"}}, grid.now());
  grid.at("a").replica->handle_search(/*round=*/1, search_events::locators{{"b", "c"}}, grid.now());
  EXPECT_THAT(grid.try_bootstrap("a"), HasSubstr("no server agent answers at `d`;"));
  grid.at("a").replica->handle_search(/*round=*/3, search_events::locators{{"b", "c"}}, grid.now());
  EXPECT_EQ(grid.try_bootstrap("a"), "");
}

TEST(bootstrapping, does_not_advise_starting_a_server_that_rejects_the_connection) {
  waiting_servers grid;
  grid.crash("c");
  grid.at("a").replica->handle_search(/*round=*/1, contact{contact::kind::locator, "c", reach::rejected, "unknown CA"},
                                      grid.now());
  grid.at("a").replica->handle_search(/*round=*/0, contact{contact::kind::locator, "c", reach::not_reached},
                                      grid.now());
  EXPECT_THAT(grid.try_bootstrap("a"), HasSubstr("rejected (unknown CA)"));
  grid.at("a").replica->handle_search(/*round=*/2, contact{contact::kind::locator, "c", reach::not_reached},
                                      grid.now());
  EXPECT_THAT(grid.try_bootstrap("a"), HasSubstr("no server agent answers at `c`;"));
}

TEST(bootstrapping, does_not_create_a_grid_for_each_server_behind_a_forwarded_address) {
  waiting_servers grid;
  grid.at("a").replica->handle_search(/*round=*/1, search_events::locators{{"b", "c", "balancer"}}, grid.now());
  grid.at("a").replica->handle_search(/*round=*/1, contact{contact::kind::locator, "balancer", reach::forwarded},
                                      grid.now());
  EXPECT_THAT(grid.at("a").replica->status().status_message, HasSubstr("--advertise"));
  EXPECT_THAT(grid.try_bootstrap("a"), AllOf(HasSubstr("`balancer` leads to"), HasSubstr("--force")));
  EXPECT_EQ(grid.try_bootstrap("a", /*force=*/true), "");
}

TEST(bootstrapping, waits_for_a_pending_lookup_even_with_force) {
  waiting_servers grid;
  grid.at("a").replica->handle_search(/*round=*/1000, search_events::slow_lookup{}, grid.now());
  const auto number = grid.bootstrap("a", /*force=*/true);
  grid.run(30s);
  EXPECT_FALSE(grid.at("a").answers.contains(number));
  grid.run(3min);
  EXPECT_TRUE(grid.is("a", phase::serving));
}

TEST(bootstrapping, needs_force_if_a_server_has_fallen_silent) {
  waiting_servers grid;
  grid.crash("c");
  EXPECT_THAT(grid.try_bootstrap("a"), HasSubstr("no server agent answers at `c`;"));
  EXPECT_EQ(grid.try_bootstrap("a", /*force=*/true), "");
  EXPECT_TRUE(grid.is("b", phase::active));
}

TEST(bootstrapping, is_refused_even_with_force_until_the_last_database_is_gone) {
  waiting_servers grid;
  ASSERT_EQ(grid.try_bootstrap("a"), "");
  EXPECT_THAT(grid.try_bootstrap("b", /*force=*/true), HasSubstr("'b' has a database"));
  grid.rebuild("b");
  grid.rebuild("a");
  EXPECT_THAT(grid.try_bootstrap("a", /*force=*/true), HasSubstr("'c' has a database"));
  EXPECT_FALSE(grid.at("a").replica->basic_status().awaits_bootstrap);
  grid.rebuild("c");
  grid.run(1s);
  EXPECT_EQ(grid.try_bootstrap("a"), "");
}

TEST(bootstrapping, is_refused_at_a_server_that_has_set_its_database_aside) {
  waiting_servers grid;
  grid.at("a").disk.live_copy.meta = encode(after_loss({}));
  grid.start_server("a");
  EXPECT_THAT(grid.try_bootstrap("a", /*force=*/true), HasSubstr("already bootstrapped"));
}

TEST(bootstrapping, can_be_repeated_after_a_full_disk) {
  waiting_servers grid;
  grid.at("a").disk.commit_error = error{errc::storage_full, "no room"};
  EXPECT_THAT(grid.try_bootstrap("a"), HasSubstr("no room"));
  grid.at("a").disk.commit_error.reset();
  EXPECT_EQ(grid.try_bootstrap("a"), "");
}

TEST(bootstrapping, creates_one_grid_for_concurrent_commands) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    waiting_servers grid{seed};
    prng random{seed};
    grid.faults = {.duplicated_percent = 10, .delay_max = 50ms, .commit_time_max = 200ms};
    for (int call = 0; call < 4; ++call) {
      grid.bootstrap(grid.names.at(random.below(3)), /*force=*/random.chance(1, 2));
      grid.run(std::chrono::milliseconds{random.below(100)});
    }
    grid.run(15s);
    std::vector<bool> successes;
    for (const auto& [name, server] : grid.nodes()) {
      for (const auto& [number, outcome] : server.answers) successes.push_back(outcome.has_value());
    }
    ASSERT_THAT(successes, ::testing::UnorderedElementsAre(true, false, false, false)) << seed;
    ASSERT_EQ(grid.count_in(phase::active), 2) << seed;
  }
}

/// The master of a grid of its own.
self_description unrelated_master(const std::string& name, std::uint64_t changes, prng& random) {
  self_description out;
  out.name = name;
  out.role = role::master;
  out.history.database = uuid::random(random);
  out.history.terms.begin({1, uuid::random(random)}, serial{1});
  out.history.last = serial{changes};
  return out;
}

TEST(an_empty_grid, is_invited_only_by_a_more_established_one_that_lists_it) {
  prng random{1};
  const auto empty = unrelated_master("a", 1, random);
  const auto full = unrelated_master("b", 5, random);
  auto replicated = unrelated_master("c", 1, random);
  replicated.history.replicated = serial{1};
  const auto invites = [](const auto& asker, const auto& sender, bool is_listed = true) {
    return judge_answer(asker, sender, {.is_configured = true, .is_listed = is_listed}, /*keeps_role=*/true) ==
           answer_verdict::invited;
  };
  EXPECT_TRUE(invites(full, empty));
  EXPECT_TRUE(invites(replicated, empty));
  EXPECT_FALSE(invites(empty, replicated));
  EXPECT_FALSE(invites(full, unrelated_master("d", 2, random)));
  EXPECT_FALSE(invites(full, empty, /*is_listed=*/false));
}

TEST(an_empty_grid, at_a_forgotten_servers_address_is_invited_only_if_it_has_that_servers_name) {
  prng random{1};
  const auto full = unrelated_master("b", 5, random);
  const address_origin way{.is_configured = true, .is_listed = true, .forgotten = {"c"}};
  EXPECT_EQ(judge_answer(full, unrelated_master("c", 1, random), way, /*keeps_role=*/true), answer_verdict::invited);
  EXPECT_NE(judge_answer(full, unrelated_master("w", 1, random), way, /*keeps_role=*/true), answer_verdict::invited);
}

TEST(an_empty_server, answers_one_candidate_for_a_bootstrap_at_a_time) {
  options settings;
  settings.can_bootstrap = true;
  const contact_table contacts{{"z"}};
  emptiness_check check{settings, contacts};
  const auto server = [](const std::string& name, role as, phase in) {
    self_description out;
    out.name = name;
    out.role = as;
    out.phase = in;
    return out;
  };
  const auto x = server("x", role::master, phase::asking);
  const auto y = server("y", role::master, phase::asking);
  const instant start{};
  EXPECT_TRUE(check.grant_answer(x, start));
  EXPECT_FALSE(check.grant_answer(y, start + 1s));
  EXPECT_TRUE(check.grant_answer(x, start + 1s));
  check.observe(server("x", role::slave, phase::searching), start + 2s);
  EXPECT_TRUE(check.grant_answer(y, start + 2s));
  EXPECT_EQ(check.other_candidate(start + 3s), "y");
  EXPECT_TRUE(check.grant_answer(x, start + 1min));
}

TEST(an_empty_grid, is_never_suggested_as_the_source_for_a_full_one) {
  prng random{1};
  const auto empty = unrelated_master("a", 1, random);
  const auto full = unrelated_master("b", 5, random);
  EXPECT_THAT(check_follow(full, empty).message, AllOf(HasSubstr("--initdb-from-replica b"), Not(HasSubstr("rejoin"))));
  EXPECT_THAT(check_follow(empty, full).message, AllOf(HasSubstr("rejoin a"), Not(HasSubstr("--initdb"))));
}

}  // namespace
}  // namespace muster::grid::replication::testing
