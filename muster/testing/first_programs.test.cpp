#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <any>
#include <sstream>

#include "muster/actor/coroutine.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/testing/simulated_cluster.hpp"

namespace muster::testing::first_program_tests {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

class a_first_program : public ::testing::Test {
 protected:
  /// Runs the handler once, and returns how many actors have failed.
  template <typename Handler>
  std::size_t failures_after(Handler handler) {
    host_.spawn<int>("", std::move(handler)).tell(0);
    env_.advance(1s);
    return static_cast<std::size_t>(std::ranges::count(env_.log.events, "actor_failed", &event::name));
  }

  service_key<int> numbers_{"numbers"};
  test_system env_;
  service_host host_{env_.system, nullptr};
};

void read_error_of_success(actor_context<int>& self, int /*message*/) {
  auto pause = self.sleep(0.5s);
  co_await pause;
  (void)pause.error();
}

TEST_F(a_first_program, is_not_aborted_by_an_actor_that_makes_a_wrong_call) {
  EXPECT_EQ(failures_after([](auto& self, int) { self.every(0s, 1); }), 1U);
  EXPECT_EQ(failures_after([this](auto& self, int) { self.receptionist().lookup(numbers_).refs[0].tell(1); }), 2U);
  EXPECT_EQ(failures_after(&read_error_of_success), 3U);
}

TEST_F(a_first_program, gets_an_exception_for_an_index_outside_a_listing) {
  EXPECT_THROW((void)host_.receptionist().lookup(numbers_).refs.front(), refused);
  EXPECT_THROW((void)host_.receptionist().lookup(numbers_).refs.back(), refused);
  const auto worker = host_.offer(numbers_, [](int) {});
  env_.run();
  EXPECT_EQ(host_.receptionist().lookup(numbers_).refs.front(), worker);
  EXPECT_EQ(host_.receptionist().lookup(numbers_).refs.back(), worker);
  const group_router<int> router{host_.receptionist(), numbers_, [](auto refs, int) { return refs.size(); }};
  EXPECT_THROW(router.tell(1), refused);
}

TEST_F(a_first_program, is_not_killed_by_a_strategy_that_has_no_actor_to_choose_from) {
  using router = group_router<int>;
  for (const auto& strategy : {router::round_robin(), router::random(1), router::by_hash([](int) { return "key"; })}) {
    EXPECT_THROW((void)strategy({}, 0), refused);
  }
}

TEST_F(a_first_program, reaches_its_system_and_its_receptionist_through_the_context) {
  bool are_its_own = false;
  (void)failures_after([&](auto& self, int) {
    are_its_own = &self.system() == &env_.system && self.receptionist() == host_.receptionist();
  });
  EXPECT_TRUE(are_its_own);
  const test_system without_receptionist;
  EXPECT_THROW((void)receptionist::running_in(without_receptionist.system), refused);
}

TEST_F(a_first_program, has_periodic_timers_beside_a_move_only_message) {
  using job = std::variant<int, std::unique_ptr<int>>;
  std::vector<int> ticks;
  const auto worker = host_.spawn<job>({.name = "worker"}, [&](auto& self, const job& next) {
    if (next.index() == 0) return ticks.push_back(std::get<int>(next));
    self.every(0.4s, 1);
    self.every(std::chrono::hours::max(), 2);
    self.after(std::chrono::seconds::max(), 3);
  });
  worker.tell(std::make_unique<int>());
  env_.advance(1s);
  EXPECT_THAT(ticks, ElementsAre(1, 1));
  EXPECT_EQ(worker.path(), "/user/worker");
}

TEST_F(a_first_program, does_not_get_a_local_message_wrapped_in_a_list) {
  const std::vector<std::any> sent{1, 2};
  std::size_t size = 0;
  host_.spawn<std::vector<std::any>>({}, [&](const std::vector<std::any>& items) { size = items.size(); }).tell(sent);
  env_.run();
  EXPECT_EQ(size, 2U);
}

TEST_F(a_first_program, prints_errors_refs_keys_and_reasons) {
  std::ostringstream out;
  out << error{errc::conflict, "no"} << ' ' << errc::conflict << ' ' << host_.spawn<int>("a", [](int) {}) << ' '
      << numbers_ << ' ' << receptionist::rejection::max_subscribers_total << ' ' << receptionist::refusal::closed
      << ' ' << dead_letter_reason::stopped;
  EXPECT_EQ(out.str(), "no conflict /user/a numbers max_subscribers_total closed stopped");
  EXPECT_EQ(fmt::format("{} {:>7} {}", receptionist::rejection::max_subscribers_total, receptionist::refusal::closed,
                        dead_letter_reason::stopped),
            "max_subscribers_total  closed stopped");
}

struct report {
  static constexpr std::string_view message_name = "test.first_programs.report";
  actor_ref<int> confirm_to;
};

/// A timer on the node "sender" keeps sending reports, and the node "collector" confirms each with a message.
class a_node_whose_timer_keeps_sending : public ::testing::Test {
 protected:
  a_node_whose_timer_keeps_sending() {
    host_of("collector").offer(reports_, [this](const report& next) {
      sender_ = next.confirm_to;
      sender_.tell(0);
    });
    nodes_.advance(5s);
    const service_host host = host_of("sender");
    const auto confirmations = host.spawn<int>("", [](int) {});
    host.spawn<int>("",
                    [confirmations, collector = host.service(reports_)](auto& self, int) {
                      collector.tell(report{confirmations});
                      self.after(170ms, 0);
                    })
        .tell(0);
    nodes_.advance(1s);
    nodes_["sender"].system.begin_shutdown();
  }
  service_host host_of(std::string_view name) { return {nodes_[name].system, nodes_[name].cluster}; }
  std::size_t warnings() { return nodes_["sender"].log.values("drain_timed_out", "node").size(); }

  service_key<report> reports_{"reports"};
  actor_ref<int> sender_;
  simulated_cluster nodes_{{"collector", "sender"}, [](simulated_node&) {}};
};

TEST_F(a_node_whose_timer_keeps_sending, does_not_warn_after_a_shutdown_that_has_lost_nothing) {
  nodes_.advance(1.9s);
  EXPECT_FALSE(nodes_["sender"].system.has_stopped()) << "the confirmations keep the drain going";
  nodes_.advance(2s);
  EXPECT_TRUE(nodes_["sender"].system.has_stopped());
  EXPECT_EQ(nodes_["collector"].system.dead_letters().count(), 0U);
  EXPECT_EQ(warnings(), 0U);
}

TEST_F(a_node_whose_timer_keeps_sending, still_warns_of_a_peer_that_sends_on_its_own) {
  for (int i = 0; i < 30; ++i, nodes_.advance(100ms)) sender_.tell(0);
  EXPECT_EQ(warnings(), 1U);
}

}  // namespace
}  // namespace muster::testing::first_program_tests
