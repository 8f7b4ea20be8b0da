// Tests that routers pass over an actor that waits for its restart, whether the caller is its node, a member or a
// guest.

#include <gtest/gtest.h>

#include <map>
#include <stdexcept>

#include "muster/receptionist/service_host.hpp"
#include "muster/routing/path_router.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::testing::backoff_tests {

struct errand {
  static constexpr std::string_view message_name = "test.backoffs.errand";
  using reply = void;
  int number{0};
};

namespace {

using namespace std::chrono_literals;
using counts = std::map<std::string, int>;

constexpr int fails = -1;
const service_key<errand> runner_key{"runners"};

struct site {
  counts handled;
  bool is_database_down{false};
};

struct runner : actor_of<errand> {
  runner(std::string node_name, site* common) : node{std::move(node_name)}, shared{*common} {}
  void on_start(context& /*self*/) override {
    if (shared.is_database_down) throw std::runtime_error{"no database"};
  }
  void receive(errand next) {
    if (next.number == fails) throw std::runtime_error{"as requested"};
    ++shared.handled[node];
  }
  std::string node;
  site& shared;
};

/// The nodes a, b and c have a runner each. The parameter names the calling node.
class a_router : public ::testing::TestWithParam<const char*> {
 protected:
  using choice = group_router<errand>::choice;

  a_router() {
    nodes_.add_guest("guest");
    (void)caller().receptionist().lookup(runner_key);
    nodes_.advance(3s);
  }
  service_host caller() { return nodes_[GetParam()]; }
  path_router<errand> by_path(choice strategy) {
    return {caller().system(), caller().cluster(), well_known_path<errand>{"/user/runner"}, {}, std::move(strategy)};
  }
  void fail(const std::string& node) {
    runners_.at(node).tell({fails});
    nodes_.advance(1s);
  }
  /// Sends 30 tells and 30 asks, and returns how many each node has handled a moment later.
  counts send(const auto& router) {
    for (int i = 0; i < 30; ++i) router.tell({i});
    for (int i = 0; i < 30; ++i) (void)router.ask(errand{i}, 1min);
    return take_handled(200ms);
  }
  counts take_handled(duration after) {
    nodes_.advance(after);
    return std::exchange(site_.handled, {});
  }

  site site_;
  std::map<std::string, actor_ref<errand>> runners_;
  simulated_cluster nodes_{{"a", "b", "c"}, [this](simulated_node& node) {
                             if (node.name == "guest") return;
                             const service_host host = node;
                             const supervision rules{.on_failure = supervision::action::restart, .backoff = 30s};
                             const spawn_options options{.name = "runner", .on_failure = rules};
                             runners_[node.name] =
                                 host.offer(runner_key, host.spawn<runner>(options, node.name, &site_));
                           }};
};

INSTANTIATE_TEST_SUITE_P(on, a_router, ::testing::Values("a", "b", "guest"));

TEST_P(a_router, gives_no_share_to_an_actor_in_its_backoff_with_any_strategy) {
  using router = group_router<errand>;
  const choice by_number = router::by_hash([](const errand& next) { return std::to_string(next.number); });
  const choice first = [](auto /*refs*/, const errand&) { return std::size_t{0}; };
  fail("a");
  for (const choice& strategy : {router::round_robin(), router::random(1), by_number, first, router::prefer_local(),
                                 router::prefer_local(by_number), router::prefer_local(first)}) {
    for (counts handled : {send(router{caller().receptionist(), runner_key, strategy}), send(by_path(strategy))}) {
      EXPECT_EQ(handled["b"] + handled["c"], 60);
    }
  }
  std::vector<in_flight> tokens;
  for (int i = 0; i < 6; ++i) {
    auto [chosen, token] = caller().service(runner_key).pick_least_in_flight();
    EXPECT_NE(chosen.address().node.name, "a");
    tokens.push_back(std::move(token));
  }
}

TEST_P(a_router, shares_equally_among_the_others_until_an_instance_has_started) {
  const bool prefers_local = GetParam() != std::string_view{"b"};
  const auto runners = caller().service(runner_key, {.prefers_local = prefers_local});
  site_.is_database_down = true;
  fail("a");
  EXPECT_EQ(send(runners), (counts{{"b", 30}, {"c", 30}}));
  EXPECT_EQ(runners.routees().size(), 3U) << "the actor stays listed";
  nodes_.advance(40s);
  site_.is_database_down = false;
  EXPECT_EQ(send(runners), (counts{{"b", 30}, {"c", 30}}));
  nodes_.advance(30s);
  EXPECT_EQ(send(caller().service(runner_key)), (counts{{"a", 20}, {"b", 20}, {"c", 20}}));
}

TEST_P(a_router, loses_nothing_while_all_actors_wait) {
  for (const char* node : {"a", "b", "c"}) fail(node);
  EXPECT_EQ(send(caller().service(runner_key)), counts{});
  EXPECT_EQ(caller().service(runner_key).broadcast({}), 3U);
  EXPECT_EQ(take_handled(30s), (counts{{"a", 21}, {"b", 21}, {"c", 21}}));
}

TEST_P(a_router, forgets_a_waiting_actor_that_stops_or_whose_node_is_gone) {
  const auto& backoffs = caller().system().kernel()->backoffs;
  fail("a");
  fail("c");
  EXPECT_NE(backoffs.size(), 0U);
  nodes_["a"].system.stop(runners_.at("a"), stop_when::now);
  nodes_.restart("c");
  EXPECT_TRUE(nodes_.run_until([&] { return backoffs.size() == 0; }, 20s));
}

}  // namespace
}  // namespace muster::testing::backoff_tests
