// `is_safe_to_repeat`, for each kind of target and of request.

#include <gtest/gtest.h>

#include <map>
#include <stdexcept>
#include <string>
#include <variant>

#include "muster/actor/coroutine.hpp"
#include "muster/placement/entities.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::repeat_tests {
namespace {

using namespace std::chrono_literals;

struct named {
  static constexpr std::string_view message_name = "test.repeat.named";
  using reply = int;
  duration length{0};
  bool throws{false};
};
struct addressed {
  static constexpr std::string_view message_name = "test.repeat.addressed";
  actor_ref<int> reply_to{};
};
using request = std::variant<named, addressed>;

struct server : actor_of<request> {
  server(const std::string& key, int* count) : begun{count} {
    if (key == "broken") throw std::runtime_error{"no database"};
  }
  awaitable<int> receive(context& self, named wanted) const {
    ++*begun;
    auto work = self.sleep(wanted.length);
    co_await work;
    if (wanted.throws) throw std::runtime_error{"as requested"};
    co_return 1;
  }
  [[nodiscard]] int receive(const addressed& /*wanted*/) const { return ++*begun; }
  int* begun;
};

/// The node a has the actors. The parameter is the node that asks.
class an_unhandled_request : public ::testing::TestWithParam<std::string> {
 protected:
  using future = std::future<result<int>>;

  an_unhandled_request() { nodes_.add_guest("guest"); }

  void start_entities(const placement_options& options, bool has_host = true) {
    for (const char* name : {"a", "b", "c", "guest"}) {
      entities_.emplace(name, entities<request>{nodes_[name].system, nodes_[name].cluster, "server", options});
    }
    if (has_host) entities_.at("a").host<server>(&begun_);
    nodes_.advance(5s);
  }
  actor_ref<request> entity(const std::string& key = "1") { return entities_.at(GetParam()).ref(key); }
  /// The ref by which the asking node reaches this actor or key.
  actor_ref<request> seen_by_asker(const actor_ref<request>& target) {
    if (target.address().node.name == GetParam()) return target;
    return message::remote_ref_of<request>(nodes_[GetParam()].system.kernel(), target.address());
  }
  template <typename Request>
  future ask(const actor_ref<request>& target, Request wanted, duration timeout = 1min) {
    return nodes_[GetParam()].system.ask(target, std::move(wanted), timeout);
  }
  /// Also false if the ask does not end within two seconds.
  bool is_safe(future answer) {
    const auto outcome = nodes_.wait_for(std::move(answer), 2s);
    return !outcome && is_safe_to_repeat(outcome.error());
  }
  /// The target's handler throws while further requests wait.
  void expect_safe_behind_a_failure(const actor_ref<request>& target) {
    auto failing = ask(target, named{100ms, /*throws=*/true});
    auto first = ask(target, named{});
    auto second = ask(target, addressed{});
    EXPECT_FALSE(is_safe(std::move(failing)));
    EXPECT_TRUE(is_safe(std::move(first)));
    EXPECT_TRUE(is_safe(std::move(second)));
    EXPECT_EQ(begun_, 1);
  }

  int begun_{0};
  std::map<std::string, entities<request>> entities_;
  testing::simulated_cluster nodes_{{"a", "b", "c"}, [](testing::simulated_node&) {}};
};

INSTANTIATE_TEST_SUITE_P(from, an_unhandled_request, ::testing::Values("a", "c", "guest"));

TEST_P(an_unhandled_request, in_the_mailbox_of_an_actor_that_stops_is_safe_to_repeat) {
  start_entities({});
  expect_safe_behind_a_failure(seen_by_asker(nodes_["a"].system.spawn<server>("", std::string{}, &begun_)));
}

TEST_P(an_unhandled_request, in_the_mailbox_of_an_entity_that_stops_is_safe_to_repeat) {
  start_entities({});
  expect_safe_behind_a_failure(entity());
}

TEST_P(an_unhandled_request, that_has_travelled_through_a_third_node_is_safe_to_repeat) {
  start_entities({});
  expect_safe_behind_a_failure(seen_by_asker(entities_.at("b").ref("1")));
}

TEST_P(an_unhandled_request, for_an_entity_that_cannot_start_is_safe_to_repeat) {
  start_entities({.entities_max = 1});
  EXPECT_TRUE(is_safe(ask(entity("broken"), addressed{})));
  nodes_.advance(1s);
  entity().tell(named{});
  nodes_.advance(1s);
  EXPECT_TRUE(is_safe(ask(entity("2"), named{})));
  EXPECT_TRUE(is_safe(ask(seen_by_asker(entities_.at("b").ref("2")), addressed{})));
}

TEST_P(an_unhandled_request, that_has_waited_for_a_host_in_vain_is_safe_to_repeat) {
  start_entities({.waiting_timeout = 1s}, /*has_host=*/false);
  EXPECT_TRUE(is_safe(ask(entity(), named{}, 500ms)));
  EXPECT_TRUE(is_safe(ask(entity(), named{})));
  EXPECT_TRUE(is_safe(ask(entity(), addressed{})));
}

TEST_P(an_unhandled_request, is_safe_to_repeat_after_a_timeout_only_if_it_will_never_be_handled) {
  start_entities({});
  entity().tell(named{1s});
  auto expiring = ask(entity(), named{}, 100ms);
  auto lasting = ask(entity(), addressed{}, 100ms);
  EXPECT_EQ(is_safe(std::move(expiring)), GetParam() == "a") << "another node cannot know it in time";
  EXPECT_FALSE(is_safe(std::move(lasting)));
  nodes_.advance(2s);
  EXPECT_EQ(begun_, 2);
}

}  // namespace
}  // namespace muster::repeat_tests
