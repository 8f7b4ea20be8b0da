#include "muster/grid/node/server/restart_policy.hpp"

#include <chrono>

#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace std::chrono_literals;

/// Delays a restart, and returns whether that delay is `nominal` less a jitter of up to a quarter.
bool delays_by(restart_policy& policy, const context& shared, duration nominal) {
  policy.delay_restart();
  const auto delay = policy.next_deadline() - shared.now;
  return delay <= nominal && delay >= nominal * 3 / 4;
}

TEST(a_restart_policy, doubles_the_delay_up_to_half_a_minute) {
  test_context around;
  restart_policy tested{around.effects, /*is_enabled=*/true};
  for (const int nominal_ms : {500, 1000, 2000, 4000, 8000, 16000, 30000, 30000}) {
    EXPECT_TRUE(delays_by(tested, around.shared, nominal_ms * 1ms)) << nominal_ms;
  }
}

TEST(a_restart_policy, resets_the_backoff_after_ten_seconds_of_uptime_or_one_second_and_a_clean_exit) {
  test_context around;
  restart_policy tested{around.effects, /*is_enabled=*/true};
  const process_ended crash{.server = "s", .has_failed = true};
  const process_ended clean{.server = "s", .has_exited_with_0 = true};
  tested.delay_restart();
  tested.note_exit(crash, 9s);
  tested.note_exit(clean, 999ms);
  EXPECT_TRUE(delays_by(tested, around.shared, 1s));
  tested.note_exit(crash, 10s);
  EXPECT_TRUE(delays_by(tested, around.shared, 500ms));
  tested.note_exit(clean, 1s);
  EXPECT_TRUE(delays_by(tested, around.shared, 500ms));
}

TEST(a_restart_policy, allows_a_requested_start_during_a_delay_that_ends_by_itself) {
  test_context around;
  restart_policy tested{around.effects, /*is_enabled=*/true};
  tested.disable_after_failure();  // By default a failure disables nothing.
  tested.delay_install();
  EXPECT_TRUE(tested.may_start());
  around.shared.now += 29s;
  tested.advance();
  EXPECT_TRUE(tested.is_delayed());
  around.shared.now += 1s;
  tested.advance();
  EXPECT_FALSE(tested.is_delayed());
  EXPECT_EQ(tested.next_deadline(), instant_never);
}

TEST(a_restart_policy, ends_a_temporary_disabling_after_its_period_or_on_request) {
  test_context around{{.disable_on_failure = 5s}};
  restart_policy tested{around.effects, /*is_enabled=*/true};
  tested.disable_after_failure();
  EXPECT_FALSE(tested.may_start());
  EXPECT_EQ(tested.next_deadline(), around.shared.now + 5s);
  around.shared.now += 5s;
  tested.advance();
  EXPECT_TRUE(tested.is_enabled());

  tested.disable_after_failure();
  tested.end_temporary_disabling();
  EXPECT_TRUE(tested.is_enabled());
}

TEST(a_restart_policy, with_a_negative_period_waits_for_an_administrator) {
  test_context around{{.disable_on_failure = -1s}};
  restart_policy tested{around.effects, /*is_enabled=*/true};
  tested.disable_after_failure();
  tested.end_temporary_disabling();
  around.shared.now += 24h;
  tested.advance();
  EXPECT_TRUE(tested.is_disabled_by_failure());
  tested.set_enabled(true);
  EXPECT_TRUE(tested.is_enabled());
}

TEST(a_restart_policy, keeps_an_administrators_decision_until_the_data_is_erased) {
  test_context around;
  restart_policy tested{around.effects, /*is_enabled=*/false};
  tested.forget_failures();
  tested.end_temporary_disabling();
  ASSERT_FALSE(tested.may_start());
  EXPECT_EQ(tested.may_start().error().message, "the server is disabled");
  tested.note_data_erased();
  EXPECT_TRUE(tested.may_start());
}

TEST(a_restart_policy, allows_no_start_on_a_drained_node) {
  test_context around;
  const restart_policy tested{around.effects, /*is_enabled=*/true};
  around.shared.drained_at = around.shared.now + 1min;
  EXPECT_FALSE(tested.is_enabled());
  EXPECT_FALSE(tested.may_start());
}

}  // namespace
}  // namespace muster::grid::node
