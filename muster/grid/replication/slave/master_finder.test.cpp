#include "muster/grid/replication/slave/master_finder.hpp"

#include <cstdint>
#include <initializer_list>
#include <optional>

#include <gtest/gtest.h>

#include "muster/grid/replication/slave/test_slave.hpp"

namespace muster::grid::replication::testing {
namespace {

struct a_master_finder : ::testing::Test, lone_slave {
  bool answer(const self_description& from) {
    return finder.handle_description(peer_id{++last_peer}, {shared.memory.last_search_round, from}, now);
  }
  /// Runs a whole search, which these replicas answer.
  std::optional<peer_search::answer> search_among(std::initializer_list<self_description> replicas) {
    finder.search(now);
    for (const auto& one : replicas) answer(one);
    finder.handle_search_complete(shared.memory.last_search_round);
    EXPECT_TRUE(finder.handle_tick(now));
    return finder.finish_search(now);
  }

  master_finder finder{shared};
  std::uint64_t last_peer{0};
};

TEST_F(a_master_finder, chooses_the_highest_term_and_is_then_idle) {
  const auto found = search_among({master_named("old"), successor_named("new")});
  ASSERT_TRUE(found);
  EXPECT_EQ(found->replica.name, "new");
  EXPECT_FALSE(finder.replicas_without_master());
  EXPECT_EQ(finder.next_deadline(), instant_never);
}

TEST_F(a_master_finder, waits_only_briefly_once_a_suitable_master_has_answered) {
  finder.search(now);
  auto foreign = master_named("stranger");
  foreign.history.database = uuid::random(random);
  EXPECT_FALSE(answer(foreign));
  EXPECT_EQ(finder.next_deadline(), now + shared.options.search_timeout);
  EXPECT_TRUE(answer(master_named("master")));
  EXPECT_EQ(finder.next_deadline(), now + shared.options.search_grace);
}

TEST_F(a_master_finder, refuses_to_choose_between_two_masters_with_the_same_term_number) {
  EXPECT_FALSE(search_among({successor_named("one"), successor_named("two")}));
  EXPECT_TRUE(finder.is_refused());
  EXPECT_EQ(reports_of(event_kind::refused_master), 1);
  finder.handle_session_opened();
  EXPECT_FALSE(finder.blocker());
}

TEST_F(a_master_finder, reports_a_missing_master_again_only_after_a_success) {
  EXPECT_FALSE(search_among({}));
  EXPECT_FALSE(search_among({}));
  EXPECT_TRUE(finder.replicas_without_master());
  EXPECT_EQ(reports_of(event_kind::no_master), 1);
  finder.reset_failures();
  EXPECT_FALSE(search_among({}));
  EXPECT_EQ(reports_of(event_kind::no_master), 2);
}

TEST_F(a_master_finder, pauses_longer_after_each_failure_until_a_master_announces_itself) {
  for (int failures = 0; failures < 10; ++failures) finder.back_off(now);
  EXPECT_GE(finder.next_deadline(), now + shared.options.retry_delay_max / 2);
  finder.observe(master_named("master"), now);
  EXPECT_EQ(finder.next_deadline(), now + shared.options.retry_delay_min);
  EXPECT_FALSE(finder.handle_tick(now));
  EXPECT_FALSE(shared.effects.search);
  EXPECT_FALSE(finder.handle_tick(finder.next_deadline()));
  EXPECT_TRUE(shared.effects.search);
}

TEST_F(a_master_finder, does_not_finish_a_search_while_changes_are_being_stored) {
  finder.search(now);
  shared.begin_write(write_purpose::data, shared.journal.begin_meta(shared.journal.meta()));
  now += shared.options.search_timeout;
  EXPECT_FALSE(finder.handle_tick(now));
  shared.end_write({}, now);
  EXPECT_TRUE(finder.handle_tick(now));
}

}  // namespace
}  // namespace muster::grid::replication::testing
