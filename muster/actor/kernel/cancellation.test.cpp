#include <gtest/gtest.h>

#include <stdexcept>
#include <stop_token>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"

namespace muster::cancellation_tests {
namespace {

using namespace std::chrono_literals;

struct search {
  using reply = void;
  duration length{1h};
  bool throws{false};
};

class a_stop_token : public ::testing::Test {
 protected:
  void ask(search request, duration timeout) {
    (void)env_.system.ask(searcher_, request, timeout);
    env_.run();
  }
  void tell(search request) {
    searcher_.tell(request);
    env_.run();
  }
  [[nodiscard]] std::vector<bool> stopped() const {
    std::vector<bool> out;
    out.reserve(tokens_.size());
    for (const auto& token : tokens_) out.push_back(token.stop_requested());
    return out;
  }

  std::vector<std::stop_token> tokens_;
  testing::test_system env_;
  const actor_ref<search> searcher_{
      env_.system.spawn<search>({.on_failure = {supervision::action::restart}, .coroutines_max = 10},
                                [this](auto& self, search request) -> awaitable<void> {
                                  tokens_.push_back(self.get_stop_token());
                                  if (request.throws) throw std::runtime_error{"no index"};
                                  auto work = self.sleep(request.length);
                                  co_await work;
                                })};
};

TEST_F(a_stop_token, is_stopped_when_its_own_request_expires) {
  ask({}, 1s);
  ask({}, 2s);
  ask({.length = 10ms}, 1s);
  env_.advance(999ms);
  EXPECT_EQ(stopped(), (std::vector{false, false, false}));
  env_.advance(1ms);
  EXPECT_EQ(stopped(), (std::vector{true, false, false}));
}

TEST_F(a_stop_token, is_stopped_by_an_immediate_stop_before_the_actor_runs_again) {
  ask({}, 1min);
  tell({});
  env_.system.stop(searcher_, stop_when::now);
  EXPECT_EQ(stopped(), (std::vector{true, true}));
}

TEST_F(a_stop_token, is_stopped_by_a_graceful_stop_only_if_its_work_has_no_deadline) {
  ask({}, 1min);
  tell({});
  searcher_.tell({});
  env_.system.stop(searcher_);
  env_.run();
  EXPECT_EQ(stopped(), (std::vector{false, true, true}));
}

TEST_F(a_stop_token, of_the_old_instance_is_stopped_by_a_restart) {
  ask({}, 1min);
  tell({.throws = true});
  tell({});
  EXPECT_EQ(stopped(), (std::vector{true, true, false}));
}

TEST_F(a_stop_token, is_stopped_only_when_the_shutdown_runs_out_of_time) {
  ask({}, 1min);
  env_.system.begin_shutdown();
  env_.advance(4s);
  EXPECT_EQ(stopped(), std::vector{false});
  env_.advance(5s);
  EXPECT_EQ(stopped(), std::vector{true});
}

}  // namespace
}  // namespace muster::cancellation_tests
