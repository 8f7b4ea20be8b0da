// Guards the cost of routing in a large key. The tests count work, not time.

#include <gtest/gtest.h>

#include <set>

#include "muster/actor/coroutine.hpp"
#include "muster/receptionist/group_router.hpp"
#include "muster/receptionist/test_receptionist.hpp"

namespace muster::receptionist::testing::router_cost_tests {
namespace {

struct question {
  using reply = int;
  int number{0};
};

class a_large_key : public ::testing::Test {
 protected:
  using router = group_router<question>;
  static constexpr std::size_t count = 1000;

  a_large_key() {
    for (std::size_t i = 0; i < count; ++i) add_actor();
    env_.run();
  }
  void add_actor() {
    actors_.push_back(env_.system.spawn<question>({.mailbox = {.capacity = 1}}, [](question) { return 1; }));
    receptionist_.tell(register_{key_, actors_.back()});
  }
  /// Counts the actors for which `strategy` looks at the ref, when it chooses one.
  std::size_t visits_of(const built_in_strategy<question>& strategy) {
    std::size_t visits = 0;
    const auto skips = [&](const any_ref&) { return ++visits == 0; };
    EXPECT_NE(strategy.choose(receptionist_.lookup(key_).refs.index(), question{}, skips), nullptr);
    return visits;
  }
  /// Runs until nothing is left to do, and returns the number of turns.
  std::size_t run_turns() {
    std::size_t turns = 0;
    while (env_.executor->step()) ++turns;
    return turns;
  }

  test_system env_;
  handle receptionist_{start(env_.system, nullptr)};
  const service_key<question> key_{"questions"};
  std::vector<actor_ref<question>> actors_;
};

TEST_F(a_large_key, rebuilds_only_the_refs_of_the_changed_chunk) {
  const auto before = receptionist_.lookup(key_).refs;
  std::set<const void*> built;
  for (std::size_t i = 0; i < count; ++i) built.insert(&before[i]);
  add_actor();
  env_.run();
  const auto after = receptionist_.lookup(key_).refs;
  for (std::size_t i = 0; i <= count; ++i) built.insert(&after[i]);
  EXPECT_LE(built.size(), count + 257);
  EXPECT_EQ(std::set<any_ref>(after.begin(), after.end()), std::set<any_ref>(actors_.begin(), actors_.end()));
}

TEST_F(a_large_key, is_not_read_in_full_for_one_choice) {
  const auto counter = std::make_shared<std::atomic<std::size_t>>(0);
  EXPECT_EQ(visits_of({.counter = counter, .prefers_local = true}), 1U);
  EXPECT_LT(visits_of({.hash_of = [](const question&) { return 7U; }}), 30U);

  std::size_t visits = 0;
  const auto candidate = [&](std::size_t index) -> const any_ref& { return ++visits, actors_[index]; };
  const load_table loads;
  for (std::size_t i = 0; i < 3 * count; ++i) {
    EXPECT_EQ(loads.acquire_least_loaded({count, /*list=*/1, candidate}, backoffs_of(*env_.system.kernel())),
              i % count);
  }
  EXPECT_LT(visits, 10 * count) << "also once all actors are busy";
}

TEST_F(a_large_key, maps_each_hash_to_the_actor_with_the_highest_rank) {
  const router by_number{receptionist_, key_,
                         router::by_hash([](const question& q) { return std::to_string(q.number); })};
  for (int number = 0; number < 10; ++number) {
    const auto rank = [hash = gossip::hash_text(std::to_string(number))](const any_ref& ref) {
      const actor_address address = ref.address();
      return gossip::mixed(hash ^ gossip::hash_text(address.path, gossip::hash_text(address.node.name)));
    };
    EXPECT_EQ(by_number.pick({number}), std::ranges::max(actors_, {}, rank));
  }
}

TEST_F(a_large_key, lets_least_in_flight_find_a_new_or_a_released_actor_among_busy_ones) {
  const router workers{receptionist_, key_};
  std::vector<std::pair<actor_ref<question>, in_flight>> picks;
  picks.reserve(count + 5);
  for (std::size_t i = 0; i < count + 5; ++i) picks.push_back(workers.pick_least_in_flight());
  picks[500].second.reset();
  picks.push_back(workers.pick_least_in_flight());
  EXPECT_EQ(picks.back().first, picks[500].first);
  picks.push_back(workers.pick_least_in_flight());
  add_actor();
  env_.run();
  EXPECT_EQ(workers.pick_least_in_flight().first, actors_.back());
}

TEST_F(a_large_key, needs_no_attempt_for_each_stopped_actor) {
  for (std::size_t i = 0; i + 1 < count; ++i) env_.system.stop(actors_[i]);
  env_.run();
  auto answer = router{receptionist_, key_}.ask(question{});
  EXPECT_LT(run_turns(), 20U);
  ASSERT_EQ(answer.wait_for(duration{0}), std::future_status::ready);
  EXPECT_EQ(answer.get(), 1);
}

TEST_F(a_large_key, rejects_an_ask_without_an_attempt_for_each_full_mailbox) {
  const service_key<question> full_key{"full"};
  const auto never_answers = [](auto& self, question) -> awaitable<int> {
    auto pause = self.sleep(std::chrono::hours{1});
    co_await pause;
    co_return 1;
  };
  for (std::size_t i = 0; i < count; ++i) {
    const actor_ref<question> actor = env_.system.spawn<question>({.mailbox = {.capacity = 1}}, never_answers);
    receptionist_.tell(register_{full_key, actor});
    for (int sent = 0; sent < 2; ++sent, env_.run()) actor.tell({});
  }
  auto answer = router{receptionist_, full_key}.ask(question{});
  EXPECT_LT(run_turns(), 20U);
  ASSERT_EQ(answer.wait_for(duration{0}), std::future_status::ready);
  EXPECT_EQ(answer.get().error().code, errc::limit_exceeded);
}

struct waiting_asks : ::testing::Test {
  void ask(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      workers.ask(question{}, std::chrono::hours{1},
                  [this](const result<int>& answer) { answers += answer ? 1U : 0U; });
    }
    env.advance(std::chrono::seconds{1});
  }
  actor_ref<question> offer(const service_key<question>& offered) {
    auto actor = env.system.spawn<question>("", [](question) { return 1; });
    services.tell(register_{offered, actor});
    return actor;
  }
  /// Advances the time, and returns the number of turns and alarms.
  std::size_t steps_in(duration period) {
    std::size_t steps = 0;
    env.run_until([&] { return ++steps == 0; }, period);
    return steps - 1;
  }

  std::size_t answers{0};
  test_system env;
  handle services{start(env.system, nullptr)};
  const service_key<question> key{"questions"};
  const group_router<question> workers{services, key};
};

TEST_F(waiting_asks, cause_no_work_until_their_own_key_has_an_actor) {
  ask(100);
  EXPECT_EQ(steps_in(std::chrono::minutes{1}), 0U);
  offer(service_key<question>{"other"});
  EXPECT_LT(env.run(), 10U);
  offer(key);
  env.run();
  EXPECT_EQ(answers, 100U);
}

TEST_F(waiting_asks, cause_no_work_while_all_listed_actors_have_stopped) {
  const auto stopped = offer(key);
  env.run();
  env.system.stop(stopped);
  env.run();
  ASSERT_EQ(workers.routees().size(), 1U);
  ask(100);
  EXPECT_EQ(steps_in(std::chrono::minutes{1}), 0U);
  offer(key);
  env.run();
  EXPECT_EQ(answers, 100U);
}

TEST_F(waiting_asks, leave_no_actor_behind_when_they_time_out_or_their_asker_stops) {
  const std::size_t actors_before = env.system.actor_count();
  const auto asker = env.system.spawn<int>("", [this](auto& self, int) {
    self.ask(workers, question{}, std::chrono::hours{10}, [](const result<int>&) {});
  });
  asker.tell(1);
  ask(3);
  env.system.stop(asker, stop_when::now);
  env.run();
  EXPECT_EQ(env.system.actor_count(), actors_before + 3);
  env.advance(std::chrono::hours{1});
  EXPECT_EQ(env.system.actor_count(), actors_before);
}

}  // namespace
}  // namespace muster::receptionist::testing::router_cost_tests
