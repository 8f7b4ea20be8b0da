#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// A cluster with a serving master "M" and the given slaves, which have all caught up (are *active*).
class running_cluster : public cluster {
 public:
  explicit running_cluster(const std::vector<std::string>& slaves, std::size_t active_slaves_min = 0) {
    options master = defaults("M", role::master);
    master.active_slaves_min = active_slaves_min;
    start(master);
    EXPECT_TRUE(run_until([&] { return is("M", phase::serving); }, seconds{5}));
    for (const auto& name : slaves) {
      start(defaults(name, role::slave));
      EXPECT_TRUE(run_until([&] { return is(name, phase::active); }, seconds{5})) << name;
    }
  }

  [[nodiscard]] bool is_answered(std::uint64_t ticket) { return answer("M", ticket) != nullptr; }
};

TEST(leader, without_slaves_answers_when_the_change_is_durable) {
  running_cluster grid{{}};
  const auto ticket = grid.propose("M", "a=1");
  ASSERT_TRUE(grid.is_answered(ticket));
  EXPECT_EQ(*grid.answer("M", ticket), serial{1});
  EXPECT_EQ(grid.at("M").machine->published.at("a").value, "1");
  EXPECT_EQ(grid.at("M").disk.live_copy.rows.size(), 1U);
}

TEST(leader, without_slaves_marks_a_change_acknowledged_in_the_same_commit) {
  running_cluster grid{{}};
  grid.propose("M", "a=1");
  EXPECT_EQ(decode_meta(*grid.at("M").disk.live_copy.meta)->history.acknowledged, serial{1});
}

TEST(leader, commits_waiting_proposals_together_and_a_lone_one_immediately) {
  running_cluster grid{{}};
  const int commits_before = grid.at("M").disk.steps;  // `steps` counts the successful commits
  grid.propose("M", "lone=1");
  EXPECT_EQ(grid.at("M").disk.steps, commits_before + 1);
  std::vector<std::string> changes;
  changes.reserve(128);
  for (int i = 0; i < 128; ++i) {
    changes.push_back(fmt::format("k{}=v", i));
  }
  const auto tickets = grid.propose_together("M", changes);
  EXPECT_EQ(grid.at("M").disk.steps, commits_before + 2);
  for (std::size_t i = 0; i < tickets.size(); ++i) {
    EXPECT_EQ(*grid.answer("M", tickets[i]), serial{2 + i});
  }
}

TEST(leader, that_was_paused_answers_nothing_before_it_has_looked_for_a_successor) {
  running_cluster grid{{"A", "B"}};
  grid.propose("M", "a=1");
  grid.pause("M");
  const auto during_pause = grid.propose("M", "b=1");
  grid.run(seconds{5});
  options promoted = cluster::defaults("A", role::master);
  grid.start(promoted);
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::serving); }, seconds{10}));
  grid.run(seconds{5});
  grid.resume("M");
  const auto after_pause = grid.propose("M", "c=1");
  ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::active); }, seconds{1}));
  ASSERT_TRUE(grid.is_answered(during_pause) && grid.is_answered(after_pause));
  EXPECT_EQ(grid.answer("M", during_pause)->error().code, errc::not_master);
  EXPECT_EQ(grid.answer("M", after_pause)->error().code, errc::not_master);
  EXPECT_EQ(grid.at("M").replica->history().last, serial{1});
}

TEST(leader, that_has_stepped_down_for_an_unknown_replica_remembers_it_for_its_next_start) {
  running_cluster grid{{"A"}};
  grid.cut("M", "A");
  grid.start(cluster::defaults("A", role::master));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::serving); }, seconds{10}));
  grid.pause("M");
  grid.start(cluster::defaults("B", role::slave));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("B", phase::active); }, seconds{10}));
  grid.run(seconds{5});
  grid.resume("M");
  ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::stepped_down); }, seconds{30}));
  grid.run(seconds{1});
  const auto known = decode_meta(grid.at("M").disk.live_copy.meta.value()).value().known_replicas;
  EXPECT_EQ(std::ranges::count(known, "B", &replica_info::name), 1);
}

TEST(leader, that_was_paused_twice_looks_for_a_successor_twice) {
  running_cluster grid{{"A", "B"}};
  grid.pause("M");
  grid.run(seconds{4});
  grid.resume("M");
  const auto ticket = grid.propose("M", "a=1");
  grid.pause("M");
  grid.run(seconds{1});
  grid.start(cluster::defaults("A", role::master));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::serving); }, seconds{10}));
  grid.run(seconds{8});
  grid.resume("M");
  ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::active); }, seconds{1}));
  EXPECT_FALSE(grid.answer("M", ticket)->has_value());
}

TEST(leader, that_was_paused_and_finds_no_successor_continues_within_the_time_limit) {
  running_cluster grid{{"A", "B"}};
  grid.pause("M");
  grid.run(seconds{5});
  grid.pause("B");
  grid.resume("M");
  const auto ticket = grid.propose("M", "a=1");
  EXPECT_FALSE(grid.is_answered(ticket));
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(ticket); }, seconds{5}));
  EXPECT_TRUE(grid.answer("M", ticket)->has_value());
}

TEST(leader, answers_only_after_every_active_slave_has_acknowledged) {
  running_cluster grid{{"A", "B"}};
  grid.pause("B");
  const auto ticket = grid.propose("M", "a=1");
  grid.run(milliseconds{300});
  EXPECT_FALSE(grid.is_answered(ticket));
  EXPECT_EQ(grid.at("A").replica->history().last, serial{1});
  grid.resume("B");
  EXPECT_TRUE(grid.run_until([&] { return grid.is_answered(ticket); }, seconds{1}));
  EXPECT_EQ(grid.at("B").machine->published, grid.at("M").machine->published);
}

TEST(leader, batches_proposals_that_arrive_while_the_slaves_work_on_a_batch) {
  running_cluster grid{{"A"}};
  grid.pause("A");
  const auto first = grid.propose("M", "a=1");
  EXPECT_EQ(grid.at("M").replica->history().last, serial{1}) << "a lone change is committed immediately";
  grid.propose("M", "b=1");
  const auto third = grid.propose("M", "c=1");
  EXPECT_EQ(grid.at("M").replica->history().last, serial{1});
  const int commits_before = grid.at("M").disk.steps;
  grid.resume("A");
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(third); }, milliseconds{100}));
  EXPECT_TRUE(grid.is_answered(first));
  EXPECT_EQ(grid.at("M").disk.steps, commits_before + 1);
}

TEST(leader, waits_briefly_for_the_next_changes_of_the_callers_that_it_has_just_answered) {
  running_cluster grid{{"A"}};
  const auto tickets = grid.propose_together("M", {"a=1", "b=1"});
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(tickets.back()); }, milliseconds{100}));
  const int commits_before = grid.at("M").disk.steps;
  grid.propose("M", "c=1");
  EXPECT_EQ(grid.at("M").disk.steps, commits_before);
  grid.propose("M", "d=1");
  EXPECT_EQ(grid.at("M").disk.steps, commits_before + 1) << "both callers have proposed again";
}

TEST(leader, waits_for_more_proposals_no_longer_than_the_time_limit) {
  running_cluster grid{{"A"}};
  const auto tickets = grid.propose_together("M", {"a=1", "b=1"});
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(tickets.back()); }, milliseconds{100}));
  grid.propose("M", "c=1");
  EXPECT_TRUE(grid.run_until([&] { return grid.at("M").replica->history().last == serial{3}; }, milliseconds{1}));
}

TEST(leader, sends_the_next_batch_soon_even_if_a_slave_does_not_answer) {
  running_cluster grid{{"A", "B"}};
  grid.pause("A");
  grid.propose("M", "a=1");
  grid.propose("M", "b=1");
  EXPECT_TRUE(grid.run_until([&] { return grid.at("B").replica->history().last == serial{2}; }, milliseconds{30}));
  grid.resume("A");
}

TEST(leader, is_delayed_by_a_paused_slave_only_once_and_within_the_time_limit) {
  running_cluster grid{{"A", "B"}};
  grid.pause("B");
  const instant start_time = grid.now();
  const auto first = grid.propose("M", "a=1");
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(first); }, seconds{5}));
  EXPECT_LE(grid.now() - start_time, milliseconds{2500});
  EXPECT_TRUE(grid.reported("M", event_kind::slave_dropped));

  const instant second_start_time = grid.now();
  const auto second = grid.propose("M", "b=1");
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(second); }, seconds{5}));
  EXPECT_LE(grid.now() - second_start_time, milliseconds{10});
  EXPECT_TRUE(grid.is("A", phase::active));
}

TEST(leader, is_not_held_up_by_a_slave_that_answers_in_time_but_falls_behind) {
  cluster grid;
  auto options = cluster::defaults("M", role::master);
  options.message_bytes_max = 10;  // so small that a message holds only one change
  grid.start(options);
  ASSERT_TRUE(grid.run_until([&] { return grid.is("M", phase::serving); }, seconds{5}));
  grid.start(cluster::defaults("A", role::slave));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::active); }, seconds{5}));
  grid.faults.delay_max = milliseconds{800};
  std::vector<std::uint64_t> tickets;
  tickets.reserve(30);
  for (int i = 0; i < 30; ++i) {
    tickets.push_back(grid.propose("M", fmt::format("key{}=x", i)));
  }
  const instant start_time = grid.now();
  ASSERT_TRUE(grid.run_until([&] { return grid.answer("M", tickets.back()) != nullptr; }, seconds{30}));
  EXPECT_LE(grid.now() - start_time, seconds{2} + milliseconds{10});
  EXPECT_NE(grid.last_event_message("M", event_kind::slave_dropped).find("did not store a change"), std::string::npos);
}

TEST(leader, drops_a_slave_immediately_when_its_connection_breaks) {
  running_cluster grid{{"A"}};
  grid.pause("A");
  const auto ticket = grid.propose("M", "a=1");
  EXPECT_FALSE(grid.is_answered(ticket));
  grid.crash("A");
  EXPECT_TRUE(grid.is_answered(ticket));
}

TEST(leader, drops_a_silent_slave_even_when_idle) {
  running_cluster grid{{"A"}};
  grid.pause("A");
  grid.run(seconds{4});
  EXPECT_TRUE(grid.reported("M", event_kind::slave_dropped));
  EXPECT_EQ(grid.at("M").replicas.replicas.size(), 1U) << "the master lists only itself as a serving replica";
}

TEST(leader, takes_a_dropped_slave_back_when_it_has_caught_up_from_the_log) {
  running_cluster grid{{"A"}};
  grid.pause("A");
  grid.propose("M", "a=1");
  grid.run(seconds{3});
  grid.propose("M", "b=1");
  grid.resume("A");
  ASSERT_TRUE(grid.run_until([&] { return grid.at("M").replicas.replicas.size() == 2; }, seconds{10}));
  EXPECT_EQ(grid.at("A").machine->published, grid.at("M").machine->published);
  EXPECT_EQ(grid.at("A").machine->installs, 1) << "only the first copy was a snapshot";
}

TEST(leader, answers_each_proposal_of_a_failed_batch_with_the_error_and_changes_nothing) {
  running_cluster grid{{}};
  grid.propose("M", "a=1");
  grid.at("M").disk.commit_error = error{errc::storage_full, "the disk is full"};
  const auto tickets = grid.propose_together("M", {"b=1", "c=1", "nonsense"});
  EXPECT_EQ(grid.answer("M", tickets[0])->error().code, errc::storage_full);
  EXPECT_EQ(grid.answer("M", tickets[1])->error().code, errc::storage_full);
  ASSERT_TRUE(grid.is_answered(tickets[2]));
  EXPECT_FALSE(grid.answer("M", tickets[2])->has_value());
  EXPECT_EQ(grid.at("M").machine->published.size(), 1U);
  EXPECT_EQ(grid.at("M").machine->staged, grid.at("M").machine->published);
  EXPECT_EQ(grid.at("M").replica->history().last, serial{1});
  EXPECT_EQ(grid.at("M").replica->status().status_message, "'M' cannot store new changes: the disk is full");

  grid.at("M").disk.commit_error.reset();
  const auto next_ticket = grid.propose("M", "b=1");
  EXPECT_EQ(*grid.answer("M", next_ticket), serial{2});
  EXPECT_EQ(grid.at("M").replica->status().status_message, "");
}

TEST(leader, gives_no_serial_to_a_change_without_an_effect) {
  running_cluster grid{{}};
  grid.propose("M", "a=1");
  const auto tickets = grid.propose_together("M", {"a=1", "b=1", "b=1"});
  EXPECT_EQ(*grid.answer("M", tickets[0]), serial{1});
  EXPECT_EQ(*grid.answer("M", tickets[1]), serial{2});
  EXPECT_EQ(*grid.answer("M", tickets[2]), serial{2});
  EXPECT_EQ(grid.at("M").replica->history().last, serial{2});

  grid.at("M").disk.commit_error = error{errc::storage_full, "the disk is full"};
  const auto while_full = grid.propose_together("M", {"a=1", "c=1", "c=1"});
  EXPECT_EQ(*grid.answer("M", while_full[0]), serial{2}) << "it needs no room";
  EXPECT_EQ(grid.answer("M", while_full[1])->error().code, errc::storage_full);
  EXPECT_EQ(grid.answer("M", while_full[2])->error().code, errc::storage_full) << "it depends on the change before it";
}

TEST(leader, commits_one_change_alone_after_the_storage_was_full_and_then_doubles_the_batch_size) {
  running_cluster grid{{}};
  grid.propose("M", "a=1");
  grid.at("M").disk.commit_error = error{errc::storage_full, "the disk is full"};
  grid.propose_together("M", {"b=1", "c=1"});
  grid.at("M").disk.commit_error.reset();
  const int commits_before = grid.at("M").disk.steps;
  grid.propose_together("M", {"a=", "b=1", "c=1"});  // "a=" erases the key
  EXPECT_EQ(grid.at("M").disk.steps, commits_before + 2) << "a batch of one change, then a batch of two";
}

TEST(leader, ends_when_the_storage_fails) {
  running_cluster grid{{}};
  grid.at("M").disk.commit_error = error{errc::io_error, "the disk is gone"};
  const auto ticket = grid.propose("M", "a=1");
  EXPECT_EQ(grid.answer("M", ticket)->error().code, errc::io_error);
  EXPECT_TRUE(grid.is("M", phase::failed));
  EXPECT_TRUE(grid.reported("M", event_kind::storage_failed));
  const auto next_ticket = grid.propose("M", "b=1");
  EXPECT_EQ(grid.answer("M", next_ticket)->error().code, errc::io_error);
}

TEST(leader, reports_a_refusal_only_after_the_changes_that_caused_it_are_acknowledged) {
  running_cluster grid{{"A"}};
  grid.pause("A");
  // "a=" erases the key. The second "a=" is refused, because the first has already erased it.
  const auto tickets = grid.propose_together("M", {"a=1", "a=", "a="});
  grid.run(milliseconds{200});
  EXPECT_FALSE(grid.is_answered(tickets[2]));
  grid.resume("A");
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(tickets[2]); }, seconds{1}));
  EXPECT_EQ(grid.answer("M", tickets[2])->error().code, errc::not_found);
}

TEST(leader, a_repeated_removal_was_refused_as_needless_although_the_first_was_never_acknowledged) {
  running_cluster grid{{"A"}, /*active_slaves_min=*/1};
  ASSERT_TRUE(grid.run_until([&, ticket = grid.propose("M", "a=1")] { return grid.is_answered(ticket); }, seconds{1}));
  grid.cut("M", "A");
  const auto first = grid.propose("M", "a=");
  const auto repeated = grid.propose("M", "a=");
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(repeated); }, seconds{5}));
  EXPECT_EQ(grid.answer("M", first)->error().code, errc::outcome_unknown);
  EXPECT_EQ(grid.answer("M", repeated)->error().code, errc::unavailable);
}

TEST(leader, answers_a_call_that_writes_nothing_only_after_each_slave_has_answered_afresh) {
  running_cluster grid{{"A", "B"}};
  grid.pause("A");
  const auto barrier = grid.barrier("M");
  const auto refusal = grid.propose("M", "a=");
  grid.run(milliseconds{200});
  EXPECT_FALSE(grid.is_answered(barrier) || grid.is_answered(refusal));
  grid.resume("A");
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(refusal); }, milliseconds{20}));
  EXPECT_TRUE(*grid.answer("M", barrier));
  EXPECT_EQ(grid.answer("M", refusal)->error().code, errc::not_found);
}

TEST(leader, completes_a_barrier_when_all_committed_changes_are_acknowledged) {
  running_cluster grid{{"A"}};
  grid.pause("A");
  grid.propose("M", "a=1");
  const auto ticket = grid.barrier("M");
  grid.run(milliseconds{200});
  EXPECT_FALSE(grid.is_answered(ticket));
  grid.resume("A");
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(ticket); }, seconds{1}));
  EXPECT_EQ(*grid.answer("M", ticket), serial{1});
}

TEST(leader, completes_a_barrier_after_all_earlier_proposals) {
  running_cluster grid{{}};
  grid.faults.commit_time_max = milliseconds{50};
  const auto first = grid.propose("M", "a=1");
  const auto second = grid.propose("M", "b=1");
  const auto ticket = grid.barrier("M");
  ASSERT_FALSE(grid.is_answered(first));
  ASSERT_TRUE(grid.run_until([&] { return grid.is_answered(ticket); }, seconds{1}));
  EXPECT_TRUE(grid.is_answered(second));
  EXPECT_EQ(*grid.answer("M", ticket), serial{2});
}

TEST(leader, refuses_changes_below_the_minimum_of_active_slaves) {
  running_cluster grid{{"A"}, /*active_slaves_min=*/1};
  ASSERT_TRUE(grid.run_until([&, ticket = grid.propose("M", "a=1")] { return grid.is_answered(ticket); }, seconds{1}));
  grid.crash("A");
  const auto refused = grid.propose("M", "b=1");
  EXPECT_EQ(grid.answer("M", refused)->error().code, errc::unavailable);
  EXPECT_EQ(grid.at("M").replica->history().last, serial{1});
}

TEST(leader, reports_an_unknown_outcome_if_too_few_slaves_hold_a_change) {
  running_cluster grid{{"A"}, /*active_slaves_min=*/1};
  grid.pause("A");
  const auto ticket = grid.propose("M", "a=1");
  grid.crash("A");
  ASSERT_TRUE(grid.is_answered(ticket));
  EXPECT_EQ(grid.answer("M", ticket)->error().code, errc::outcome_unknown);
  EXPECT_EQ(grid.at("M").replica->history().acknowledged, serial{0});
}

TEST(leader, accepts_a_new_slave_after_a_restart_even_if_lack_of_space_has_shortened_its_log) {
  running_cluster grid{{"A"}, /*active_slaves_min=*/1};
  grid.at("M").disk.is_short_of_space = true;
  grid.pause("A");
  for (const auto* change : {"a=1", "b=1", "c=1"}) {
    grid.propose("M", change);
    grid.run(milliseconds{20});
  }
  grid.crash("M");
  ASSERT_EQ(decode_meta(*grid.at("M").disk.live_copy.meta)->history.acknowledged, serial{0});
  auto options = cluster::defaults("M", role::master);
  options.active_slaves_min = 1;
  ASSERT_TRUE(grid.start(options));
  ASSERT_TRUE(grid.start(cluster::defaults("B", role::slave)));
  EXPECT_TRUE(grid.run_until([&] { return grid.is("B", phase::active); }, seconds{10}));
  EXPECT_EQ(grid.at("B").replica->history().last, serial{3});
}

TEST(leader, limits_the_number_of_waiting_proposals) {
  cluster grid;
  auto options = cluster::defaults("M", role::master);
  options.proposals_max = 3;
  grid.start(options);
  grid.run(seconds{1});
  grid.faults.commit_time_max = milliseconds{10};
  const auto tickets = grid.propose_together("M", {"a=1", "b=1", "c=1", "d=1"});
  ASSERT_NE(grid.answer("M", tickets[3]), nullptr);
  EXPECT_EQ(grid.answer("M", tickets[3])->error().code, errc::limit_exceeded);
}

TEST(leader, does_not_suggest_retrying_a_change_that_can_never_fit) {
  cluster grid;
  auto options = cluster::defaults("M", role::master);
  options.proposal_bytes_max = 8;
  grid.start(options);
  grid.run(seconds{1});
  const auto tickets = grid.propose_together("M", {"a=1234567"});
  ASSERT_NE(grid.answer("M", tickets[0]), nullptr);
  EXPECT_EQ(grid.answer("M", tickets[0])->error().message, "this change has 9 bytes; at most 8 are allowed");
}

TEST(leader, sends_the_acknowledged_serial_to_slaves_and_all_persist_it_when_idle) {
  running_cluster grid{{"A"}};
  grid.propose("M", "a=1");
  grid.run(seconds{3});
  for (const auto* name : {"M", "A"}) {
    const auto meta = decode_meta(*grid.at(name).disk.live_copy.meta);
    ASSERT_TRUE(meta) << name;
    EXPECT_EQ(meta->history.acknowledged, serial{1}) << name;
  }
}

TEST(leader, does_not_write_when_nothing_happens) {
  running_cluster grid{{"A"}};
  grid.run(seconds{5});
  const int master_commits = grid.at("M").disk.steps;
  const int slave_commits = grid.at("A").disk.steps;
  grid.run(seconds{60});
  EXPECT_EQ(grid.at("M").disk.steps, master_commits);
  EXPECT_EQ(grid.at("A").disk.steps, slave_commits);
}

TEST(leader, in_read_only_mode_takes_no_changes_and_keeps_slaves_from_synchronizing) {
  cluster grid;
  auto options = cluster::defaults("M", role::master);
  grid.start(options);
  grid.start(cluster::defaults("A", role::slave));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::active); }, seconds{5}));
  grid.stop("A");
  grid.propose("M", "a=1");
  options.read_only = true;
  grid.start(options);
  grid.start(cluster::defaults("A", role::slave));
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::refused); }, seconds{5}));
  EXPECT_NE(grid.last_event_message("A", event_kind::refused_by_master).find("--readonly"), std::string::npos);
  const auto ticket = grid.propose("M", "b=1");
  EXPECT_EQ(grid.answer("M", ticket)->error().code, errc::not_master);
  grid.run(seconds{5});
  EXPECT_EQ(grid.at("A").machine->published.size(), 0U);

  options.read_only = false;
  grid.start(options);
  ASSERT_TRUE(grid.run_until([&] { return grid.is("A", phase::active); }, seconds{10}));
  EXPECT_EQ(grid.at("A").machine->published.size(), 1U);
}

TEST(leader, in_read_only_mode_lets_any_replica_copy_its_database) {
  cluster grid;
  auto options = cluster::defaults("M", role::master);
  options.read_only = true;
  grid.start(options);
  auto copier = cluster::defaults("A", role::slave);
  copier.initdb_from_replica = "M";
  grid.start(copier);
  EXPECT_TRUE(grid.run_until([&] { return grid.reported("A", event_kind::snapshot_installed); }, seconds{10}));
}

TEST(leader, closes_its_sessions_and_answers_waiting_callers_when_it_stops) {
  running_cluster grid{{"A"}};
  grid.pause("A");
  const auto ticket = grid.propose("M", "a=1");
  grid.stop("M");
  EXPECT_EQ(grid.answer("M", ticket)->error().code, errc::outcome_unknown);
  grid.resume("A");
  EXPECT_TRUE(grid.run_until([&] { return grid.reported("A", event_kind::master_lost); }, milliseconds{100}));
}

}  // namespace
}  // namespace muster::grid::replication::testing
