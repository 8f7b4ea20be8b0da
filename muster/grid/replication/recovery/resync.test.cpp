#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using namespace std::chrono_literals;

options options_of_server(std::string name, role first_role) {
  auto out = cluster::defaults(std::move(name), first_role);
  out.keeps_role = true;
  out.message_bytes_max = 16;  // a copy takes several chunks
  return out;
}

/// "a" was the master and has lost its disk. It has bootstrapped a new grid, and "b" has not reached it yet.
struct wiped_first_server : cluster {
  explicit wiped_first_server(std::uint64_t seed = 1) : cluster{seed} {
    start(options_of_server("a", role::master));
    start(options_of_server("b", role::slave));
    EXPECT_TRUE(run_until([this] { return is("b", phase::active); }, 10s));
    propose_together("a", {"one=1", "two=2", "three=3", "four=4", "five=5"});
    run(3s);
    crash("a");
    at("a").disk = {};
    cut("a", "b");
    start(options_of_server("a", role::master));
    EXPECT_TRUE(run_until([this] { return is("a", phase::serving); }, 10s));
  }

  [[nodiscard]] bool is_home() {
    return is("a", phase::searching) && at("a").machine->published == at("b").machine->published;
  }
};

TEST(homecoming, ends_with_a_slave_that_has_all_data_despite_lost_messages_and_kills) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    wiped_first_server grid{seed};
    prng random{seed};
    grid.faults = {
        .lost_percent = random.below(30), .duplicated_percent = 5, .delay_max = 20ms, .commit_time_max = 20ms};
    grid.heal_all();
    if (grid.run_until([&] { return grid.is("a", phase::copying); }, 60s)) {
      grid.run(std::chrono::milliseconds{random.below(300)});
    }
    const std::string killed = random.chance(1, 2) ? "a" : "b";
    grid.start(options_of_server(killed, killed == "a" ? role::master : role::slave));
    grid.faults = {};
    ASSERT_TRUE(grid.run_until([&] { return grid.is_home(); }, 120s)) << seed;
    grid.run(30s);
    EXPECT_TRUE(grid.is_home()) << seed;
    EXPECT_EQ(grid.at("b").machine->published.size(), 5U) << seed;
  }
}

TEST(homecoming, brings_back_the_names_of_the_replicas_that_are_down) {
  cluster grid;
  for (const char* name : {"a", "b", "c"})
    grid.start(options_of_server(name, *name == 'a' ? role::master : role::slave));
  grid.run(10s);
  grid.crash("c");
  grid.crash("a");
  grid.at("a").disk = {};
  grid.cut("a", "b");
  grid.start(options_of_server("a", role::master));
  grid.run(5s);
  grid.heal_all();
  ASSERT_TRUE(grid.run_until([&] { return grid.is("a", phase::searching); }, 60s));
  EXPECT_EQ(std::ranges::count(grid.at("a").replica->meta().known_replicas, "c", &replica_info::name), 1);
}

TEST(homecoming, leaves_a_master_with_its_own_database_if_the_copy_breaks_off) {
  wiped_first_server grid;
  const auto own = grid.at("a").replica->history().database;
  grid.heal_all();
  ASSERT_TRUE(grid.run_until([&] { return grid.is("a", phase::copying); }, 60s));
  grid.crash("b");
  EXPECT_TRUE(grid.run_until([&] { return grid.is("a", phase::serving); }, 10s));
  EXPECT_EQ(grid.at("a").replica->history().database, own);
}

TEST(homecoming, does_not_happen_after_a_users_change_or_a_forced_start) {
  for (const bool is_forced : {false, true}) {
    wiped_first_server grid;
    auto settings = options_of_server("a", role::master);
    settings.force = true;
    is_forced ? (void)grid.start(settings) : (void)grid.propose("a", "mine=1");
    grid.run(5s);
    grid.heal_all();
    EXPECT_FALSE(grid.run_until([&] { return !grid.is("a", phase::serving); }, 60s)) << is_forced;
  }
}

}  // namespace
}  // namespace muster::grid::replication::testing
