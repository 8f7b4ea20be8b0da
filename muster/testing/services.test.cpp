// Keys, routers, singletons and entities that are asked across nodes.

#include <gtest/gtest.h>

#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"
#include "muster/placement/entities.hpp"
#include "muster/placement/singleton.hpp"
#include "muster/receptionist/cluster_key.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/routing/path_router.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::service_tests {
namespace {

using namespace std::chrono_literals;
using texts = std::vector<std::string>;

struct sell {
  static constexpr std::string_view message_name = "test.services.sell";
  using reply = texts;  // a type without a name of its own
  std::string article{};
};
struct sweep {
  static constexpr std::string_view message_name = "test.services.sweep";
  using reply = void;
};
const cluster_key<sell> till_key{"till"};
const cluster_key<sell> shop_key{"shop"};
const cluster_key<sweep> broom_key{"broom"};

struct shop : actor_of<sell, sweep> {
  explicit shop(std::string shop_name) : name{std::move(shop_name)} {}
  [[nodiscard]] result<texts> receive(const sell& request) const {
    if (request.article.empty()) return fail(errc::not_found, "no such article");
    return texts{name, request.article};
  }
  static void receive(sweep) {}
  std::string name;
};

class a_service : public ::testing::TestWithParam<std::uint64_t> {
 protected:
  a_service() { nodes_.advance(5s); }

  /// The till notes each request, and answers with its node's name.
  actor_ref<sell> offer(const std::string& name, const spawn_options& options = {}) {
    return hosts_.at(name).offer(till_key, options, [this, name](auto& self, sell request) -> awaitable<texts> {
      sales_.push_back(name);
      auto pause = self.sleep(request.article == "slow" ? 3s : 0s);
      co_await pause;
      if (request.article == "nothing") co_return fail(errc::unavailable, "sold out");
      co_return texts(1, name);
    });
  }
  auto begin_ask(std::string article = "tea", duration timeout = default_ask_timeout) {
    return hosts_.at("c").service(till_key).ask(sell{std::move(article)}, timeout);
  }
  result<texts> ask(std::string article = "tea") { return nodes_.wait_for(begin_ask(std::move(article))); }

  texts sales_;
  std::map<std::string, service_host> hosts_;
  testing::simulated_cluster nodes_{{"a", "b", "c"},
                                    [this](testing::simulated_node& node) {
                                      hosts_.insert_or_assign(node.name, service_host{node.system, node.cluster});
                                    },
                                    {.seed = GetParam()}};
};
INSTANTIATE_TEST_SUITE_P(seeds, a_service, ::testing::Range<std::uint64_t>(1, 4));

TEST_P(a_service, is_asked_at_its_instances_in_turn) {
  offer("a");
  offer("b");
  nodes_.advance(1s);
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(ask());
  EXPECT_TRUE(sales_ == (texts{"a", "b", "a", "b"}) || sales_ == (texts{"b", "a", "b", "a"}));
}

TEST_P(a_service, is_awaited_within_the_timeout) {
  auto early = begin_ask("tea", 1s);
  auto patient = begin_ask("tea", 10s);
  nodes_.advance(3s);
  offer("a");
  EXPECT_EQ(nodes_.wait_for(std::move(early)).error().message, "no reachable actor is registered under 'till'");
  EXPECT_EQ(nodes_.wait_for(std::move(patient), 1s), texts{"a"});
  EXPECT_EQ(sales_, texts{"a"});
}

TEST_P(a_service, passes_over_an_instance_that_has_stopped_but_is_still_listed) {
  for (const char* name : {"a", "c"}) {
    const auto stopped = hosts_.at(name).spawn<shop>("", name);
    hosts_.at(name).receptionist().tell(receptionist::register_{till_key, stopped});
    nodes_.advance(1s);
    nodes_[name].system.stop(stopped);
  }
  offer("b");
  nodes_.advance(1s);
  for (int i = 0; i < 6; ++i) EXPECT_EQ(ask(), texts{"b"});
}

TEST_P(a_service, passes_over_a_full_mailbox_and_tells_when_all_are_full) {
  offer("a", {.mailbox = {.capacity = 1}});
  offer("b", {.mailbox = {.capacity = 2}});
  nodes_.advance(1s);
  std::vector<std::future<result<texts>>> answers;
  for (int i = 0; i < 5; ++i) {
    answers.push_back(begin_ask("slow", 1min));
    nodes_.advance(400ms);
  }
  EXPECT_EQ(ask().error().code, errc::limit_exceeded);
  for (auto& answer : answers) EXPECT_TRUE(nodes_.wait_for(std::move(answer), 1min));
  EXPECT_EQ(std::ranges::count(sales_, "b"), 3);
}

TEST_P(a_service, does_not_repeat_a_request_whose_node_was_killed) {
  offer("a");
  offer("b");
  nodes_.advance(1s);
  auto answer = begin_ask("slow", 1min);
  nodes_.advance(1s);
  nodes_.kill(sales_.at(0));
  EXPECT_EQ(nodes_.wait_for(std::move(answer), 1min).error().code, errc::unavailable);
  EXPECT_EQ(sales_.size(), 1U);
}

TEST_P(a_service, does_not_repeat_a_request_that_may_have_arrived) {
  offer("a");
  offer("b");
  nodes_.advance(1s);
  nodes_.partition({hosts_.at("c").service(till_key).pick({}).address().node.name == "a" ? "b" : "a"});  // is next
  EXPECT_FALSE(nodes_.wait_for(begin_ask("tea", 1min), 2min));
  EXPECT_EQ(sales_, texts{});
}

TEST_P(a_service, does_not_repeat_a_request_that_its_handler_has_refused) {
  offer("a");
  offer("b");
  EXPECT_EQ(ask("nothing").error(), (error{errc::unavailable, "sold out"}));
  EXPECT_EQ(sales_.size(), 1U);
}

TEST_P(a_service, is_not_asked_any_more_for_an_actor_that_has_stopped) {
  const auto asker = hosts_.at("c").spawn<int>("", [tills = hosts_.at("c").service(till_key)](auto& self, int) {
    (void)self.ask(tills, sell{"tea"}, 1min);
    self.stop();
  });
  asker.tell(1);
  nodes_.advance(1s);
  offer("a");
  nodes_.advance(5s);
  EXPECT_EQ(sales_, texts{});
}

TEST(a_router, that_outlives_its_system_fails_an_ask) {
  const auto tills = [] {
    testing::test_system env;
    return service_host{env.system, nullptr}.service(till_key);
  }();
  EXPECT_EQ(tills.ask(sell{"tea"}).get().error().message, "the actor system 'test' has stopped");
}

TEST_P(a_service, that_cannot_be_offered_is_logged) {
  hosts_.at("a").offer(service_key<sweep>{""}, [](sweep) {});
  nodes_.advance(1s);
  EXPECT_EQ(nodes_["a"].log.values("registration_refused", "reason"), texts{"invalid_key"});
}

TEST_P(a_service, stays_after_any_number_of_exceptions) {
  hosts_.at("a").offer(till_key, [](const sell& request) { return texts{request.article.substr(1)}; });
  for (int i = 0; i < 30; ++i) EXPECT_EQ(ask("").error().code, errc::outcome_unknown);
  EXPECT_EQ(ask("tea"), texts{"ea"});
}

TEST_P(a_service, ends_a_waiting_ask_when_the_system_stops) {
  auto answer = begin_ask("tea", 1h);
  nodes_.advance(1s);
  nodes_["c"].system.begin_shutdown();
  EXPECT_EQ(nodes_.wait_for(std::move(answer)).error().message, "the actor system 'c' has stopped");
}

TEST_P(a_service, of_several_messages_is_told_and_asked_by_an_actor) {
  const auto store = hosts_.at("a").spawn<shop>("", "a");
  hosts_.at("a").offer(shop_key, store);
  hosts_.at("a").offer(broom_key, store);
  hosts_.at("b").offer(till_key, [shops = hosts_.at("b").service(shop_key)](auto& self, sell request) {
    shops.tell(request);
    return self.ask(shops, std::move(request));
  });
  EXPECT_TRUE(nodes_.wait_for(hosts_.at("b").service(broom_key).ask(sweep{})));
  EXPECT_EQ(ask(), (texts{"a", "tea"}));
  EXPECT_EQ(ask("").error(), (error{errc::not_found, "no such article"}));
  EXPECT_EQ(nodes_["a"].system.dead_letters().count(), 0U);
}

TEST_P(a_service, that_cannot_answer_says_so_at_once) {
  hosts_.at("a").offer(till_key, hosts_.at("a").spawn<sell>("", [](const sell&) {}));
  EXPECT_EQ(nodes_.wait_for(begin_ask("tea", 1h)).error().code, errc::incompatible);
}

TEST_P(a_service, at_a_path_is_asked_through_its_router) {
  hosts_.at("b").spawn<shop>("shop", "b");
  // A new router assumes that all members have the actor.
  const path_router<sell> shops{nodes_["c"].system, nodes_["c"].cluster, well_known_path<sell>{"/user/shop"}};
  for (int i = 0; i < 3; ++i) EXPECT_EQ(nodes_.wait_for(shops.ask(sell{"tea"})), (texts{"b", "tea"}));
}

TEST_P(a_service, may_be_a_singleton_or_an_entity) {
  std::vector<actor_ref<sell>> refs;
  for (const auto& [name, host] : hosts_) {
    const cluster::singleton main_shop{host.system(), host.cluster(), host.receptionist(), till_key};
    const entities<sell> branches{host.system(), host.cluster(), "branch"};
    if (name == "a") {
      main_shop.host<shop>(std::string{"main"});
      branches.host<shop>();
    }
    refs = {main_shop.ref(), branches.ref("north")};
  }
  nodes_.advance(5s);
  EXPECT_EQ(nodes_.ask("c", refs[0], sell{"tea"}), (texts{"main", "tea"}));
  EXPECT_EQ(nodes_.ask("c", refs[1], sell{"tea"}), (texts{"north", "tea"}));
  EXPECT_EQ(nodes_.ask("c", refs[1], sell{}).error(), (error{errc::not_found, "no such article"}));
  EXPECT_EQ(ask(), (texts{"main", "tea"}));
}

}  // namespace
}  // namespace muster::service_tests
