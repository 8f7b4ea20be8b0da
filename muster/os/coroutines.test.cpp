#include <gtest/gtest.h>

#include <future>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/coroutine.hpp"
#include "muster/os/actor_pool.hpp"

namespace muster::os::coroutine_tests {
namespace {

using namespace std::chrono_literals;

struct count_request {
  actor_ref<int> reply_to{};
};
using context = actor_context<count_request>;

TEST(coroutines_on_threads, no_update_is_lost_across_a_wait) {
  actor_system system{"test", {.runs_on = *actor_pool::make({.threads = 3})}};
  const auto ones = system.spawn<count_request>("", [](const count_request& request) { request.reply_to.tell(1); });
  const auto counter = system.spawn<count_request>("", [ones, count = 0](context& self, auto request) mutable -> void {
    auto step = self.ask(ones, count_request{}, 1min);
    auto before = self.run_blocking([](int value) { return value; }, count);
    co_await step;
    co_await before;
    count = *before + *step;
    request.reply_to.tell(count);
  });
  std::vector<std::future<result<int>>> answers(1000);
  for (auto& answer : answers) answer = system.ask(counter, count_request{}, 1min);
  for (int expected = 0; auto& answer : answers) ASSERT_EQ(answer.get().value(), ++expected);
}

TEST(coroutines_on_threads, a_stop_destroys_the_coroutine_at_once_and_then_waits_for_its_blocking_call) {
  std::promise<void> entered;
  std::promise<void> released;
  actor_system system{"test", {.runs_on = *actor_pool::make({.threads = 1})}};
  std::promise<void> in_frame;
  const auto frame_ended = in_frame.get_future();
  const auto has_entered = entered.get_future();
  const auto caller = system.spawn<count_request>("", [&](context& self, auto) -> void {
    const auto breaks_at_the_end = std::move(in_frame);
    const auto block = [](std::promise<void> begin, const std::future<void>& end) {
      begin.set_value();
      end.wait();
    };
    auto call = self.run_blocking(block, std::move(entered), released.get_future());
    co_await call;
    ADD_FAILURE() << "resumed after the stop";
  });
  caller.tell({});
  EXPECT_EQ(has_entered.wait_for(1min), std::future_status::ready);
  system.stop(caller, stop_when::now);
  EXPECT_EQ(frame_ended.wait_for(1min), std::future_status::ready);
  EXPECT_FALSE(caller.is_stopped());
  released.set_value();
  EXPECT_TRUE(system.shutdown(1min));
}

}  // namespace
}  // namespace muster::os::coroutine_tests
