#include "muster/grid/services/agents/known_agents.hpp"

#include <gtest/gtest.h>

namespace muster::grid::services::agents {
namespace {

constexpr duration an_hour = std::chrono::hours{1};
using loss_times = std::map<std::string, std::int64_t>;

/// Has run from 1 on. It hears "here", and has lost "lost" at 20.
known_agents two_known_agents() {
  known_agents out{an_hour, /*stored=*/{}, /*now_ms=*/1};
  out.handle({"here", presence::heard}, /*now_ms=*/10);
  out.handle({"lost", presence::lost}, /*now_ms=*/20);
  return out;
}

TEST(a_list_of_known_agents, is_stored_in_format_1) {
  EXPECT_EQ(two_known_agents().encode(/*now_ms=*/50),
            (bytes{1, 50, 2, 4, 'h', 'e', 'r', 'e', 0, 4, 'l', 'o', 's', 't', 20}));
}

TEST(a_list_of_known_agents, expects_only_the_agents_that_were_well) {
  const known_agents restarted{an_hour, two_known_agents().encode(/*now_ms=*/50), /*now_ms=*/100};
  EXPECT_EQ(restarted.expected(), std::set<std::string>{"here"});
}

TEST(a_list_of_known_agents, is_empty_if_its_file_is_cut_short) {
  const auto stored = two_known_agents().encode(/*now_ms=*/50);
  for (std::size_t size = 0; size != stored.size(); ++size) {
    known_agents found{an_hour, byte_view{stored}.first(size), /*now_ms=*/100};
    found.handle_wait_over(/*now_ms=*/200);
    EXPECT_TRUE(found.lost().empty()) << size;
  }
}

TEST(a_list_of_known_agents, misses_the_agents_that_do_not_return_after_a_restart) {
  known_agents restarted{an_hour, two_known_agents().encode(/*now_ms=*/50), /*now_ms=*/100};
  EXPECT_EQ(restarted.summary().lost, (loss_times{{"lost", 20}}));
  restarted.handle({"lost", presence::heard}, /*now_ms=*/150);
  restarted.handle_wait_over(/*now_ms=*/200);
  EXPECT_EQ(restarted.summary().lost, (loss_times{{"here", 200}}));
}

TEST(a_list_of_known_agents, learns_what_has_happened_meanwhile_only_from_a_replica_that_has_run_for_longer) {
  known_agents restarted{an_hour, two_known_agents().encode(/*now_ms=*/50), /*now_ms=*/100};
  restarted.handle_wait_over(/*now_ms=*/200);
  restarted.handle_peer({.started_ms = 150}, /*now_ms=*/300);
  restarted.handle_peer({.started_ms = 99}, /*now_ms=*/300);  // it was first after a power cut
  EXPECT_EQ(restarted.lost().size(), 2U);
  restarted.handle_peer({.started_ms = 5, .lost = {{"new", 90}}}, /*now_ms=*/300);
  EXPECT_EQ(restarted.summary().lost, (loss_times{{"new", 90}}));
}

TEST(a_list_of_known_agents, passes_on_that_an_agent_is_forgotten_until_it_returns) {
  auto master = two_known_agents();
  auto slave = two_known_agents();
  master.forget("lost", /*now_ms=*/30);
  slave.handle_peer(master.summary(), /*now_ms=*/30);
  EXPECT_TRUE(slave.lost().empty());
  master.handle({"lost", presence::heard}, /*now_ms=*/40);
  EXPECT_TRUE(master.summary().forgotten.empty());
}

TEST(a_list_of_known_agents, forgets_a_lost_agent_in_time) {
  auto one = two_known_agents();
  one.handle_tick(/*now_ms=*/3'600'000);
  EXPECT_EQ(one.lost().size(), 1U);
  one.handle_tick(/*now_ms=*/3'601'000);
  EXPECT_TRUE(one.lost().empty());
}

}  // namespace
}  // namespace muster::grid::services::agents
