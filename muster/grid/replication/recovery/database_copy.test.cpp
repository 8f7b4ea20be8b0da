#include "muster/grid/replication/recovery/database_copy.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::replication::testing {
namespace {

using namespace std::chrono_literals;

/// Records the messages of a real copy, so that a test can play the source and the store one step at a time.
struct a_database_copy : ::testing::Test {
  a_database_copy() {
    cluster grid;
    auto source_options = cluster::defaults("source", role::master);
    source_options.message_bytes_max = 8;
    grid.start(source_options);
    grid.run(1s);
    grid.propose_together("source", {"one=1", "two=2", "three=3"});
    grid.on_send = [this](const auto&, const auto&, const message& sent) {
      if (const auto* granted = std::get_if<opened>(&sent); granted != nullptr && chunks.empty()) session = *granted;
      if (const auto* chunk = std::get_if<snapshot_chunk>(&sent)) chunks.push_back(*chunk);
    };
    auto copying = cluster::defaults("copy", role::slave);
    copying.initdb_from_replica = "source";
    grid.start(copying);
    grid.run(1s);
  }

  void begin(const durable_meta& meta = {}, std::vector<log_entry> log = {}) {
    shared.emplace(cluster::defaults("own", role::master), meta,
                   change_log::from_entries(std::move(log), meta.history.last).value(), machine, random);
    shared->transit(role_event::copy_at_start);
    copy.emplace(*shared, discovery::answer{source, session.from}, now);
    copy->handle_opened(source, session, now);
  }

  void begin_with_a_further_change() {
    durable_meta meta;
    meta.history = session.from.history;
    meta.history.last = next(meta.history.last);
    begin(meta, {{meta.history.last, shared_bytes{text("four=4")}}});
  }

  void receive_chunks() {
    for (const auto& chunk : chunks) copy->handle_snapshot_chunk(source, chunk, now);
    copy->proceed(now);
  }

  void end_commit(const result<void>& outcome = {}) {
    ASSERT_TRUE(std::exchange(shared->effects.persist, std::nullopt));
    shared->current_step_owner = step_owner::none;
    outcome ? shared->journal.succeed() : shared->journal.fail(now);
    copy->handle_committed(outcome, now);
    copy->proceed(now);
  }

  /// Leaves the last commit, which swaps the databases, in progress.
  void store_rows() {
    receive_chunks();
    for (std::size_t stored = 1; stored < chunks.size(); ++stored) end_commit();
  }

  void expect_success() const {
    EXPECT_TRUE(copy->outcome().value().has_value());
    EXPECT_EQ(machine.published.size(), 3U);
    EXPECT_EQ(shared->history(), session.from.history);
  }

  void expect_failure(const std::string& words) const {
    ASSERT_FALSE(copy->outcome().value().has_value());
    EXPECT_THAT(copy->outcome()->error().message, ::testing::HasSubstr(words));
    EXPECT_TRUE(machine.published.empty());
    EXPECT_FALSE(shared->effects.persist);
  }

  const peer_id source{7};
  const instant now{1s};
  opened session;
  std::vector<snapshot_chunk> chunks;
  prng random{1};
  key_value_machine machine;
  std::optional<shared_state> shared;
  std::optional<database_copy> copy;
};

TEST_F(a_database_copy, takes_chunks_in_any_order_and_shows_nothing_before_the_last_commit) {
  ASSERT_GT(chunks.size(), 2U);
  std::ranges::reverse(chunks);
  begin();
  store_rows();
  EXPECT_TRUE(machine.published.empty());
  end_commit();
  expect_success();
  EXPECT_EQ(role_at_start(shared->options, shared->journal.meta()), role::slave);
}

TEST_F(a_database_copy, gives_a_master_that_had_lost_the_same_changes_its_role_back) {
  begin(after_loss({session.from.history, role::master, {}}));
  store_rows();
  end_commit();
  EXPECT_EQ(role_at_start(shared->options, shared->journal.meta()), role::master);
}

TEST_F(a_database_copy, stores_nothing_before_its_own_changes_are_saved) {
  begin_with_a_further_change();
  receive_chunks();
  EXPECT_TRUE(shared->effects.tail);
  EXPECT_FALSE(shared->effects.persist);
  copy->handle_tail_saved("file", now);
  store_rows();
  end_commit();
  expect_success();
}

TEST_F(a_database_copy, fails_if_its_own_changes_cannot_be_saved) {
  begin_with_a_further_change();
  copy->handle_tail_saved(fail(errc::storage_full, "no room"), now);
  receive_chunks();
  expect_failure("cannot be saved: no room");
}

TEST_F(a_database_copy, awaits_its_commit_before_it_reports_a_lost_source) {
  begin();
  receive_chunks();
  copy->handle_peer_gone(source, now);
  EXPECT_FALSE(copy->outcome());
  end_commit();
  expect_failure("its connection broke");
}

TEST_F(a_database_copy, succeeds_if_the_source_goes_during_the_last_commit) {
  begin();
  store_rows();
  copy->handle_peer_gone(source, now);
  end_commit();
  expect_success();
}

TEST_F(a_database_copy, tells_the_source_if_the_store_refuses_the_data) {
  begin();
  store_rows();
  end_commit(fail(errc::storage_full, "no room"));
  expect_failure("no room");
  EXPECT_EQ(std::get<closed>(shared->effects.messages.back().content).reason, refusal::storage);
}

TEST_F(a_database_copy, refuses_a_snapshot_of_another_database_than_the_sessions) {
  chunks.back().history.database = uuid::random(random);
  begin();
  store_rows();
  expect_failure("is inconsistent");
}

TEST_F(a_database_copy, repeats_its_acknowledgement_and_then_gives_up_on_a_silent_source) {
  begin();
  shared->effects = {};
  copy->proceed(copy->next_deadline());
  EXPECT_TRUE(std::holds_alternative<snapshot_received>(shared->effects.messages.at(0).content));
  copy->proceed(now + shared->options.catch_up_timeout);
  expect_failure("it is silent");
}

TEST_F(a_database_copy, searches_three_times_for_a_source_that_it_knows_only_by_name) {
  begin();
  copy.emplace(*shared, "absent", now);
  while (!copy->outcome()) copy->proceed(copy->next_deadline());
  EXPECT_EQ(shared->last_discovery_round, 3U);
  expect_failure("no replica named 'absent' answers");
}

}  // namespace
}  // namespace muster::replication::testing
