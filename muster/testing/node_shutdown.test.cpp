// A node's shutdown in virtual time: its steps, what it waits for, and what it reports.
#include <gmock/gmock.h>

#include <stdexcept>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/user_promise.hpp"
#include "muster/receptionist/cluster_key.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::node_shutdown_tests {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct quote {
  static constexpr std::string_view message_name = "test.node_shutdown.quote";
  using reply = int;
};
const cluster_key<quote> prices{"prices"};

/// Never answers its long polls. Its handler returns at once.
struct ticker : actor_of<quote> {
  awaitable<int> receive(context& self, quote) { return waiting.emplace_back(self).get_awaitable(); }
  std::vector<promise<int>> waiting;
};

class a_nodes_shutdown : public ::testing::Test {
 protected:
  a_nodes_shutdown() { nodes_.advance(5s); }

  service_host host(std::string_view name) { return {nodes_[name].system, nodes_[name].cluster}; }
  /// Adds a step to the node "a" that asks one of its actors.
  void add_asking_step() {
    host("a").offer(prices, [](quote) { return 3; });
    nodes_.advance(1s);
    host("a").before_leaving([this] {
      notes_.emplace_back(nodes_["a"].cluster->why_not_ready());
      nodes_.advance(1min);  // longer than the shutdown timeout
      const auto answer = nodes_.wait_for(host("b").service(prices).ask(quote{}));
      notes_.push_back(answer ? "answered" : answer.error().message);
    });
  }
  void expect_step_was_answered() {
    EXPECT_THAT(notes_, ElementsAre("its program is shutting down", "answered"));
    EXPECT_TRUE(nodes_["a"].system.has_stopped());
  }
  /// Shuts the node "a" down as `node::run` does, and returns the error, or an empty string.
  std::string shut_down() {
    auto& kernel = *nodes_["a"].system.kernel();
    const instant start = nodes_["a"].system.now();
    const auto outcome = kernel.shutdown().and_then([&] { return kernel.check_nothing_dropped(); });
    length_ = nodes_["a"].system.now() - start;
    return outcome ? "" : outcome.error().message;
  }

  std::vector<std::string> notes_;
  duration length_{};
  testing::simulated_cluster nodes_{
      {"a", "b"}, [](testing::simulated_node& node) { (void)service_host{node.system, node.cluster}; }};
};

TEST_F(a_nodes_shutdown, does_not_stop_the_actors_before_the_steps_after_begin_shutdown) {
  add_asking_step();
  nodes_["a"].system.begin_shutdown();
  nodes_["a"].system.begin_shutdown();
  nodes_.advance(2min);
  expect_step_was_answered();
}

TEST_F(a_nodes_shutdown, runs_the_steps_in_finish) {
  add_asking_step();
  EXPECT_TRUE(host("a").finish());
  expect_step_was_answered();
}

TEST_F(a_nodes_shutdown, runs_the_steps_once_if_two_calls_begin_it) {
  add_asking_step();
  nodes_["a"].system.begin_shutdown();
  EXPECT_TRUE(nodes_["a"].system.shutdown(10s));
  expect_step_was_answered();
}

TEST_F(a_nodes_shutdown, is_not_overtaken_by_a_step_that_calls_finish) {
  add_asking_step();
  host("a").before_leaving([this] { EXPECT_EQ(host("a").finish().error().code, errc::conflict); });
  EXPECT_TRUE(host("a").finish());
  expect_step_was_answered();
}

TEST_F(a_nodes_shutdown, reports_a_failed_step_to_each_caller) {
  host("a").before_leaving([] { throw std::runtime_error{"cannot drain"}; });
  for (int call = 0; call < 2; ++call) EXPECT_THAT(shut_down(), HasSubstr("cannot drain"));
}

TEST_F(a_nodes_shutdown, runs_no_step_after_a_kill_or_in_a_destructor) {
  {
    testing::simulated_cluster nodes{
        {"x", "y"}, [this](testing::simulated_node& node) {
          service_host{node.system, node.cluster}.before_leaving([this] { notes_.emplace_back("ran"); });
        }};
    nodes.restart("x");
    nodes.advance(5s);
  }
  EXPECT_THAT(notes_, ElementsAre());
}

TEST_F(a_nodes_shutdown, does_not_wait_for_a_long_poll_whose_caller_has_timed_out) {
  host("a").offer(prices, host("a").spawn<ticker>("ticker"));
  EXPECT_EQ(nodes_.wait_for(host("b").service(prices).ask(quote{}, 2s)).error().code, errc::timed_out);
  EXPECT_EQ(shut_down(), "");
  EXPECT_LT(length_, 2s);
  EXPECT_THAT(nodes_["a"].log.values("answers_given_up", "count"), ElementsAre());
}

TEST_F(a_nodes_shutdown, waits_for_a_long_poll_only_until_its_deadline) {
  host("a").offer(prices, host("a").spawn<ticker>("ticker"));
  (void)host("b").service(prices).ask(quote{}, 3s);
  nodes_.advance(1s);
  EXPECT_EQ(shut_down(), "");
  EXPECT_GT(length_, 1900ms);
  EXPECT_LT(length_, 4s);
}

TEST_F(a_nodes_shutdown, does_not_wait_for_stalled_coroutines_whose_callers_have_timed_out) {
  std::vector<promise<int>> waiting;
  host("a").offer(prices, {.coroutines_max = 2}, [&](auto& self, quote) -> awaitable<int> {
    auto news = waiting.emplace_back(self).get_awaitable();
    co_await news;
    notes_.emplace_back("resumed");
    co_return 1;
  });
  for (const auto* const caller : {"a", "b"})
    EXPECT_FALSE(nodes_.wait_for(host(caller).service(prices).ask(quote{}, 2s)));
  // This actor fulfils the promises after their coroutines have been destroyed.
  const auto late = host("a").spawn<int>("late", [&](auto& self, int) -> awaitable<void> {
    auto pause = self.sleep(1500ms);
    co_await pause;
    waiting.clear();
  });
  late.tell(0);
  EXPECT_EQ(shut_down(), "");
  EXPECT_THAT(notes_, ElementsAre());
}

TEST_F(a_nodes_shutdown, finishes_a_handler_that_makes_progress_although_its_caller_has_timed_out) {
  host("a").offer(prices, [this](auto& self, quote) -> awaitable<int> {
    auto write = self.sleep(4s);
    co_await write;
    notes_.emplace_back("written");
    co_return 1;
  });
  EXPECT_FALSE(nodes_.wait_for(host("b").service(prices).ask(quote{}, 2s)));
  EXPECT_EQ(shut_down(), "");
  EXPECT_THAT(notes_, ElementsAre("written"));
}

TEST_F(a_nodes_shutdown, does_not_succeed_with_a_destroyed_coroutine) {
  const auto sleeper = host("a").spawn<int>("sleeper", [](auto& self, int) -> awaitable<void> {
    auto pause = self.sleep(1h);
    co_await pause;
  });
  sleeper.tell(0);
  EXPECT_THAT(host("a").finish().error().message, HasSubstr("coroutines and blocking calls: 1)"));
}

TEST_F(a_nodes_shutdown, does_not_succeed_with_an_unanswered_request) {
  host("a").offer(prices, host("a").spawn<ticker>("ticker"));
  (void)host("b").service(prices).ask(quote{}, 1h);
  nodes_.advance(1s);
  EXPECT_THAT(shut_down(), HasSubstr("has dropped work (messages: 0; requests, coroutines and blocking calls: 1)"));
}

TEST_F(a_nodes_shutdown, does_not_succeed_with_dropped_messages) {
  int handled = 0;
  nodes_["a"].executor->set_blocking_threads(1, 1s);
  const auto worker =
      host("a").spawn<int>({.batch_max = 1, .threads = actor_threads::blocking}, [&](int) { ++handled; });
  for (int job = 0; job < 100; ++job) worker.tell(job);
  EXPECT_NE(shut_down(), "");
  EXPECT_THAT(nodes_["a"].system.kernel()->check_nothing_dropped().error().message,
              HasSubstr(fmt::format("messages: {};", 100 - handled)));
}

TEST_F(a_nodes_shutdown, does_not_succeed_if_it_cuts_a_chain_of_messages) {
  host("a").spawn<int>({.batch_max = 1}, [](auto& self, int step) { self.self().tell(step + 1); }).tell(0);
  EXPECT_THAT(shut_down(), HasSubstr("messages: 1;"));
}

TEST_F(a_nodes_shutdown, does_not_succeed_with_messages_that_could_not_be_sent) {
  host("b").offer(prices, [](quote) { return 3; });
  nodes_.advance(1s);
  nodes_.partition({"a"});
  host("a").service(prices).tell({});
  EXPECT_THAT(shut_down(), HasSubstr("messages: 1;"));
}

TEST_F(a_nodes_shutdown, does_not_fail_for_timers_earlier_dead_letters_or_farewells) {
  struct clerk : actor<int> {
    explicit clerk(actor_ref<int> to) : friend_ref{std::move(to)} {}
    void on_start(context& self) override { self.every(10ms, 1); }
    void receive(context&, int) override {}
    void on_stop(context&) override { friend_ref.tell(0); }
    actor_ref<int> friend_ref;
  };
  const auto gone = host("a").spawn<int>("gone", [](auto& self, int) { self.stop(); });
  for (int i = 0; i < 3; ++i) gone.tell(i);
  host("a").spawn<clerk>("clerk", gone);
  nodes_.advance(1s);
  EXPECT_EQ(shut_down(), "");
  EXPECT_EQ(nodes_["a"].system.dead_letters().count(), 3U);
}

TEST_F(a_nodes_shutdown, does_not_report_success_if_it_drops_the_messages_that_wait_for_a_restart) {
  const auto failing = host("a").system().spawn<int>({.on_failure = {.backoff = 1min, .backoff_max = 1h}},
                                                     [](int) { throw std::runtime_error{"the store is down"}; });
  failing.tell(1);
  failing.tell(2);
  nodes_.advance(1s);
  EXPECT_THAT(shut_down(), HasSubstr("dropped work (messages: 1;"));
}

TEST_F(a_nodes_shutdown, does_not_report_success_if_a_write_in_on_stop_fails) {
  struct writer : actor_of<int> {
    void receive(int) {}
    void on_stop(context& self) override {
      (void)self.run_blocking([] { throw std::runtime_error{"the disk is full"}; });
    }
  };
  host("a").spawn<writer>("writer");
  EXPECT_THAT(shut_down(), HasSubstr("dropped work"));
}

}  // namespace
}  // namespace muster::node_shutdown_tests
