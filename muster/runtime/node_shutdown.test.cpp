// A real node's shutdown from places that cannot wait for it: its own threads, `std::exit`, and the child of a `fork`.
#include <gmock/gmock.h>

#include <unistd.h>

#include <cstdlib>
#include <future>
#include <optional>
#include <thread>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/runtime/programs.test.hpp"

namespace muster::node_shutdown_tests {
namespace {

using namespace std::chrono_literals;
using cluster::testing::generous_timeout;
using cluster::testing::make_pool;
using ::testing::ExitedWithCode;
using ::testing::HasSubstr;
using tests::eventually;

struct quote {
  static constexpr std::string_view message_name = "test.node_shutdown.quote";
  using reply = int;
};
const cluster_key<quote> prices{"prices"};
const node_options quiet{.log = nullptr, .handles_signals = false};

/// Adds a step that asks one of the node's actors. The future holds the step's thread, if the ask was answered.
std::future<std::thread::id> add_asking_step(const node& host) {
  const auto answered_on = std::make_shared<std::promise<std::thread::id>>();
  host.offer(prices, [](quote) { return 3; });
  host.before_leaving([&host, answered_on] {
    EXPECT_EQ(host.service(prices).ask(quote{}, generous_timeout).get(), 3);
    answered_on->set_value(std::this_thread::get_id());
  });
  return answered_on->get_future();
}

TEST(a_shutdown_by_an_actor, runs_the_steps_on_the_thread_of_run_while_the_actors_work) {
  node host{{.holds_readiness = true}, quiet};
  auto step_thread = add_asking_step(host);
  host.spawn<int>("admin",
                  [&](auto& self, int) {
                    EXPECT_TRUE(eventually([&] { return host.cluster()->why_not_ready().empty(); }));
                    self.system().begin_shutdown();
                  })
      .tell(0);
  EXPECT_EQ(host.run(), 0);
  EXPECT_EQ(step_thread.get(), std::this_thread::get_id());
}

TEST(a_shutdown_by_an_actor, runs_the_steps_although_the_program_never_calls_run) {
  const node host{{}, quiet};
  const auto step_thread = add_asking_step(host);
  host.spawn<int>("admin", [](auto& self, int) { self.system().begin_shutdown(); }).tell(0);
  ASSERT_TRUE(eventually([&] { return host.system().has_stopped(); }));
  EXPECT_EQ(step_thread.wait_for(0s), std::future_status::ready);
}

TEST(a_shutdown_by_an_actor, does_not_wait_for_that_actor_in_finish) {
  node host{{}, quiet};
  result<void> outcome;
  host.spawn<int>("admin", [&](int) { outcome = host.finish(); }).tell(0);
  EXPECT_EQ(host.run(), 0);
  EXPECT_THAT(outcome.error().message, HasSubstr("cannot wait"));
}

TEST(a_node_that_its_handler_destroys, still_finishes_its_work) {
  static std::atomic<int> handled;  // static, because the test cannot join the node's threads
  handled = 0;
  auto host = std::make_unique<node>(cluster::join_options{}, quiet);
  const auto kernel = host->system().kernel();
  std::promise<void> all_sent;  // otherwise the node could stop before it has accepted the later messages
  const auto admin = host->spawn<int>("admin", [&host, may_begin = all_sent.get_future().share()](int) {
    may_begin.wait();
    host.reset();
    ++handled;
  });
  for (int i = 0; i < 3; ++i) admin.tell(i);
  all_sent.set_value();
  EXPECT_TRUE(eventually([&] { return kernel->has_stopped(); }));
  EXPECT_EQ(handled, 3);
}

TEST(a_pool_that_its_own_thread_releases, is_destroyed_without_a_deadlock) {
  struct releaser : runnable {
    void run() noexcept override {
      may_begin.get_future().wait();
      pool.reset();
    }
    std::promise<void> may_begin;
    std::shared_ptr<actor_executor> pool;
  };
  releaser turn;
  turn.pool = make_pool();
  auto never_due = std::make_shared<releaser>();  // lives as long as the pool
  const std::weak_ptr until_destroyed = never_due;
  turn.pool->wake_at(turn.pool->now() + 1h, std::move(never_due));
  turn.pool->execute(turn);
  turn.may_begin.set_value();
  EXPECT_TRUE(eventually([&] { return until_destroyed.expired(); }));
}

// NOLINTBEGIN(concurrency-mt-unsafe): these tests are about `std::exit` on other threads

class an_exit : public ::testing::Test {
 protected:
  an_exit() { GTEST_FLAG_SET(death_test_style, "threadsafe"); }

  static node& global_node() {
    ::alarm(60);
    static node host{{.holds_readiness = true}, {.log = nullptr, .shutdown_timeout = 1h}};
    return host;
  }
};

TEST_F(an_exit, in_a_handler_does_not_hang_a_program_with_a_global_node) {
  for (const auto threads : {actor_threads::shared, actor_threads::blocking, actor_threads::own}) {
    const auto program = [threads] {
      const auto exit_during_run = [](int status) {
        // `exit` destroys the node, so the main thread must have made its last call of it. `run` makes the node ready.
        const bool is_running = eventually([] { return global_node().cluster()->why_not_ready().empty(); });
        std::exit(is_running ? status : 1);
      };
      global_node().spawn<int>({.threads = threads}, exit_during_run).tell(3);
      std::exit(global_node().run());
    };
    EXPECT_EXIT(program(), ExitedWithCode(3), "");
  }
}

TEST_F(an_exit, in_a_blocking_call_does_not_hang_a_program_with_a_global_actor_system) {
  const auto program = [] {
    ::alarm(60);
    static actor_system system{"global", {.runs_on = make_pool(), .shutdown_timeout = 1h}};
    system.spawn<int>("", [](auto& self, int) { (void)self.run_blocking([] { std::exit(3); }); }).tell(0);
    while (true) ::pause();
  };
  EXPECT_EXIT(program(), ExitedWithCode(3), "");
}

TEST_F(an_exit, in_a_step_does_not_hang_a_program_with_a_global_node) {
  const auto program = [] {
    global_node().before_leaving([] { std::exit(3); });
    (void)global_node().finish();
  };
  EXPECT_EXIT(program(), ExitedWithCode(3), "");
}

// NOLINTEND(concurrency-mt-unsafe)

TEST(a_node_after_a_fork, does_not_hang_without_a_word_in_the_child_and_works_in_the_parent) {
  GTEST_FLAG_SET(death_test_style, "fast");  // which forks
  const node server{{}, quiet};
  server.offer(prices, [](quote) { return 3; });
  std::optional<node> client{std::in_place, cluster::join_options{.seeds = {server.address()}}, quiet};
  const auto service = client->service(prices);
  const auto local = client->spawn<quote>("local", [](quote) { return 4; });
  ASSERT_EQ(service.ask(quote{}, generous_timeout).get(), 3);

  const auto use_in_child = [&] {
    ::alarm(60);
    const auto names_fork = [](const auto& outcome) { return !outcome && outcome.error().message.contains("fork"); };
    service.tell({});
    client->system().stop(local);
    const bool all_fail =
        names_fork(service.ask(quote{}, 1h).get()) && names_fork(client->system().ask(local, quote{}, 1h).get()) &&
        names_fork(local.try_tell({})) && names_fork(client->system().try_spawn<int>("", [](int) {})) &&
        names_fork(client->finish()) && client->run() == 1;
    client.reset();
    std::_Exit(all_fail ? 0 : 1);
  };
  EXPECT_EXIT(use_in_child(), ExitedWithCode(0), "used_after_fork.*create it after the fork");
  EXPECT_EQ(service.ask(quote{}, generous_timeout).get(), 3);
  EXPECT_EQ(client->system().ask(local, quote{}, generous_timeout).get(), 4);
}

}  // namespace
}  // namespace muster::node_shutdown_tests
