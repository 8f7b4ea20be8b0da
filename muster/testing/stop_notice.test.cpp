// Singletons and entities that take part in their own stop, or wait for a later message while they are to stop.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/routing/topic.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::stop_notice_tests {
namespace {

using namespace std::chrono_literals;

/// Adds to the total, ends all polls, and returns the total.
struct add {
  static constexpr std::string_view message_name = "test.stop_notice.add";
  using reply = int;
  int amount{0};
};
/// Waits for the next `add`, or for a timer of `patience`.
struct watch_total {
  static constexpr std::string_view message_name = "test.stop_notice.watch_total";
  using reply = int;
  duration patience{0};
};
/// Starts a child that waits for ever.
struct delegate {
  static constexpr std::string_view message_name = "test.stop_notice.delegate";
};
struct save {
  static constexpr std::string_view message_name = "test.stop_notice.save";
  using reply = void;
  int total{0};
};
using request = std::variant<add, watch_total, delegate>;
const service_key<save> store_key{"store"};

struct world {
  enum class saving : std::uint8_t { by_ask, by_blocking_call, by_callback, throws, hangs, slowly };
  saving how{saving::by_ask};
  std::uint32_t coroutines_max{100};
  duration idle_timeout{20s};
  int stored{0};
  int instances{0};
  int instances_max{0};
  int notices{0};
  std::string host;  ///< of the newest instance
};

/// Writes its total only when it is about to stop.
class counter : public actor_of<add, watch_total, delegate, stop_notice> {
 public:
  counter(const std::string& /*key*/, const std::string& node, world* shared) : world_{*shared}, total_{world_.stored} {
    world_.instances_max = std::max(world_.instances_max, ++world_.instances);
    world_.host = node;
  }
  ~counter() override { --world_.instances; }

  int receive(add wanted) {
    EXPECT_FALSE(is_notified_);
    total_ += wanted.amount;
    for (auto& each : std::exchange(polls_, {})) each.set_value(total_);
    return total_;
  }
  awaitable<int> receive(context& self, watch_total wanted) {
    if (wanted.patience > 0s) self.after(wanted.patience, add{});
    auto next = polls_.emplace_back(self).get_awaitable();
    co_await next;
    if (!next) co_return fail(next.error());
    co_return *next;
  }
  void receive(context& self, delegate) {
    const auto wait = [](actor_context<int>& child, int) -> awaitable<void> {
      const promise<void> never{child};
      co_await never.get_awaitable();
    };
    self.spawn<int>("", wait).tell(0);
  }
  awaitable<void> receive(context& self, stop_notice) {
    EXPECT_FALSE(std::exchange(is_notified_, true));
    ++world_.notices;
    co_await self.sleep(world_.how == world::saving::hangs ? duration{24h} : duration{1s});
    if (world_.how == world::saving::slowly) co_await self.sleep(1min);
    if (world_.how == world::saving::throws) throw std::runtime_error{"as requested"};
    if (world_.how == world::saving::by_ask) {
      (void)co_await self.ask(self.service(store_key), save{total_});
    } else if (world_.how == world::saving::by_callback) {
      self.ask(self.service(store_key), save{total_}, 1s, [](const result<void>&) {});
    } else {
      co_await self.run_blocking([](world* shared, int total) { shared->stored = total; }, &world_, total_);
    }
  }

 private:
  world& world_;
  int total_;
  bool is_notified_{false};
  std::list<promise<int>> polls_;
};

enum class placed_as : std::uint8_t { singleton, entity };

/// The node "client" has the store and sends the requests. The counter runs on "a" until that leaves.
class stopping_counter : public ::testing::TestWithParam<placed_as> {
 protected:
  void TearDown() override { EXPECT_EQ(world_.instances_max, 1); }
  void start(const std::vector<std::string>& names, placed_as kind, const testing::simulation_options& settings = {}) {
    const auto program = [this, kind](testing::simulated_node& node) {
      const placement_options options{.idle_timeout = world_.idle_timeout,
                                      .actors = {.coroutines_max = world_.coroutines_max}};
      const service_host host = node;
      const bool is_client = node.name == client_;
      if (is_client) host.offer(store_key, [this](save wanted) { world_.stored = wanted.total; });
      if (kind == placed_as::singleton) {
        const cluster::singleton one{node, service_key<request>{"counter"}, options};
        if (node.name != "client") one.host<counter>(std::string{}, node.name, &world_);
        if (is_client) counter_ = one.ref();
      } else {
        const entities<request> all{node, "counter", options};
        if (node.name != "client") all.host<counter>(node.name, &world_);
        if (is_client) counter_ = all.ref("key");
      }
    };
    nodes_.emplace(names, program, settings);
    nodes_->advance(15s);
    ASSERT_EQ(ask(add{1}), 1);
  }
  template <typename Request>
  [[nodiscard]] int ask(Request wanted, duration timeout = 3s) {
    return nodes_->ask(client_, counter_, wanted, timeout).value_or(-1);
  }
  [[nodiscard]] std::future<result<int>> begin_poll(duration patience = 0s) {
    auto answer = (*nodes_)[client_].system.ask(counter_, watch_total{patience}, 1h);
    nodes_->advance(10ms);
    return answer;
  }
  /// Shuts the counter's node down, and returns its system.
  actor_system& stop_host() {
    actor_system& system = (*nodes_)[world_.host].system;
    system.begin_shutdown();
    return system;
  }
  void await_notice(duration timeout) {
    ASSERT_TRUE(nodes_->run_until([this] { return world_.notices == 1; }, timeout));
  }

  world world_;
  std::string client_{"client"};
  std::optional<testing::simulated_cluster> nodes_;
  actor_ref<request> counter_;
};

using a_placed_actor = stopping_counter;
INSTANTIATE_TEST_SUITE_P(kinds, a_placed_actor, ::testing::Values(placed_as::singleton, placed_as::entity));

TEST_P(a_placed_actor, finishes_its_writes_before_its_successor_starts_and_loses_no_message_meanwhile) {
  for (const auto how : {world::saving::by_ask, world::saving::by_callback, world::saving::by_blocking_call}) {
    nodes_.reset();
    world_ = {.how = how, .host = ""};
    start({"a", "b", "client"}, GetParam());
    const std::string first_host = world_.host;
    stop_host();
    for (int round = 0; round < 200; ++round) {
      counter_.tell(add{1});
      nodes_->advance(10ms);
    }
    EXPECT_EQ(ask(add{}), 201);
    EXPECT_EQ(world_.notices, 1);
    EXPECT_EQ(world_.instances_max, 1);
    EXPECT_NE(world_.host, first_host);
  }
}

TEST_P(a_placed_actor, finishes_its_writes_when_the_only_node_shuts_down) {
  client_ = "a";
  start({"a"}, GetParam());
  const actor_system& system = stop_host();
  EXPECT_TRUE(nodes_->run_until([&] { return system.has_stopped(); }, 2s));
  EXPECT_EQ(world_.stored, 1);
}

TEST_P(a_placed_actor, finishes_its_writes_when_the_last_host_shuts_down_during_a_long_poll) {
  start({"a", "client"}, GetParam());
  (void)begin_poll();
  const actor_system& system = stop_host();
  EXPECT_TRUE(nodes_->run_until([&] { return system.has_stopped(); }, 8s));
  EXPECT_EQ(world_.stored, 1);
}

TEST_P(a_placed_actor, does_not_let_the_shutdown_report_success_if_its_notice_fails_or_hangs) {
  for (const auto how : {world::saving::by_ask, world::saving::throws, world::saving::hangs}) {
    nodes_.reset();
    world_ = {.how = how, .host = ""};
    start({"a", "b", "client"}, GetParam());
    auto& kernel = *stop_host().kernel();
    ASSERT_TRUE(kernel.shutdown());
    EXPECT_EQ(kernel.check_nothing_dropped().has_value(), how == world::saving::by_ask) << static_cast<int>(how);
  }
}

TEST_P(a_placed_actor, moves_after_the_handover_timeout_if_its_notice_hangs) {
  world_.how = world::saving::hangs;
  start({"a", "b", "client"}, GetParam());
  stop_host();
  await_notice(1s);
  EXPECT_EQ(ask(add{2}, 6s), 2);
}

TEST_P(a_placed_actor, gets_the_message_that_ends_its_long_poll_during_a_handoff) {
  start({"a", "b", "client"}, GetParam());
  auto poll = begin_poll();
  const std::string first_host = world_.host;
  stop_host();
  nodes_->advance(100ms);
  counter_.tell(add{2});
  EXPECT_EQ(nodes_->wait_for(std::move(poll), 1s), 3);
  nodes_->advance(100ms);
  EXPECT_EQ(ask(add{}), 3);
  EXPECT_NE(world_.host, first_host);
}

TEST_P(a_placed_actor, gets_the_timer_that_ends_its_long_poll_during_a_handoff) {
  start({"a", "b", "client"}, GetParam());
  auto poll = begin_poll(/*patience=*/300ms);
  stop_host();
  EXPECT_EQ(nodes_->wait_for(std::move(poll), 1s), 1);
}

TEST_P(a_placed_actor, moves_with_its_state_and_keeps_answering_although_a_long_poll_is_always_open) {
  start({"a", "b", "client"}, GetParam());
  const std::string first_host = world_.host;
  (void)begin_poll();
  const actor_system& system = stop_host();
  for (int round = 0; round < 8; ++round) {
    nodes_->advance(900ms);
    auto answer = (*nodes_)[client_].system.ask(counter_, add{1}, 2500ms);
    (void)begin_poll();
    EXPECT_EQ(nodes_->wait_for(std::move(answer)), round + 2);
  }
  EXPECT_NE(world_.host, first_host);
  EXPECT_TRUE(system.has_stopped());
}

TEST_P(a_placed_actor, gets_its_notice_in_a_handoff_although_its_long_poll_never_ends) {
  start({"a", "b", "client"}, GetParam());
  auto poll = begin_poll();
  stop_host();
  await_notice(4900ms);
  EXPECT_EQ(ask(add{}, 1500ms), 1);
  EXPECT_EQ(nodes_->wait_for(std::move(poll), 1s).error().code, errc::unavailable);
}

TEST_P(a_placed_actor, does_not_let_the_shutdown_report_success_if_its_lease_ends_before_its_notice) {
  start({"a", "b", "c", "client"}, GetParam());
  nodes_->partition({world_.host});
  nodes_->advance(3s);
  auto& kernel = *stop_host().kernel();
  ASSERT_TRUE(kernel.shutdown());
  ASSERT_EQ(world_.notices, 0);
  EXPECT_FALSE(kernel.check_nothing_dropped());
}

TEST_P(a_placed_actor, gets_no_notice_when_it_is_fenced) {
  testing::simulation_options settings;
  settings.nodes.membership.keep_majority = true;
  start({"a", "b", "client"}, GetParam(), settings);
  nodes_->partition({world_.host});
  EXPECT_TRUE(nodes_->run_until([this] { return world_.instances == 0; }, 15s));
  EXPECT_EQ(world_.stored, 0);
}

class an_idle_entity : public stopping_counter {
 protected:
  an_idle_entity() { start({"a", "client"}, placed_as::entity); }
};

TEST_F(an_idle_entity, finishes_its_writes_before_a_new_instance_gets_the_messages_that_came_meanwhile) {
  await_notice(30s);
  counter_.tell(add{2});
  EXPECT_EQ(ask(add{4}), 7);
  nodes_->advance(30s);
  EXPECT_EQ(world_.stored, 7);
  EXPECT_EQ(world_.instances, 0);
}

TEST_F(an_idle_entity, loses_no_message_if_its_notice_fails) {
  world_.how = world::saving::throws;
  await_notice(30s);
  EXPECT_EQ(ask(add{2}), 2);
}

TEST_F(an_idle_entity, stops_after_the_handover_timeout_if_its_notice_hangs) {
  world_.how = world::saving::hangs;
  await_notice(30s);
  EXPECT_EQ(ask(add{2}, 6s), 2);
  world_.how = world::saving::by_ask;
  nodes_->advance(30s);  // the count is logged when the entity has ended
  EXPECT_THAT((*nodes_)["a"].log.values("coroutines_destroyed", "count"), ::testing::ElementsAre("1"));
}

TEST_F(an_idle_entity, does_not_lose_a_slow_write_while_no_message_waits) {
  world_.how = world::saving::slowly;
  await_notice(30s);
  nodes_->advance(2min);
  EXPECT_EQ(world_.stored, 1);
  EXPECT_EQ(world_.instances, 0);
}

TEST_F(an_idle_entity, that_handles_one_message_at_a_time_also_stops_if_its_notice_hangs) {
  nodes_.reset();
  world_ = {.how = world::saving::hangs, .coroutines_max = 1, .host = ""};
  start({"a", "client"}, placed_as::entity);
  await_notice(30s);
  nodes_->advance(1min);
  counter_.tell(add{2});
  nodes_->advance(6s);
  EXPECT_EQ(ask(add{}), 2);
}

TEST_F(an_idle_entity, does_not_stay_for_ever_after_a_notice_that_outlasts_its_idle_timeout) {
  nodes_.reset();
  world_ = {.idle_timeout = 200ms, .host = ""};
  start({"a", "client"}, placed_as::entity);
  await_notice(1s);
  EXPECT_EQ(ask(add{2}), 3);
  nodes_->advance(5s);
  EXPECT_EQ(world_.stored, 3);
  EXPECT_EQ(world_.instances, 0);
}

TEST_F(an_idle_entity, with_a_short_idle_timeout_does_not_keep_a_message_waiting_for_ever_if_its_notice_hangs) {
  nodes_.reset();
  world_ = {.how = world::saving::hangs, .idle_timeout = 200ms, .host = ""};
  start({"a", "client"}, placed_as::entity);
  await_notice(1s);
  EXPECT_EQ(ask(add{2}, 6s), 2);
}

TEST_F(an_idle_entity, is_not_dead_for_good_if_it_waits_past_its_idle_timeout) {
  auto poll = begin_poll();
  nodes_->advance(1min);
  EXPECT_EQ(ask(add{2}), 3);
  EXPECT_EQ(nodes_->wait_for(std::move(poll)), 3);
  nodes_->advance(15s);
  EXPECT_EQ(world_.notices, 0);
  await_notice(15s);
}

TEST_F(an_idle_entity, stops_once_a_timer_has_ended_its_wait) {
  EXPECT_EQ(nodes_->wait_for(begin_poll(/*patience=*/40s), 1min), 1);
  await_notice(100ms);
}

TEST_F(an_idle_entity, is_not_dead_for_good_if_its_child_waits_for_ever) {
  counter_.tell(delegate{});
  await_notice(30s);
  nodes_->advance(2s);
  EXPECT_EQ(ask(add{2}, 10s), 3);
}

TEST(a_topic, is_made_from_a_node_alone) {
  std::vector<int> received;
  testing::simulated_cluster nodes{{"a"}, [](testing::simulated_node&) {}};
  const topic<save> totals{nodes["a"], "totals"};
  ASSERT_TRUE(totals.subscribe(nodes["a"].system.spawn<save>("", [&](save news) { received.push_back(news.total); })));
  totals.publish({7});
  nodes.advance(1s);
  EXPECT_EQ(received, std::vector{7});
}

}  // namespace
}  // namespace muster::stop_notice_tests
