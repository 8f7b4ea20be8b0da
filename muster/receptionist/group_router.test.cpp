#include "muster/receptionist/group_router.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "muster/receptionist/test_receptionist.hpp"

namespace muster::receptionist::testing {
namespace {

class routing : public ::testing::Test {
 protected:
  test_system env_;
  std::shared_ptr<fake_store> directory_{std::make_shared<fake_store>()};
  handle receptionist_{start(env_.system, directory_)};
  std::vector<std::unique_ptr<probe<api_message>>> workers_;

  void SetUp() override { env_.run(); }
  void add_worker() {
    workers_.push_back(std::make_unique<probe<api_message>>(
        env_.system, spawn_options{.name = "w" + std::to_string(workers_.size())}));
    receptionist_.tell(register_{api_key, workers_.back()->ref()}.while_alive());
    env_.run();
  }
  std::vector<std::size_t> take_message_counts() {
    env_.run();
    std::vector<std::size_t> out;
    for (const auto& worker : workers_) out.push_back(worker->take().size());
    return out;
  }
  [[nodiscard]] static auto by_number() {
    return group_router<api_message>::by_hash([](const api_message& job) { return std::to_string(job.number); });
  }
};

TEST_F(routing, by_round_robin_shares_messages_equally_as_actors_come_and_go) {
  const group_router<api_message> router{receptionist_, api_key};
  for (int i = 0; i < 2; ++i) add_worker();
  for (int i = 0; i < 10; ++i) router.tell(api_message{i});
  EXPECT_EQ(take_message_counts(), (std::vector<std::size_t>{5, 5}));
  add_worker();
  for (int i = 0; i < 9; ++i) router.tell(api_message{i});
  EXPECT_EQ(take_message_counts(), (std::vector<std::size_t>{3, 3, 3}));
  env_.system.stop(workers_[0]->ref());
  env_.run();
  for (int i = 0; i < 6; ++i) router.tell(api_message{i});
  EXPECT_EQ(take_message_counts(), (std::vector<std::size_t>{0, 3, 3}));
}

TEST_F(routing, at_random_gives_each_about_its_share) {
  const group_router<api_message> router{receptionist_, api_key, group_router<api_message>::random(/*seed=*/7)};
  for (int i = 0; i < 4; ++i) add_worker();
  for (int i = 0; i < 4000; ++i) router.tell(api_message{i});
  for (const std::size_t count : take_message_counts()) {
    EXPECT_GT(count, 900U);
    EXPECT_LT(count, 1100U);
  }
}

TEST_F(routing, by_broadcast_sends_to_all_actors) {
  const group_router<api_message> router{receptionist_, api_key};
  for (int i = 0; i < 3; ++i) add_worker();
  EXPECT_EQ(router.broadcast(api_message{1}), 3U);
  EXPECT_EQ(take_message_counts(), (std::vector<std::size_t>{1, 1, 1}));
}

TEST_F(routing, by_hash_maps_equal_keys_to_one_actor_and_moves_only_the_keys_of_a_stopped_actor) {
  const group_router<api_message> router{receptionist_, api_key, by_number()};
  for (int i = 0; i < 5; ++i) add_worker();
  std::map<int, actor_ref<api_message>> before;
  std::set<any_ref> used;
  for (int i = 0; i < 500; ++i) {
    before[i] = router.pick(api_message{i});
    used.insert(before[i]);
    EXPECT_EQ(router.pick(api_message{i}), before[i]);
  }
  EXPECT_EQ(used.size(), 5U);
  const any_ref stopped = workers_[2]->ref();
  env_.system.stop(stopped);
  env_.run();
  for (const auto& [number, chosen] : before) {
    if (chosen == stopped) {
      EXPECT_NE(router.pick(api_message{number}), stopped);
    } else {
      EXPECT_EQ(router.pick(api_message{number}), chosen);
    }
  }
}

TEST_F(routing, by_hash_gives_a_restarted_actor_the_same_keys) {
  const group_router<api_message> router{receptionist_, api_key, by_number()};
  for (int i = 0; i < 5; ++i) add_worker();
  std::vector<std::string> before;
  for (int i = 0; i < 500; ++i) before.push_back(router.pick(api_message{i}).path());
  const any_ref stopped = workers_[2]->ref();
  env_.system.stop(stopped);
  env_.run();
  const probe<api_message> restarted{env_.system, {.name = "w2"}};
  receptionist_.tell(register_{api_key, restarted.ref()});
  env_.run();
  ASSERT_NE(any_ref{restarted.ref()}, stopped);
  std::vector<std::string> after;
  for (int i = 0; i < 500; ++i) after.push_back(router.pick(api_message{i}).path());
  EXPECT_EQ(after, before);
}

TEST_F(routing, by_hash_does_not_depend_on_the_order_of_the_refs) {
  for (int i = 0; i < 5; ++i) add_worker();
  const auto refs = receptionist_.lookup(api_key).refs;
  std::vector<actor_ref<api_message>> shuffled{refs.begin(), refs.end()};
  std::rotate(shuffled.begin(), shuffled.begin() + 2, shuffled.end());
  std::swap(shuffled[0], shuffled[3]);
  for (int i = 0; i < 500; ++i) {
    EXPECT_EQ(shuffled[by_number()(shuffled, api_message{i})], refs[by_number()(refs.view(), api_message{i})]);
  }
}

TEST(rendezvous_rank, depends_on_node_and_path_but_not_on_incarnations) {
  const auto rank = [](const char* node, std::uint64_t incarnation, const char* path, std::uint64_t actor) {
    return rendezvous_rank(/*key_hash=*/7, {{node, node_incarnation{incarnation}}, path, actor_incarnation{actor}});
  };
  EXPECT_EQ(rank("n1", 1, "/user/a", 5), rank("n1", 2, "/user/a", 6));
  EXPECT_NE(rank("n1", 1, "/user/a", 5), rank("n2", 1, "/user/a", 5));
  EXPECT_NE(rank("n1", 1, "/user/a", 5), rank("n1", 1, "/user/b", 5));
}

TEST_F(routing, by_least_in_flight_chooses_the_least_loaded_actor) {
  const group_router<api_message> router{receptionist_, api_key};
  for (int i = 0; i < 3; ++i) add_worker();
  auto pick_a = router.pick_least_in_flight();
  auto pick_b = router.pick_least_in_flight();
  auto pick_c = router.pick_least_in_flight();
  EXPECT_EQ((std::set<any_ref>{pick_a.first, pick_b.first, pick_c.first}).size(), 3U);
  EXPECT_EQ(router.in_flight_to(pick_b.first), 1U);
  pick_b.second.reset();  // drops the token, so the message no longer counts as in flight
  EXPECT_EQ(router.in_flight_to(pick_b.first), 0U);
  EXPECT_EQ(router.pick_least_in_flight().first, pick_b.first);
}

TEST_F(routing, skips_unreachable_actors) {
  add_worker();
  directory_->report("api-service", "n2", "/user/x");  // reports a registration on node n2
  directory_->report("n2", reach::unreachable);
  env_.run();
  const group_router<api_message> router{receptionist_, api_key};
  for (int i = 0; i < 4; ++i) router.tell(api_message{i});
  EXPECT_EQ(take_message_counts(), std::vector<std::size_t>{4});
}

TEST_F(routing, without_an_actor_gives_a_dead_letter_or_an_error) {
  const group_router<api_message> router{receptionist_, api_key};
  router.tell(api_message{1});
  EXPECT_EQ(router.broadcast(api_message{1}), 0U);
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unreachable), 2U);
  const auto sent = router.try_tell(api_message{1});
  ASSERT_FALSE(sent);
  EXPECT_EQ(sent.error().code, errc::unavailable);
  EXPECT_EQ(sent.error().message, "no reachable actor is registered under 'api-service'");
  EXPECT_FALSE(router.pick(api_message{1}));
  EXPECT_FALSE(router.pick_least_in_flight().first);
}

TEST_F(routing, by_try_tell_does_not_overtake_a_message_that_waited_for_the_first_actor) {
  directory_->report_update({.view = cluster::view_state::gathering});
  env_.run();
  const group_router<api_message> router{receptionist_, api_key};
  router.tell(api_message{1});
  add_worker();
  EXPECT_TRUE(router.try_tell(api_message{2}));
  env_.run();
  const auto received = workers_[0]->take();
  ASSERT_EQ(received.size(), 2U);
  EXPECT_EQ(received[0].number, 1);
  EXPECT_EQ(received[1].number, 2);
}

TEST_F(routing, of_an_early_broadcast_gives_a_dead_letter_if_the_complete_listing_is_empty) {
  directory_->report_update({.view = cluster::view_state::gathering});
  env_.run();
  const group_router<api_message> router{receptionist_, api_key};
  EXPECT_EQ(router.broadcast(api_message{1}), 0U);
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unreachable), 0U);
  directory_->report_update({.view = cluster::view_state::complete});
  env_.advance(std::chrono::seconds{1});
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unreachable), 1U);
}

struct unroutable_request {
  using reply = int;
  bool throws_standard{false};
};

TEST_F(routing, of_a_waiting_ask_reports_an_exception_of_the_strategy_to_the_asker) {
  const service_key<unroutable_request> key{"unroutable"};
  const auto strategy = [](auto, const unroutable_request& request) -> std::size_t {
    if (request.throws_standard) throw std::runtime_error{"no customer"};
    throw 1;
  };
  const group_router<unroutable_request> router{receptionist_, key, strategy};
  std::set<std::string> errors;
  for (const bool is_standard : {false, true}) {
    router.ask(unroutable_request{is_standard}, std::chrono::seconds{5},
               [&](const result<int>& answer) { errors.insert(answer ? "" : answer.error().message); });
  }
  const probe<unroutable_request> worker{env_.system};
  receptionist_.tell(register_{key, worker.ref()});
  env_.advance(std::chrono::seconds{10});
  EXPECT_EQ(errors,
            (std::set<std::string>{"the request could not be routed", "the request could not be routed: no customer"}));
}

TEST_F(routing, omits_an_actor_whose_registration_is_refused_after_a_rejoin) {
  add_worker();
  for (const bool is_refused : {false, true}) {
    directory_->refuses_add = is_refused;
    directory_->report_update({.closed = cluster::registration_update::closing{"split", /*is_failure=*/true}});
    directory_->report_update({.reopened = true});
    env_.run();
    EXPECT_EQ(paths_of(receptionist_.lookup(api_key).refs), is_refused ? paths{} : paths{"/user/w0"});
  }
}

TEST_F(routing, after_a_rejoin_omits_an_actor_that_deregistered_just_before_the_node_had_to_leave) {
  for (int i = 0; i < 2; ++i) add_worker();
  receptionist_.tell(deregister{api_key, workers_[0]->ref()});
  directory_->report_update({.closed = cluster::registration_update::closing{"split", /*is_failure=*/true}});
  env_.run();
  directory_->report_update({.reopened = true});
  env_.run();
  EXPECT_EQ(paths_of(receptionist_.lookup(api_key).refs), paths{"/user/w1"});
}

using a_waiting_find = routing;

TEST_F(a_waiting_find, over_the_limit_is_answered_at_once_unless_earlier_askers_have_stopped) {
  directory_->report_update({.view = cluster::view_state::gathering});
  const probe<listing<api_message>> earlier{env_.system};
  probe<listing<api_message>> later{env_.system};
  for (int i = 0; i < 10'000; ++i) {
    receptionist_.tell(find{api_key, earlier.ref()}.when_complete());
    env_.run();
  }
  receptionist_.tell(find{api_key, later.ref()}.when_complete());
  env_.run();
  EXPECT_EQ(later.take().size(), 1U);
  env_.system.stop(earlier.ref());
  env_.run();
  receptionist_.tell(find{api_key, later.ref()}.when_complete());
  env_.run();
  EXPECT_TRUE(later.take().empty());
  directory_->report_update({.view = cluster::view_state::complete});
  env_.run();
  EXPECT_EQ(later.take().size(), 1U);
}

}  // namespace
}  // namespace muster::receptionist::testing
