#include "muster/arbiter/retry_policy.hpp"

#include <gtest/gtest.h>

#include <set>

namespace muster::arbiter {
namespace {

using namespace std::chrono_literals;

constexpr instant at(duration time) { return instant{1h + time}; }

duration delay_after_failure(call_backoff& backoff, duration time, duration retry_after = {}) {
  backoff.handle_failure(retry_after, at(time));
  return backoff.next_call_at() - at(time);
}

TEST(call_backoff, doubles_from_the_second_failure_up_to_a_third_of_the_lease) {
  call_backoff backoff{9s, 1};
  for (const duration longest : {0ms, 500ms, 1000ms, 2000ms, 3000ms, 3000ms}) {
    const duration delay = delay_after_failure(backoff, 0s);
    EXPECT_GE(delay, longest / 2);
    EXPECT_LE(delay, longest);
  }
}

TEST(call_backoff, stays_short_with_a_long_lease_and_ends_with_an_answer) {
  call_backoff backoff{1h, 1};
  for (int failure = 0; failure < 100; ++failure) EXPECT_LE(delay_after_failure(backoff, 0s), 5s);
  backoff.handle_answer(at(0s));
  EXPECT_LE(backoff.next_call_at(), at(0s));
  EXPECT_EQ(delay_after_failure(backoff, 1s), 0s);
}

TEST(call_backoff, hosts_that_fail_together_do_not_retry_together) {
  std::set<duration> delays;
  for (std::uint64_t host = 0; host < 30; ++host) {
    call_backoff backoff{9s, host};
    delays.insert(delay_after_failure(backoff, 0s, 1s));
    delays.insert(delay_after_failure(backoff, 2s));
  }
  EXPECT_EQ(delays.size(), 60U);
}

TEST(call_backoff, honours_retry_after) {
  call_backoff backoff{9s, 1};
  backoff.handle_answer(at(0s));
  const duration delay = delay_after_failure(backoff, 1s, 2s);
  EXPECT_GE(delay, 2s);
  EXPECT_LE(delay, 2500ms);
}

TEST(call_backoff, a_long_retry_after_does_not_cost_the_lease) {
  call_backoff backoff{9s, 1};
  backoff.handle_answer(at(0s));
  EXPECT_EQ(delay_after_failure(backoff, 1s, 1h), 5s);
  EXPECT_LE(delay_after_failure(backoff, 7s, 1h), 0s);
  EXPECT_EQ(delay_after_failure(backoff, 9s, 1h), 6s);
}

TEST(login_policy, keeps_the_token_through_pauses_that_are_shorter_than_the_lease) {
  login_policy policy{10s, 2s};
  for (const duration pause : {0s, 60s}) {
    for (const duration sent : {0s, 3s, 6s})
      EXPECT_FALSE(policy.handle_no_answer(at(pause + sent), at(pause + sent + 2s)));
    policy.handle_answer();
  }
}

TEST(login_policy, replaces_the_token_after_repeated_timeouts_even_with_a_long_lease) {
  login_policy policy{1h, 2s};
  EXPECT_FALSE(policy.handle_no_answer(at(0s), at(2s)));
  EXPECT_TRUE(policy.handle_no_answer(at(8s), at(10s)));
  policy.handle_login_end({});
  EXPECT_FALSE(policy.handle_no_answer(at(10s), at(12s)));
}

TEST(login_policy, gives_a_login_twice_the_time_of_an_unanswered_one) {
  login_policy policy{10s, 2s};
  for (const duration expected : {10s, 20s, 40s, 40s}) {
    EXPECT_EQ(policy.login_timeout(), expected);
    policy.handle_login_end(expected);
  }
  policy.handle_login_end({});
  EXPECT_EQ(policy.login_timeout(), 10s);
}

TEST(login_policy, never_gives_a_login_less_time_than_another_request) {
  EXPECT_EQ((login_policy{5s, 60s}.login_timeout()), 60s);
}

}  // namespace
}  // namespace muster::arbiter
