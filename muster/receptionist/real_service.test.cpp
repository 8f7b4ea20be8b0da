// The ordinary mistakes and needs of a pool of workers and its callers.

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <stdexcept>
#include <variant>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"
#include "muster/receptionist/service_host.hpp"

namespace muster::real_service_tests {
namespace {

using namespace std::chrono_literals;

struct job {
  using reply = int;
};
struct count {
  actor_ref<int> reply_to{};
};
const service_key<job> workers{"workers"};

class a_real_service : public ::testing::Test {
 protected:
  void offer_workers() {
    for (int worker = 0; worker < 3; ++worker) host_.offer(workers, [worker](job) { return worker; });
    env_.run();
  }
  result<int> wait_for(std::future<result<int>> answer) {
    env_.run_until([&] { return answer.wait_for(0s) == std::future_status::ready; }, 1h);
    return answer.get();
  }

  muster::testing::test_system env_;
  service_host host_{env_.system, nullptr};
};

class keeps_a_reference : public actor_of<job> {
 public:
  explicit keeps_a_reference(const std::shared_ptr<int>& number) : number_{number} {}
  int receive(job) { return *number_; }

 private:
  const std::shared_ptr<int>& number_;
};

TEST_F(a_real_service, has_no_dangling_reference_to_a_constructor_argument) {
  const auto number = std::make_shared<int>(7);
  const auto actor = host_.spawn<keeps_a_reference>("", number);
  env_.run();
  ASSERT_EQ(number.use_count(), 3) << "the copy for restarts and that of the instance";
  EXPECT_EQ(wait_for(env_.system.ask(actor, job{})), 7);
  env_.system.stop(actor);
  env_.run();
  EXPECT_EQ(number.use_count(), 1);
}

TEST_F(a_real_service, has_no_dangling_reference_to_a_string_that_was_a_literal) {
  struct named : actor_of<job> {
    explicit named(const std::string& given) : name{given} {}
    int receive(job) { return name == "a name that is too long for the buffer inside a string" ? 1 : 0; }
    const std::string& name;
  };
  const auto actor = host_.spawn<named>("", "a name that is too long for the buffer inside a string");
  EXPECT_EQ(wait_for(env_.system.ask(actor, job{})), 1);
}

TEST_F(a_real_service, cannot_change_an_actor_from_outside_its_turn) {
  actor_context<int>* kept = nullptr;
  const auto actor = host_.spawn<int>("", [&](auto& self, int) { kept = &self; });
  actor.tell(0);
  env_.run();
  auto& self = *kept;
  EXPECT_THROW(self.after(1s, 0), refused);
  EXPECT_THROW(self.every(1s, 0), refused);
  EXPECT_THROW(self.cancel({}), refused);
  EXPECT_THROW(self.watch(actor), refused);
  EXPECT_THROW(self.unwatch(actor), refused);
  EXPECT_THROW(self.stop(), refused);
  EXPECT_THROW(self.call_when_drained(), refused);
  EXPECT_THROW(self.spawn<int>("", [](int) {}), refused);
  EXPECT_THROW((void)self.sleep(1s), refused);
  EXPECT_THROW((void)self.run_blocking([] {}), refused);
  EXPECT_THROW((void)self.ask(host_.service(workers), job{}), refused);
  EXPECT_THROW(self.ask(host_.service(workers), job{}, 1s, [](const result<int>&) {}), refused);
  EXPECT_THROW((void)self.get_stop_token(), refused);
  EXPECT_THROW(promise<int>{self}, refused);
  EXPECT_EQ(self.self(), actor);
}

TEST_F(a_real_service, does_not_lose_the_reply_of_a_spawned_lambda) {
  EXPECT_EQ(wait_for(env_.system.ask(host_.spawn<count>("", [](const count&) { return 7; }), count{})), 7);
  const auto either = host_.spawn<std::variant<int, count>>("", [](const auto& whole) { return int(whole.index()); });
  either.tell(5);
  EXPECT_EQ(wait_for(env_.system.ask(either, count{})), 1);
}

TEST_F(a_real_service, does_not_lose_the_exception_of_a_spawned_coroutine) {
  const auto actor = host_.spawn<int>("", [](auto& self, int) -> awaitable<int> {
    auto pause = self.sleep(1ms);
    co_await pause;
    throw std::runtime_error{"the disk is full"};
  });
  actor.tell(0);
  env_.advance(1s);
  EXPECT_EQ(env_.log.values("actor_failed", "then"), std::vector<std::string>{"stop"});
  EXPECT_TRUE(actor.is_stopped());
}

TEST_F(a_real_service, has_a_hung_worker_reject_requests_until_it_recovers) {
  const auto worker = host_.offer(workers, [delay = 1min](auto& self, job) mutable -> awaitable<int> {
    auto hang = self.sleep(std::exchange(delay, {}));
    co_await hang;
    co_return -1;
  });
  EXPECT_EQ(wait_for(env_.system.ask(worker, job{}, 2s)).error().code, errc::timed_out);
  const auto rejected = wait_for(env_.system.ask(worker, job{}, 1s));
  EXPECT_EQ(rejected.error().code, errc::limit_exceeded);
  EXPECT_TRUE(is_safe_to_repeat(rejected.error()));
  offer_workers();
  for (int i = 0; i < 8; ++i) EXPECT_GE(wait_for(host_.service(workers).ask(job{}, 1s)).value_or(-1), 0);
  EXPECT_EQ(wait_for(env_.system.ask(worker, job{}, 2min)), -1) << "a patient request still waits";
  env_.advance(1h);
  EXPECT_EQ(wait_for(env_.system.ask(worker, job{}, 1s)), -1);
}

TEST_F(a_real_service, does_not_take_a_worker_with_free_coroutines_for_hung) {
  const auto worker =
      host_.offer(workers, {.coroutines_max = 2}, [delay = 1h](auto& self, job) mutable -> awaitable<int> {
        auto wait = self.sleep(std::exchange(delay, {}));
        co_await wait;
        co_return 1;
      });
  EXPECT_FALSE(wait_for(env_.system.ask(worker, job{}, 1min)));
  EXPECT_EQ(wait_for(env_.system.ask(worker, job{}, 1s)), 1);
}

TEST_F(a_real_service, spreads_the_work_of_short_lived_routers) {
  offer_workers();
  using router = group_router<job>;
  const std::vector<std::function<actor_ref<job>()>> ways{
      [&] { return router{host_.receptionist(), workers}.pick({}); },
      [&] { return router{host_.receptionist(), workers, router::prefer_local()}.pick({}); },
      [&] { return router{host_.receptionist(), workers}.pick_least_in_flight().first; },
      [&] { return host_.service(workers).pick_least_in_flight().first; },
      [&] { return service_host{env_.system, nullptr}.service(workers).pick({}); }};
  for (const auto& pick : ways) {
    std::map<std::string, int> counts;
    for (int i = 0; i < 6; ++i) ++counts[pick().path()];
    EXPECT_EQ(counts.size(), 3U);
    for (const auto& [path, picks] : counts) EXPECT_EQ(picks, 2) << path;
  }
}

TEST_F(a_real_service, runs_the_callback_of_a_routed_ask_in_the_turn_of_the_asker) {
  offer_workers();
  std::vector<int> answers;
  const auto caller = host_.spawn<int>("", [&](auto& self, int message) {
    if (message >= 0) return answers.push_back(message);
    self.ask(self.service(workers), job{}, 1s, [&](const result<int>& answer) { self.after(1ms, answer.value()); });
  });
  for (int i = 0; i < 3; ++i) caller.tell(-1);
  env_.advance(1s);
  std::ranges::sort(answers);
  EXPECT_EQ(answers, (std::vector{0, 1, 2}));
}

TEST_F(a_real_service, does_not_lose_a_share_of_its_requests_to_a_worker_in_backoff) {
  host_.offer(workers, {.on_failure = {.on_failure = supervision::action::restart, .backoff = 1h}},
              [](job) -> int { throw std::runtime_error{"no database"}; });
  offer_workers();
  const auto count_failures = [&] {
    int failures = 0;
    for (int i = 0; i < 20; ++i) failures += wait_for(host_.service(workers).ask(job{}, 1s)) ? 0 : 1;
    return failures;
  };
  EXPECT_LE(count_failures(), 4);
  EXPECT_EQ(count_failures(), 0);
}

TEST_F(a_real_service, does_not_drop_the_messages_of_an_actor_in_backoff_at_its_shutdown) {
  int handled = 0;
  const auto actor =
      host_.spawn<bool>({.on_failure = {.on_failure = supervision::action::restart, .backoff = 300ms}},
                        [&](bool fails) { fails ? throw std::runtime_error{"no database"} : void(++handled); });
  for (const bool fails : {true, false, false}) actor.tell(fails);
  env_.run();
  EXPECT_TRUE(env_.system.shutdown(2s));
  EXPECT_EQ(handled, 2);
}

TEST_F(a_real_service, doubles_its_backoff_up_to_the_limit_and_resets_it_after_a_good_run) {
  std::vector<instant> failures;
  const auto actor =
      host_.offer(service_key<int>{"crash"},
                  {.on_failure = {.on_failure = supervision::action::restart, .backoff = 1s, .backoff_max = 5s}},
                  [&](auto& self, int) {
                    failures.push_back(self.now());
                    throw std::runtime_error{"no database"};
                  });
  for (const int burst : {6, 2}) {
    for (int i = 0; i < burst; ++i) actor.tell(0);
    env_.advance(1min);
  }
  std::vector<duration> gaps;
  for (std::size_t i = 1; i < failures.size(); ++i) gaps.push_back(failures[i] - failures[i - 1]);
  EXPECT_EQ(gaps, (std::vector<duration>{1s, 2s, 4s, 5s, 5s, 43s, 1s}));
  EXPECT_FALSE(env_.system.try_spawn<int>({.on_failure = {.backoff_max = 1s}}, [](int) {}));
}

}  // namespace
}  // namespace muster::real_service_tests
