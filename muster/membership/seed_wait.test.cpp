#include "muster/membership/seed_wait.hpp"

#include <gtest/gtest.h>

#include <array>

namespace muster::membership {
namespace {

using namespace std::chrono_literals;

std::array<claim, 1> table_that_waits(std::uint32_t remaining_ms) {
  return {
      claim{.state = claim_state::alive, .name = "waiting", .incarnation = incarnation{1}, .counter = remaining_ms}};
}

TEST(a_seed_wait, marks_its_tables_with_the_remaining_time) {
  const seed_wait wait{/*may_be_seed=*/true, instant{}};
  EXPECT_EQ(wait.mark(instant{500ms}), table_that_waits(1000).front());
  EXPECT_EQ(wait.mark(instant{1500ms}), std::nullopt);
}

TEST(a_seed_wait, is_extended_by_a_waiting_seed_but_only_by_its_usual_length) {
  seed_wait wait{/*may_be_seed=*/false, instant{}};
  wait.handle_answer(table_that_waits(700), instant{1s});
  wait.handle_answer(table_that_waits(100), instant{1s});
  EXPECT_EQ(wait.end(), instant{1700ms});
  wait.handle_answer(table_that_waits(1'000'000), instant{1s});
  EXPECT_EQ(wait.end(), instant{2500ms});
}

TEST(a_seed_wait, ends_for_good_with_an_unmarked_table_such_as_that_of_an_older_release) {
  seed_wait wait{/*may_be_seed=*/true, instant{}};
  wait.handle_answer(std::array{claim{.name = "waiting", .incarnation = incarnation{4711}}}, instant{});
  wait.handle_answer(table_that_waits(700), instant{});
  EXPECT_LE(wait.end(), instant{});
}

}  // namespace
}  // namespace muster::membership
