// Entities that ask each other while they move.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/placement/entities.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::move_tests {
namespace {

using namespace std::chrono_literals;

/// Waits, and then asks each of these keys in turn. Before each ask it tells that key its next number.
struct errand {
  static constexpr std::string_view message_name = "test.moves.errand";
  using reply = void;
  duration length{0};
  std::vector<std::string> keys{};
  std::string sender{};
  int number{0};
};

struct books {
  std::map<std::string, entities<errand>> handles;
  std::map<std::string, int> instances;  ///< that exist now
  std::map<std::pair<std::string, std::string>, int> sent;
  std::map<std::pair<std::string, std::string>, int> received;
  int begun{0};
  int finished{0};
};

class runner : public actor_of<errand> {
 public:
  runner(std::string key, std::string node, books* shared)
      : key_{std::move(key)}, node_{std::move(node)}, books_{*shared} {
    EXPECT_EQ(++books_.instances[key_], 1) << key_;
  }
  runner(const runner&) = delete;
  runner& operator=(const runner&) = delete;
  ~runner() override { --books_.instances[key_]; }

  awaitable<void> receive(context& self, errand wanted) {
    const int expected = wanted.number == 0 ? 0 : ++books_.received[{wanted.sender, key_}];
    EXPECT_EQ(wanted.number, expected) << "from " << wanted.sender << " to " << key_;
    ++books_.begun;
    auto pause = self.sleep(wanted.length);
    co_await pause;
    for (const std::string& key : wanted.keys) {
      const auto target = books_.handles.at(node_).ref(key);
      target.tell(numbered(key));
      auto step = self.ask(target, numbered(key), 30s);
      co_await step;
      if (!step) co_return;
    }
    ++books_.finished;
  }

 private:
  /// Only the messages of one instance keep their order.
  errand numbered(const std::string& to) {
    const std::string sender = key_ + node_;
    return {.sender = sender, .number = ++books_.sent[{sender, to}]};
  }

  const std::string key_;
  const std::string node_;
  books& books_;
};

class a_move : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  void start(const std::vector<std::string>& names, const placement_options& options = {}) {
    const auto program = [this, options](testing::simulated_node& node) {
      const entities<errand> runners{node.system, node.cluster, "runner", options};
      books_.handles.insert_or_assign(node.name, runners);
      if (node.name != "client") runners.host<runner>(node.name, &books_);
    };
    nodes_.emplace(names, program, testing::simulation_options{.seed = GetParam()});
    nodes_->advance(5s);
  }
  void tell(int key, errand wanted) { books_.handles.at("a").tell(std::to_string(key), std::move(wanted)); }
  /// Each of these entities asks two that no other asks.
  void begin_transfers(int count) {
    for (int key = 0; key < count; ++key) tell(key, {1s, {fmt::format("{}/from", key), fmt::format("{}/to", key)}});
    nodes_->advance(100ms);
  }
  void expect_all_finished() {
    nodes_->advance(3s);
    EXPECT_GT(books_.begun, 0);
    EXPECT_EQ(books_.finished, books_.begun);
    EXPECT_EQ(books_.received, books_.sent);
  }
  [[nodiscard]] std::size_t count_on(const std::string& node, int key_count) const {
    std::size_t count = 0;
    for (int key = 0; key < key_count; ++key) {
      count += books_.handles.at("a").node_of(std::to_string(key)).value_or(actor_node{}).name == node ? 1U : 0U;
    }
    return count;
  }

  books books_;
  std::optional<testing::simulated_cluster> nodes_;
};

INSTANTIATE_TEST_SUITE_P(seeds, a_move, ::testing::Range<std::uint64_t>(1, 3));

TEST_P(a_move, to_a_new_node_cuts_off_no_transfer) {
  start({"a"});
  begin_transfers(3000);
  nodes_->add("b");
  expect_all_finished();
  EXPECT_GT(count_on("b", 3000), 1000U);
}

TEST_P(a_move, that_outlasts_the_waiting_timeout_drops_no_message) {
  start({"a"}, {.waiting_timeout = 1s});
  for (int key = 0; key < 20; ++key) tell(key, {4s});
  nodes_->add("b");
  nodes_->advance(1s);
  for (int key = 0; key < 20; ++key) tell(key, {});
  nodes_->advance(5s);
  EXPECT_EQ(books_.finished, 40);
}

TEST_P(a_move, from_a_node_that_leaves_cuts_off_no_transfer) {
  start({"a", "b"});
  begin_transfers(3000);
  (*nodes_)["b"].system.begin_shutdown();
  expect_all_finished();
  EXPECT_TRUE((*nodes_)["b"].system.has_stopped());
}

TEST_P(a_move, that_is_taken_back_at_once_cuts_off_no_transfer) {
  start({"a"});
  begin_transfers(3000);
  nodes_->add("b");
  nodes_->advance(300ms);
  (*nodes_)["b"].system.begin_shutdown();
  expect_all_finished();
  EXPECT_EQ(count_on("a", 3000), 3000U);
}

TEST_P(a_move, is_not_needed_for_the_last_host_to_finish_its_transfers) {
  start({"a"});
  begin_transfers(300);
  (*nodes_)["a"].system.begin_shutdown();
  nodes_->advance(100ms);
  EXPECT_TRUE(is_safe_to_repeat(nodes_->ask("a", books_.handles.at("a").ref("new"), errand{}).error()));
  expect_all_finished();
  EXPECT_TRUE((*nodes_)["a"].system.has_stopped());
}

TEST_P(a_move, to_a_host_that_leaves_too_cuts_off_no_transfer) {
  start({"a", "b"});
  for (int key = 0; key < 100; ++key) {
    const bool is_on_a = books_.handles.at("a").node_of(std::to_string(key))->name == "a";
    tell(key, {is_on_a ? 2s : 1s, {fmt::format("{}/from", key), fmt::format("{}/to", key)}});
  }
  (*nodes_)["a"].system.begin_shutdown();
  nodes_->advance(400ms);
  (*nodes_)["b"].system.begin_shutdown();
  expect_all_finished();
  EXPECT_TRUE((*nodes_)["a"].system.has_stopped());
  EXPECT_TRUE((*nodes_)["b"].system.has_stopped());
}

TEST_P(a_move, is_not_needed_for_hosts_that_leave_together_to_finish_their_transfers) {
  const std::vector<std::string> names{"a", "b", "c"};
  // A host may get its signal while it is taking over from another.
  for (const duration gap : std::vector<duration>{0ms, 500us, 1ms, 2ms, 4ms, 8ms}) {
    SCOPED_TRACE(gap / 1us);
    start(names);
    for (int key = 0; key < 20; ++key) tell(key, {key * 100ms, {fmt::format("{}/x", key), fmt::format("{}/y", key)}});
    nodes_->advance(50ms);
    for (const std::string& name : names) {
      (*nodes_)[name].system.begin_shutdown();
      nodes_->advance(gap);
    }
    expect_all_finished();
    for (const std::string& name : names) EXPECT_TRUE((*nodes_)[name].system.has_stopped()) << name;
  }
}

TEST_P(a_move, is_not_needed_for_a_client_that_leaves_with_the_last_host_to_finish_its_transfer) {
  start({"a", "client"});
  actor_system& client = (*nodes_)["client"].system;
  client.spawn<runner>(spawn_options{}, std::string{"payer"}, std::string{"client"}, &books_)
      .tell(errand{1s, {"from", "to"}});
  client.begin_shutdown();
  nodes_->advance(100ms);
  (*nodes_)["a"].system.begin_shutdown();
  expect_all_finished();
  EXPECT_TRUE(client.has_stopped());
  EXPECT_TRUE((*nodes_)["a"].system.has_stopped());
}

TEST_P(a_move, that_finds_no_host_leaves_no_ask_waiting_and_does_not_delay_the_stop) {
  start({"a", "b"});
  (*nodes_)["b"].system.begin_shutdown();
  nodes_->advance(1s);
  actor_system& system = (*nodes_)["a"].system;
  const auto answered = std::make_shared<std::size_t>(0);  // an open ask would outlive this function
  std::size_t asked = 0;
  for (int round = 0; round < 200 && !system.has_stopped(); ++round, ++asked) {
    if (round == 50) system.begin_shutdown();
    system.ask(books_.handles.at("a").ref(std::to_string(round)), errand{15ms}, 5s,
               [answered](const result<void>& /*answer*/) { ++*answered; });
    nodes_->advance(10ms);
  }
  EXPECT_TRUE(system.has_stopped());
  EXPECT_EQ(*answered, asked);
  EXPECT_EQ(books_.finished, books_.begun);
}

TEST_P(a_move, lets_interleaving_entities_serve_each_other_in_order_and_ends_despite_a_steady_stream) {
  constexpr int key_count = 12;
  start({"a", "b"}, {.actors = {.coroutines_max = 1000}});
  for (int round = 0; round < 300; ++round) {
    if (round == 100) nodes_->add("c");
    for (int key = 0; key < key_count; ++key) tell(key, {300ms, {std::to_string((key + 1 + round % 5) % key_count)}});
    nodes_->advance(10ms);
  }
  EXPECT_GT(count_on("c", key_count), 0U);
  expect_all_finished();
}

TEST_P(a_move, ends_although_a_steady_stream_of_asks_takes_slow_tells_along) {
  constexpr int key_count = 12;
  start({"a"}, {.actors = {.coroutines_max = 1000}});
  const auto caller =
      (*nodes_)["a"].system.spawn<errand>({.coroutines_max = 1000}, [this](auto& self, const errand& wanted) {
        const auto target = books_.handles.at("a").ref(wanted.sender);
        target.tell({200ms});
        return self.ask(target, errand{}, 30s);
      });
  for (int round = 0; round < 150; ++round) {
    if (round == 50) nodes_->add("b");
    for (int key = 0; key < key_count; ++key)
      (void)(*nodes_)["a"].system.ask(caller, errand{.sender = std::to_string(key)}, 1min);
    nodes_->advance(20ms);
  }
  EXPECT_GT(count_on("b", key_count), 0U);
  expect_all_finished();
}

TEST_P(a_move, logs_and_counts_the_coroutines_that_it_destroys) {
  start({"a"});
  for (int key = 0; key < 20; ++key) tell(key, {1h});
  nodes_->add("b");
  nodes_->advance(6s);
  const std::size_t moved = count_on("b", 20);
  ASSERT_GT(moved, 0U);
  std::size_t logged = 0;
  for (const auto& count : (*nodes_)["a"].log.values("coroutines_destroyed", "count")) logged += std::stoul(count);
  EXPECT_EQ(logged, moved);
  EXPECT_THAT(
      (*nodes_)["a"].cluster->metrics(),
      ::testing::HasSubstr(fmt::format("destroyed_coroutines_total{{kind=\"entities\",name=\"runner\"}} {}\n", moved)));
}

}  // namespace
}  // namespace muster::move_tests
