#include "muster/grid/ice/peers/attempt_schedule.hpp"

#include <map>

#include <gtest/gtest.h>

namespace muster::grid::ice {
namespace {

using namespace std::chrono_literals;

/// A schedule with a timeout of two seconds, in virtual time.
struct scheduled_attempts {
  explicit scheduled_attempts(const std::vector<attempt_schedule::candidate>& addresses, std::size_t lookups = 1)
      : schedule{lookups, 2s, now} {
    schedule.handle_lookup(addresses, now);
    start_due();
  }

  void start_due() {
    while (const auto number = schedule.poll_attempt(now)) started_at[*number] = now - instant{};
  }
  void fail(std::size_t number) {
    schedule.handle_failure(number, now);
    start_due();
  }
  /// No address answers. Returns when the schedule gives up.
  duration run_to_end() {
    while (!schedule.has_failed(now)) {
      now = schedule.next_deadline(now);
      start_due();
    }
    return now - instant{};
  }

  instant now{};
  attempt_schedule schedule;
  std::map<std::size_t, duration> started_at;
};

using start_times = std::map<std::size_t, duration>;

TEST(an_attempt_schedule, starts_with_the_best_address_and_does_not_wait_for_it_to_fail) {
  scheduled_attempts peer{{{.rank = 1}, {.rank = 1}, {.rank = 0}}};
  EXPECT_EQ(peer.run_to_end(), 2s);
  EXPECT_EQ(peer.started_at, (start_times{{2, 0ms}, {0, 125ms}, {1, 250ms}}));
}

TEST(an_attempt_schedule, reaches_the_last_address_early_however_many_are_dead) {
  for (std::size_t count = 1; count <= attempt_schedule::attempts_max; ++count) {
    scheduled_attempts peer{std::vector<attempt_schedule::candidate>(count)};
    peer.run_to_end();
    EXPECT_LE(peer.started_at.at(count - 1), attempt_schedule::stagger);
  }
}

TEST(an_attempt_schedule, bounds_the_number_of_attempts) {
  scheduled_attempts peer{std::vector<attempt_schedule::candidate>(1000)};
  peer.run_to_end();
  EXPECT_EQ(peer.started_at.size(), attempt_schedule::attempts_max);
}

TEST(an_attempt_schedule, goes_on_at_once_after_a_failure_and_ends_with_the_last) {
  scheduled_attempts peer{std::vector<attempt_schedule::candidate>(2)};
  peer.fail(0);
  peer.fail(1);
  EXPECT_EQ(peer.run_to_end(), 0s);
}

TEST(an_attempt_schedule, waits_for_a_slow_lookup_without_delaying_the_other_addresses) {
  scheduled_attempts peer{std::vector<attempt_schedule::candidate>(1), /*lookups=*/2};
  peer.fail(0);
  peer.now += 1s;
  EXPECT_FALSE(peer.schedule.has_failed(peer.now));
  peer.schedule.handle_lookup(std::vector<attempt_schedule::candidate>(2), peer.now);
  peer.start_due();
  EXPECT_EQ(peer.started_at, (start_times{{0, 0s}, {1, 1s}, {2, 1s}}));
}

TEST(an_attempt_schedule, gives_dead_addresses_only_a_short_time_once_the_peer_is_down) {
  scheduled_attempts peer{std::vector<attempt_schedule::candidate>(3)};
  peer.schedule.handle_peer_down(peer.now);
  peer.fail(0);
  EXPECT_EQ(peer.started_at.size(), 3U);
  EXPECT_EQ(peer.run_to_end(), attempt_schedule::down_grace);
}

TEST(an_attempt_schedule, holds_a_fallback_until_the_others_have_failed_or_half_of_the_time_is_over) {
  const std::vector<attempt_schedule::candidate> addresses{{.is_fallback = true}, {.rank = 1}};
  scheduled_attempts silent{addresses};
  silent.run_to_end();
  EXPECT_EQ(silent.started_at, (start_times{{1, 0s}, {0, 1s}}));
  scheduled_attempts refusing{addresses};
  refusing.fail(1);
  EXPECT_EQ(refusing.started_at, (start_times{{1, 0s}, {0, 0s}}));
}

}  // namespace
}  // namespace muster::grid::ice
