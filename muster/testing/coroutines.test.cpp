#include "muster/testing/workers.test.hpp"

namespace muster::testing {
namespace {

class coroutines_in_a_cluster : public workers {};

TEST_F(coroutines_in_a_cluster, an_answer_from_another_node_overtakes_the_waiting_requests) {
  start();
  singletons.at("c").tell({.pass_to = key_on("b")});
  EXPECT_EQ(ask("c", {.pass_to = key_on("c")}), "ac");
  EXPECT_EQ(notes, (texts{"b starts", "b answers", "a answers", "c starts", "c answers", "a answers"}));
}

TEST_F(coroutines_in_a_cluster, a_node_that_leaves_finishes_the_request_of_its_singleton) {
  start();
  begin_job(4s);
  (*nodes_)["a"].system.begin_shutdown();
  nodes_->advance(5s);
  EXPECT_EQ(notes, (texts{"a answers", "a ends", "b starts"}));
}

TEST_F(coroutines_in_a_cluster, a_node_that_leaves_gives_its_entities_the_handover_timeout) {
  start();
  const auto entity = by_key.at("c").ref(key_on("b"));
  entity.tell({4s});
  entity.tell({4s});
  nodes_->advance(100ms);
  (*nodes_)["b"].system.begin_shutdown();
  nodes_->advance(9s);
  EXPECT_EQ(notes, (texts{"b starts", "b answers", "b ends", "a starts", "a answers"}));
  EXPECT_TRUE(nodes_->ask("c", entity, job{}, 1s));
}

TEST_F(coroutines_in_a_cluster, a_move_to_an_older_host_waits_no_longer_than_the_handover_timeout) {
  late_ = "a";
  start();
  begin_job(4s);
  begin_job(1h);
  host_singleton("a");
  nodes_->advance(6s);
  EXPECT_EQ(notes, (texts{"b answers", "b ends", "a starts"}));
}

TEST_F(coroutines_in_a_cluster, the_handover_timeout_also_binds_the_successor_of_an_entity_that_stops_itself) {
  start();
  constexpr int busy_keys = 30;
  for (int key = 0; key < busy_keys; ++key) {
    by_key.at("c").tell(std::to_string(key), {.length = 9s, .quits = true});
    by_key.at("c").tell(std::to_string(key), {1h});
  }
  nodes_->add("d");
  nodes_->advance(10s);
  EXPECT_LT(std::stoi(key_on("d")), busy_keys);
}

TEST_F(coroutines_in_a_cluster, a_child_that_waits_does_not_block_a_move_beyond_the_handover_timeout) {
  start();
  constexpr int busy_keys = 30;
  for (int key = 0; key < busy_keys; ++key) by_key.at("c").tell(std::to_string(key), {.length = 1h, .quits = true});
  nodes_->add("d");
  nodes_->advance(10s);
  EXPECT_LT(std::stoi(key_on("d")), busy_keys);
}

TEST_F(coroutines_in_a_cluster, a_coroutine_does_not_resume_after_its_lease_has_expired) {
  start();
  begin_job(1s);
  nodes_->pause("a", 30s);
  nodes_->advance(30s + 100ms);
  EXPECT_EQ(std::ranges::count(notes, "a ends"), 1);
  EXPECT_EQ(std::ranges::count(notes, "a answers"), 0);
}

TEST_F(coroutines_in_a_cluster, a_node_that_is_partitioned_destroys_the_coroutine_before_the_successor_starts) {
  start();
  begin_job(1h);
  nodes_->partition({"a"});
  nodes_->advance(30s);
  EXPECT_EQ(notes, (texts{"a ends", "b starts"}));
}

TEST_F(coroutines_in_a_cluster, a_singleton_that_cannot_start_takes_its_waiting_messages_along) {
  start();
  broken_node = "a";
  singletons.at("c").tell({.quits = true});
  ASSERT_TRUE(nodes_->run_until([&] { return !(*nodes_)["a"].log.values("actor_failed", "cause").empty(); }, 5s));
  nodes_->advance(200ms);
  auto answer = (*nodes_)["c"].system.ask(singletons.at("c").ref(), job{}, 10s);
  nodes_->advance(100ms);
  (*nodes_)["a"].system.begin_shutdown();
  EXPECT_EQ(nodes_->wait_for(std::move(answer)), "b");
}

TEST_F(coroutines_in_a_cluster, a_singleton_moves_on_if_its_start_keeps_failing_after_a_wait) {
  broken_node = "a";
  start();
  EXPECT_EQ(ask("c"), "b");
}

}  // namespace
}  // namespace muster::testing
