#include "muster/actor/kernel/handler_history.hpp"

#include <gtest/gtest.h>

#include "muster/actor/test_system.hpp"

namespace muster::actor_kernel {
namespace {

using namespace std::chrono_literals;

/// Its handlers ask another actor, which takes 20 ms for each call. All timeouts are 1 s.
class an_overloaded_front_service : public ::testing::Test {
 protected:
  an_overloaded_front_service() {
    for (int i = 0; i < 3; ++i) answer_behind_calls(16);
    history_.handle_call_refused(request_record{0, {now_, now_ + 1s}, 0});
  }

  void answer_behind_calls(std::uint32_t count) {
    const duration waited = count * 20ms;
    request_record request{0, {now_ - waited, now_ - waited + 1s}, 0};
    request.handled_type = &type_of<int>;
    request.begun_at = request.time.start;
    request.nested_wait = waited.count();
    request.open_calls_max = count;
    history_.handle_answered(request, now_);
  }
  bool refuses_behind_calls(std::uint32_t count) {
    history_.open_calls = count;
    return history_.refuses(request_record{0, {now_, now_ + 1s}, 0}, &type_of<int>, testing::manual_executor{}, now_);
  }

  const instant now_{1h};
  handler_history history_;
};

TEST_F(an_overloaded_front_service, does_not_admit_a_wave_after_one_call_has_waited_a_little_less) {
  answer_behind_calls(12);
  EXPECT_FALSE(refuses_behind_calls(16));
  EXPECT_TRUE(refuses_behind_calls(17));
}

TEST_F(an_overloaded_front_service, admits_a_burst_again_once_a_call_has_hardly_waited) {
  EXPECT_TRUE(refuses_behind_calls(40));
  answer_behind_calls(2);
  EXPECT_FALSE(refuses_behind_calls(40));
}

}  // namespace
}  // namespace muster::actor_kernel
