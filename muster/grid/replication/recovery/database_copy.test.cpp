#include "muster/grid/replication/recovery/database_copy.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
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
    shared->show_state_of(state);
    copy.emplace(*shared, peer_search::answer{source, session.from}, now);
    copy->handle_opened(source, session, now);
  }

  void begin_with_a_further_change() {
    durable_meta meta;
    meta.history = session.from.history;
    meta.history.last = lineage::next(meta.history.last);
    begin(meta, {{meta.history.last, shared_bytes{text("four=4")}}});
  }

  void receive_chunks() {
    for (const auto& chunk : chunks) copy->handle_snapshot_chunk(source, chunk, now);
    copy->advance(now);
  }

  void end_commit(const result<void>& outcome = {}) {
    ASSERT_TRUE(std::exchange(shared->effects.persist, std::nullopt));
    shared->end_write(outcome, now);
    copy->handle_committed(outcome, now);
    copy->advance(now);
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

  struct : state_view {
    [[nodiscard]] replication::role role() const override { return role::master; }
    [[nodiscard]] replication::phase phase() const override { return phase::copying; }
  } state;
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
  copy->advance(copy->next_deadline());
  EXPECT_TRUE(std::holds_alternative<snapshot_received>(shared->effects.messages.at(0).content));
  copy->advance(now + shared->options.catch_up_timeout);
  expect_failure("it has stopped responding");
}

TEST_F(a_database_copy, searches_three_times_for_a_source_that_it_knows_only_by_name) {
  begin();
  copy.emplace(*shared, "absent", now);
  while (!copy->outcome()) copy->advance(copy->next_deadline());
  EXPECT_EQ(shared->memory.last_search_round, 3U);
  expect_failure("no replica named 'absent' answers");
}

TEST_F(a_database_copy, gives_up_on_a_source_that_does_not_answer_its_request) {
  begin();
  copy.emplace(*shared, peer_search::answer{source, session.from}, now);
  copy->advance(now + shared->options.open_timeout - 1ms);
  EXPECT_FALSE(copy->outcome());
  copy->advance(now + shared->options.open_timeout);
  expect_failure("it does not answer");
}

TEST_F(a_database_copy, asks_again_only_if_the_source_refuses_because_it_is_not_ready) {
  begin();
  copy.emplace(*shared, "source", now);
  const auto find_source = [this] {
    copy->handle_description(source, {shared->memory.last_search_round, session.from}, now);
    copy->advance(copy->next_deadline());
    return std::get<open>(shared->effects.messages.back().content).attempt;
  };
  const auto first = find_source();
  copy->handle_refused(source, {first, refusal::not_ready, "starting", session.from}, now);
  copy->advance(copy->next_deadline());
  const auto second = find_source();
  copy->handle_refused(source, {first, refusal::no_common_version, "stale", session.from}, now);
  copy->handle_refused(peer_id{8}, {second, refusal::no_common_version, "unasked", session.from}, now);
  EXPECT_FALSE(copy->outcome());
  copy->handle_refused(source, {second, refusal::no_common_version, "too old", session.from}, now);
  expect_failure("too old");
}

TEST_F(a_database_copy, refuses_a_session_in_a_version_that_it_lacks) {
  session.version = 200;
  begin();
  receive_chunks();
  expect_failure("version");
  EXPECT_EQ(std::get<closed>(shared->effects.messages.back().content).reason, refusal::no_common_version);
}

TEST_F(a_database_copy, refuses_a_session_without_a_snapshot) {
  session.plan = catch_up_plan::log;
  begin();
  receive_chunks();
  expect_failure("offers no snapshot");
}

TEST_F(a_database_copy, refuses_a_snapshot_that_omits_its_unacknowledged_changes) {
  chunks.back().history.acknowledged = serial{1};
  chunks.back().recent.clear();
  begin();
  store_rows();
  expect_failure("it includes 0 changes after 1");
}

TEST_F(a_database_copy, ends_when_the_source_and_no_one_else_closes_the_session) {
  begin();
  const closed farewell{session.session, refusal::session_unwanted, "going away"};
  copy->handle_closed(peer_id{8}, farewell, now);
  EXPECT_FALSE(copy->outcome());
  copy->handle_closed(source, farewell, now);
  expect_failure("going away");
}

TEST_F(a_database_copy, tells_the_source_when_it_is_stopped_and_stores_nothing_more) {
  begin();
  copy->stop();
  receive_chunks();
  EXPECT_EQ(std::get<closed>(shared->effects.messages.back().content).reason, refusal::session_unwanted);
  EXPECT_FALSE(shared->effects.persist);
}

/// The master "M" and its slave "A". A replica that rejoins waits until the test calls `end_saving`.
struct a_rejoin_command : ::testing::Test {
  a_rejoin_command() {
    auto master = cluster::defaults("M", role::master);
    master.read_version = [this](byte_view) { return is_slave_old ? "0.5.0" : "0.9.0"; };
    grid.start(master);
    grid.start(cluster::defaults("A", role::slave));
    grid.run(5s);
    grid.propose("M", "one=1");
    grid.run(2s);
  }

  std::uint64_t command(const std::string& at, const std::string& name) {
    grid.at(at).replica->handle_command(ticket{++last_call}, operator_commands::rejoin{name}, grid.now());
    grid.barrier(at);  // performs the effects
    grid.run(3s);
    return last_call;
  }
  void end_saving(const result<std::string>& folder) {
    ASSERT_TRUE(grid.is("A", phase::copying));
    grid.at("A").replica->handle_tail_saved(folder, grid.now());
    grid.barrier("A");
    grid.run(40s);
  }
  void expect_failure(const std::string& at, std::uint64_t call, errc code, const std::string& words) {
    const auto* answer = grid.answer(at, call);
    ASSERT_TRUE(answer != nullptr && !*answer);
    EXPECT_EQ(answer->error().code, code);
    EXPECT_THAT(answer->error().message, ::testing::HasSubstr(words));
  }

  bool is_slave_old{false};
  std::uint64_t last_call{1000};
  cluster grid;
};

TEST_F(a_rejoin_command, replaces_nothing_if_the_data_cannot_be_saved) {
  grid.at("A").events.clear();
  const auto call = command("A", "A");
  end_saving(fail(errc::storage_full, "no room"));
  expect_failure("A", call, errc::storage_full, "cancelled: no room; the replica keeps its data, and is now a slave");
  EXPECT_FALSE(grid.reported("A", event_kind::snapshot_installed));
  EXPECT_TRUE(grid.is("A", phase::active));
}

TEST_F(a_rejoin_command, fails_if_the_replica_does_not_follow_after_the_copy) {
  const auto call = command("A", "A");
  grid.on_send = [this](const auto&, const auto&, const message& sent) {
    const auto* request = std::get_if<open>(&sent);
    if (request != nullptr && request->purpose == open_purpose::follow) grid.cut("M", "A");
  };
  end_saving("folder");
  expect_failure("A", call, errc::conflict, "does not follow it");
}

TEST_F(a_rejoin_command, does_not_say_that_an_active_slave_follows_no_master) {
  expect_failure("A", command("A", "B"), errc::not_master, "run the command at the master, 'M'");
  grid.crash("M");
  grid.run(10s);
  expect_failure("A", command("A", "B"), errc::not_master, "'A' follows no master");
}

TEST_F(a_rejoin_command, does_not_say_that_a_read_only_master_follows_no_master) {
  grid.crash("M");
  auto master = cluster::defaults("M", role::master);
  master.read_only = true;
  grid.start(master);
  grid.run(5s);
  ASSERT_TRUE(grid.is("M", phase::read_only));
  expect_failure("M", command("M", "A"), errc::not_master, "is read-only");
}

TEST_F(a_rejoin_command, is_repeated_if_the_order_is_lost) {
  grid.on_send = [this](const auto&, const auto&, const message& sent) {
    std::holds_alternative<rejoin>(sent) ? grid.cut("M", "A") : grid.heal_all();
  };
  const auto call = command("M", "A");
  EXPECT_TRUE(grid.is("A", phase::active));
  grid.on_send = nullptr;
  grid.heal_all();
  grid.run(2s);
  end_saving("folder");
  EXPECT_EQ(grid.at("M").answers.at(call), serial{1});
}

TEST_F(a_rejoin_command, is_refused_while_another_runs_which_still_succeeds) {
  const auto first = command("M", "A");
  expect_failure("M", command("M", "A"), errc::conflict, "rejoining already");
  end_saving("folder");
  EXPECT_EQ(grid.at("M").answers.at(first), serial{1});
}

TEST_F(a_rejoin_command, that_was_rejected_is_not_run_by_a_late_repetition_of_its_order) {
  std::optional<rejoin> order;
  grid.on_send = [&](const auto&, const auto&, const message& sent) {
    const auto* one = std::get_if<rejoin>(&sent);
    if (one != nullptr && one->reached == rejoin::step::order) order = *one;
  };
  command("A", "A");
  expect_failure("M", command("M", "A"), errc::conflict, "busy with a rejoin");
  end_saving("folder");
  grid.inject("A", peer_id{99}, order.value());
  EXPECT_EQ(std::get<rejoin>(grid.sent_to_unknown_peers.at(0).content).reached, rejoin::step::failed);
  EXPECT_TRUE(grid.is("A", phase::active));
}

TEST_F(a_rejoin_command, is_named_when_it_blocks_a_promotion_or_a_switchover) {
  command("M", "A");
  expect_failure("A", grid.promote("A", "A"), errc::conflict, "busy with a rejoin");
  expect_failure("M", grid.promote("M", "A"), errc::conflict, "busy with a rejoin of 'A'");
}

TEST_F(a_rejoin_command, that_is_pending_does_not_depose_a_master_that_was_just_promoted) {
  grid.at("A").replica->handle_command(ticket{2000}, operator_commands::rejoin{"A"}, grid.now());
  grid.barrier("A");
  grid.run(500ms);
  grid.promote("M", "A");
  grid.run(40s);
  expect_failure("A", 2000, errc::conflict, "is cancelled");
  EXPECT_TRUE(grid.is("A", phase::serving));
}

TEST_F(a_rejoin_command, is_cancelled_by_a_forced_promotion_even_during_its_copy) {
  const auto call = command("A", "A");
  grid.crash("M");
  grid.at("A").replica->handle_command(ticket{2000}, operator_commands::promote{"A", /*force=*/true}, grid.now());
  end_saving("folder");
  expect_failure("A", call, errc::conflict, "is cancelled");
  EXPECT_EQ(grid.at("A").answers.at(2000), serial{1});
  EXPECT_TRUE(grid.is("A", phase::serving));
}

TEST_F(a_rejoin_command, has_an_unknown_outcome_if_the_master_stops_and_is_refused_afterwards) {
  const auto call = command("M", "A");
  grid.at("M").replica->handle_stop(grid.now());
  expect_failure("M", command("M", "A"), errc::unavailable, "has stopped");
  expect_failure("M", call, errc::outcome_unknown, "no longer the master");
}

TEST_F(a_rejoin_command, for_another_replica_is_refused_by_a_slave) {
  expect_failure("A", command("A", "M"), errc::not_master, "run the command at the master");
  EXPECT_TRUE(grid.is("M", phase::serving));
}

TEST_F(a_rejoin_command, is_not_sent_to_a_release_that_is_too_old) {
  is_slave_old = true;
  expect_failure("M", command("M", "A"), errc::incompatible, "'A' runs Muster 0.5.0");
  EXPECT_TRUE(grid.is("A", phase::active));
}

TEST_F(a_rejoin_command, from_another_grid_does_not_take_a_slave_from_its_master) {
  prng random{5};
  rejoin order;
  order.id = uuid::random(random);
  order.from.role = role::master;
  order.from.phase = phase::serving;
  order.from.history = grid.at("M").replica->history();
  order.from.history.database = uuid::random(random);
  grid.inject("A", peer_id{99}, order);
  const auto& answer = std::get<rejoin>(grid.sent_to_unknown_peers.at(0).content);
  EXPECT_EQ(answer.reached, rejoin::step::failed);
  EXPECT_EQ(answer.text, "'A' follows 'M' in another grid, so this master cannot make it rejoin");
  EXPECT_TRUE(grid.is("A", phase::active));
}

}  // namespace
}  // namespace muster::grid::replication::testing
