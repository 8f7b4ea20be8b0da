#include <gtest/gtest.h>

#include "muster/replication/test_cluster.hpp"

namespace muster::replication::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// A master M with active slaves A, B …
class grid : public cluster {
 public:
  explicit grid(const std::vector<std::string>& slaves, std::size_t active_min = 0) {
    options master = defaults("M", role::master);
    master.active_slaves_min = active_min;
    start(master);
    EXPECT_TRUE(run_until([&] { return is("M", phase::serving); }, seconds{5}));
    for (const auto& name : slaves) {
      start(defaults(name, role::slave));
      EXPECT_TRUE(run_until([&] { return is(name, phase::active); }, seconds{5})) << name;
    }
  }

  [[nodiscard]] bool done(std::uint64_t ticket) { return answer("M", ticket) != nullptr; }
};

TEST(leader, without_slaves_answers_when_the_change_is_durable) {
  grid g{{}};
  const auto ticket = g.propose("M", "a=1");
  ASSERT_TRUE(g.done(ticket));
  EXPECT_EQ(*g.answer("M", ticket), serial{1});
  EXPECT_EQ(g.at("M").machine->published.at("a").value, "1");
  EXPECT_EQ(g.at("M").disk.present.rows.size(), 1U);
}

TEST(leader, without_slaves_marks_a_change_acknowledged_in_the_same_commit) {
  grid g{{}};
  g.propose("M", "a=1");
  EXPECT_EQ(decode_meta(*g.at("M").disk.present.meta)->history.acknowledged, serial{1});
}

TEST(leader, commits_waiting_proposals_together_and_a_lone_one_immediately) {
  grid g{{}};
  const int before = g.at("M").disk.steps;
  g.propose("M", "lone=1");
  EXPECT_EQ(g.at("M").disk.steps, before + 1);
  std::vector<std::string> many;
  many.reserve(128);
  for (int i = 0; i < 128; ++i) {
    many.push_back(fmt::format("k{}=v", i));
  }
  const auto tickets = g.propose_together("M", many);
  EXPECT_EQ(g.at("M").disk.steps, before + 2);
  for (std::size_t i = 0; i < tickets.size(); ++i) {
    EXPECT_EQ(*g.answer("M", tickets[i]), serial{2 + i});
  }
}

TEST(leader, that_was_paused_answers_nothing_before_it_has_looked_for_a_successor) {
  grid g{{"A", "B"}};
  g.propose("M", "a=1");
  g.pause("M");
  const auto waited = g.propose("M", "b=1");
  g.run(seconds{5});
  options promoted = cluster::defaults("A", role::master);
  g.start(promoted);
  ASSERT_TRUE(g.run_until([&] { return g.is("A", phase::serving); }, seconds{10}));
  g.run(seconds{5});
  g.resume("M");
  const auto later = g.propose("M", "c=1");
  ASSERT_TRUE(g.run_until([&] { return g.is("M", phase::stepped_down); }, seconds{1}));
  ASSERT_TRUE(g.done(waited) && g.done(later));
  EXPECT_EQ(g.answer("M", waited)->error().code, errc::not_master);
  EXPECT_EQ(g.answer("M", later)->error().code, errc::not_master);
  EXPECT_EQ(g.at("M").replica->history().last, serial{1});
}

TEST(leader, that_was_paused_twice_looks_for_a_successor_twice) {
  grid g{{"A", "B"}};
  g.pause("M");
  g.run(seconds{4});
  g.resume("M");
  const auto ticket = g.propose("M", "a=1");
  g.pause("M");
  g.run(seconds{1});
  g.start(cluster::defaults("A", role::master));
  ASSERT_TRUE(g.run_until([&] { return g.is("A", phase::serving); }, seconds{10}));
  g.run(seconds{8});
  g.resume("M");
  ASSERT_TRUE(g.run_until([&] { return g.is("M", phase::stepped_down); }, seconds{1}));
  EXPECT_FALSE(g.answer("M", ticket)->has_value());
}

TEST(leader, that_was_paused_and_finds_no_successor_continues_within_the_time_limit) {
  grid g{{"A", "B"}};
  g.pause("M");
  g.run(seconds{5});
  g.pause("B");
  g.resume("M");
  const auto ticket = g.propose("M", "a=1");
  EXPECT_FALSE(g.done(ticket));
  ASSERT_TRUE(g.run_until([&] { return g.done(ticket); }, seconds{5}));
  EXPECT_TRUE(g.answer("M", ticket)->has_value());
}

TEST(leader, answers_only_after_every_active_slave_has_acknowledged) {
  grid g{{"A", "B"}};
  g.pause("B");
  const auto ticket = g.propose("M", "a=1");
  g.run(milliseconds{300});
  EXPECT_FALSE(g.done(ticket));
  EXPECT_EQ(g.at("A").replica->history().last, serial{1});
  g.resume("B");
  EXPECT_TRUE(g.run_until([&] { return g.done(ticket); }, seconds{1}));
  EXPECT_EQ(g.at("B").machine->published, g.at("M").machine->published);
}

TEST(leader, batches_proposals_that_arrive_while_the_slaves_work_on_a_batch) {
  grid g{{"A"}};
  g.pause("A");
  const auto first = g.propose("M", "a=1");
  EXPECT_EQ(g.at("M").replica->history().last, serial{1}) << "a lone change is committed immediately";
  g.propose("M", "b=1");
  const auto third = g.propose("M", "c=1");
  EXPECT_EQ(g.at("M").replica->history().last, serial{1});
  const int before = g.at("M").disk.steps;
  g.resume("A");
  ASSERT_TRUE(g.run_until([&] { return g.done(third); }, milliseconds{100}));
  EXPECT_TRUE(g.done(first));
  EXPECT_EQ(g.at("M").disk.steps, before + 1);
}

TEST(leader, waits_briefly_for_the_next_changes_of_the_callers_that_it_has_just_answered) {
  grid g{{"A"}};
  const auto two = g.propose_together("M", {"a=1", "b=1"});
  ASSERT_TRUE(g.run_until([&] { return g.done(two.back()); }, milliseconds{100}));
  const int before = g.at("M").disk.steps;
  g.propose("M", "c=1");
  EXPECT_EQ(g.at("M").disk.steps, before);
  g.propose("M", "d=1");
  EXPECT_EQ(g.at("M").disk.steps, before + 1) << "both callers have proposed again";
}

TEST(leader, waits_for_more_proposals_no_longer_than_the_time_limit) {
  grid g{{"A"}};
  const auto two = g.propose_together("M", {"a=1", "b=1"});
  ASSERT_TRUE(g.run_until([&] { return g.done(two.back()); }, milliseconds{100}));
  g.propose("M", "c=1");
  EXPECT_TRUE(g.run_until([&] { return g.at("M").replica->history().last == serial{3}; }, milliseconds{1}));
}

TEST(leader, sends_the_next_batch_soon_even_if_a_slave_does_not_answer) {
  grid g{{"A", "B"}};
  g.pause("A");
  g.propose("M", "a=1");
  g.propose("M", "b=1");
  EXPECT_TRUE(g.run_until([&] { return g.at("B").replica->history().last == serial{2}; }, milliseconds{30}));
  g.resume("A");
}

TEST(leader, is_delayed_by_a_paused_slave_only_once_and_within_the_time_limit) {
  grid g{{"A", "B"}};
  g.pause("B");
  const instant begin = g.now();
  const auto first = g.propose("M", "a=1");
  ASSERT_TRUE(g.run_until([&] { return g.done(first); }, seconds{5}));
  EXPECT_LE(g.now() - begin, milliseconds{2500});
  EXPECT_TRUE(g.reported("M", event_kind::slave_dropped));

  const instant again = g.now();
  const auto second = g.propose("M", "b=1");
  ASSERT_TRUE(g.run_until([&] { return g.done(second); }, seconds{5}));
  EXPECT_LE(g.now() - again, milliseconds{10});
  EXPECT_TRUE(g.is("A", phase::active));
}

TEST(leader, is_not_held_up_by_a_slave_that_answers_in_time_but_falls_behind) {
  cluster g;
  auto options = cluster::defaults("M", role::master);
  options.message_bytes_max = 10;  // one change in a message
  g.start(options);
  ASSERT_TRUE(g.run_until([&] { return g.is("M", phase::serving); }, seconds{5}));
  g.start(cluster::defaults("A", role::slave));
  ASSERT_TRUE(g.run_until([&] { return g.is("A", phase::active); }, seconds{5}));
  g.faults.delay_max = milliseconds{800};
  std::vector<std::uint64_t> tickets;
  tickets.reserve(30);
  for (int i = 0; i < 30; ++i) {
    tickets.push_back(g.propose("M", fmt::format("key{}=x", i)));
  }
  const instant begin = g.now();
  ASSERT_TRUE(g.run_until([&] { return g.answer("M", tickets.back()) != nullptr; }, seconds{30}));
  EXPECT_LE(g.now() - begin, seconds{2} + milliseconds{10});
  EXPECT_NE(g.last_event_message("M", event_kind::slave_dropped).find("did not store a change"), std::string::npos);
}

TEST(leader, drops_a_slave_immediately_when_its_connection_breaks) {
  grid g{{"A"}};
  g.pause("A");
  const auto ticket = g.propose("M", "a=1");
  EXPECT_FALSE(g.done(ticket));
  g.crash("A");
  EXPECT_TRUE(g.done(ticket));
}

TEST(leader, drops_a_silent_slave_even_when_idle) {
  grid g{{"A"}};
  g.pause("A");
  g.run(seconds{4});
  EXPECT_TRUE(g.reported("M", event_kind::slave_dropped));
  EXPECT_EQ(g.at("M").replicas.replicas.size(), 1U);
}

TEST(leader, takes_a_dropped_slave_back_when_it_has_caught_up_from_the_log) {
  grid g{{"A"}};
  g.pause("A");
  g.propose("M", "a=1");
  g.run(seconds{3});
  g.propose("M", "b=1");
  g.resume("A");
  ASSERT_TRUE(g.run_until([&] { return g.at("M").replicas.replicas.size() == 2; }, seconds{10}));
  EXPECT_EQ(g.at("A").machine->published, g.at("M").machine->published);
  EXPECT_EQ(g.at("A").machine->installs, 1) << "only the first copy was a snapshot";
}

TEST(leader, answers_each_proposal_of_a_failed_batch_with_the_error_and_changes_nothing) {
  grid g{{}};
  g.propose("M", "a=1");
  g.at("M").disk.commit_error = error{errc::storage_full, "the disk is full"};
  const auto tickets = g.propose_together("M", {"b=1", "c=1", "nonsense"});
  EXPECT_EQ(g.answer("M", tickets[0])->error().code, errc::storage_full);
  EXPECT_EQ(g.answer("M", tickets[1])->error().code, errc::storage_full);
  ASSERT_TRUE(g.done(tickets[2]));
  EXPECT_FALSE(g.answer("M", tickets[2])->has_value());
  EXPECT_EQ(g.at("M").machine->published.size(), 1U);
  EXPECT_EQ(g.at("M").machine->staged, g.at("M").machine->published);
  EXPECT_EQ(g.at("M").replica->history().last, serial{1});
  EXPECT_EQ(g.at("M").replica->status().trouble, "'M' cannot store new changes: the disk is full");

  g.at("M").disk.commit_error.reset();
  const auto later = g.propose("M", "b=1");
  EXPECT_EQ(*g.answer("M", later), serial{2});
  EXPECT_EQ(g.at("M").replica->status().trouble, "");
}

TEST(leader, gives_no_serial_to_a_change_without_an_effect) {
  grid g{{}};
  g.propose("M", "a=1");
  const auto tickets = g.propose_together("M", {"a=1", "b=1", "b=1"});
  EXPECT_EQ(*g.answer("M", tickets[0]), serial{1});
  EXPECT_EQ(*g.answer("M", tickets[1]), serial{2});
  EXPECT_EQ(*g.answer("M", tickets[2]), serial{2});
  EXPECT_EQ(g.at("M").replica->history().last, serial{2});

  g.at("M").disk.commit_error = error{errc::storage_full, "the disk is full"};
  const auto full = g.propose_together("M", {"a=1", "c=1", "c=1"});
  EXPECT_EQ(*g.answer("M", full[0]), serial{2}) << "it needs no room";
  EXPECT_EQ(g.answer("M", full[1])->error().code, errc::storage_full);
  EXPECT_EQ(g.answer("M", full[2])->error().code, errc::storage_full) << "it depends on the change before it";
}

TEST(leader, tries_changes_one_by_one_while_the_storage_is_full) {
  grid g{{}};
  g.propose("M", "a=1");
  g.at("M").disk.commit_error = error{errc::storage_full, "the disk is full"};
  g.propose_together("M", {"b=1", "c=1"});
  g.at("M").disk.commit_error.reset();
  const int before = g.at("M").disk.steps;
  g.propose_together("M", {"a=", "b=1", "c=1"});
  EXPECT_EQ(g.at("M").disk.steps, before + 2) << "first one alone, then two";
}

TEST(leader, ends_when_the_storage_fails) {
  grid g{{}};
  g.at("M").disk.commit_error = error{errc::io_error, "the disk is gone"};
  const auto ticket = g.propose("M", "a=1");
  EXPECT_EQ(g.answer("M", ticket)->error().code, errc::io_error);
  EXPECT_TRUE(g.is("M", phase::failed));
  EXPECT_TRUE(g.reported("M", event_kind::storage_failed));
  const auto later = g.propose("M", "b=1");
  EXPECT_EQ(g.answer("M", later)->error().code, errc::io_error);
}

TEST(leader, reports_a_refusal_only_after_the_changes_that_caused_it_are_acknowledged) {
  grid g{{"A"}};
  g.pause("A");
  const auto tickets = g.propose_together("M", {"a=1", "a=", "a="});
  g.run(milliseconds{200});
  EXPECT_FALSE(g.done(tickets[2]));
  g.resume("A");
  ASSERT_TRUE(g.run_until([&] { return g.done(tickets[2]); }, seconds{1}));
  EXPECT_EQ(g.answer("M", tickets[2])->error().code, errc::not_found);
}

TEST(leader, completes_a_barrier_when_all_committed_changes_are_acknowledged) {
  grid g{{"A"}};
  EXPECT_TRUE(g.done(g.barrier("M")));
  g.pause("A");
  g.propose("M", "a=1");
  const auto ticket = g.barrier("M");
  g.run(milliseconds{200});
  EXPECT_FALSE(g.done(ticket));
  g.resume("A");
  ASSERT_TRUE(g.run_until([&] { return g.done(ticket); }, seconds{1}));
  EXPECT_EQ(*g.answer("M", ticket), serial{1});
}

TEST(leader, completes_a_barrier_after_all_earlier_proposals) {
  grid g{{}};
  g.faults.store_max = milliseconds{50};
  const auto first = g.propose("M", "a=1");
  const auto second = g.propose("M", "b=1");
  const auto ticket = g.barrier("M");
  ASSERT_FALSE(g.done(first));
  ASSERT_TRUE(g.run_until([&] { return g.done(ticket); }, seconds{1}));
  EXPECT_TRUE(g.done(second));
  EXPECT_EQ(*g.answer("M", ticket), serial{2});
}

TEST(leader, refuses_changes_below_the_minimum_of_active_slaves) {
  grid g{{"A"}, 1};
  ASSERT_TRUE(g.run_until([&, t = g.propose("M", "a=1")] { return g.done(t); }, seconds{1}));
  g.crash("A");
  const auto refused = g.propose("M", "b=1");
  EXPECT_EQ(g.answer("M", refused)->error().code, errc::unavailable);
  EXPECT_EQ(g.at("M").replica->history().last, serial{1});
}

TEST(leader, reports_an_unknown_outcome_if_too_few_slaves_hold_a_change) {
  grid g{{"A"}, 1};
  g.pause("A");
  const auto ticket = g.propose("M", "a=1");
  g.crash("A");
  ASSERT_TRUE(g.done(ticket));
  EXPECT_EQ(g.answer("M", ticket)->error().code, errc::outcome_unknown);
  EXPECT_EQ(g.at("M").replica->history().acknowledged, serial{0});
}

TEST(leader, accepts_a_new_slave_after_a_restart_even_if_lack_of_space_has_shortened_its_log) {
  grid g{{"A"}, 1};
  g.at("M").disk.is_short_of_space = true;
  g.pause("A");
  for (const auto* change : {"a=1", "b=1", "c=1"}) {
    g.propose("M", change);
    g.run(milliseconds{20});
  }
  g.crash("M");
  ASSERT_EQ(decode_meta(*g.at("M").disk.present.meta)->history.acknowledged, serial{0});
  auto options = cluster::defaults("M", role::master);
  options.active_slaves_min = 1;
  ASSERT_TRUE(g.start(options));
  ASSERT_TRUE(g.start(cluster::defaults("B", role::slave)));
  EXPECT_TRUE(g.run_until([&] { return g.is("B", phase::active); }, seconds{10}));
  EXPECT_EQ(g.at("B").replica->history().last, serial{3});
}

TEST(leader, limits_the_number_of_waiting_proposals) {
  cluster g;
  auto options = cluster::defaults("M", role::master);
  options.proposals_max = 3;
  g.start(options);
  g.run(seconds{1});
  g.faults.store_max = milliseconds{10};
  const auto tickets = g.propose_together("M", {"a=1", "b=1", "c=1", "d=1"});
  ASSERT_NE(g.answer("M", tickets[3]), nullptr);
  EXPECT_EQ(g.answer("M", tickets[3])->error().code, errc::limit_exceeded);
}

TEST(leader, does_not_suggest_retrying_a_change_that_can_never_fit) {
  cluster g;
  auto options = cluster::defaults("M", role::master);
  options.proposal_bytes_max = 8;
  g.start(options);
  g.run(seconds{1});
  const auto tickets = g.propose_together("M", {"a=1234567"});
  ASSERT_NE(g.answer("M", tickets[0]), nullptr);
  EXPECT_EQ(g.answer("M", tickets[0])->error().message, "this change has 9 bytes; at most 8 are allowed");
}

TEST(leader, sends_the_acknowledged_serial_to_slaves_and_all_persist_it_when_idle) {
  grid g{{"A"}};
  g.propose("M", "a=1");
  g.run(seconds{3});
  for (const auto* name : {"M", "A"}) {
    const auto meta = decode_meta(*g.at(name).disk.present.meta);
    ASSERT_TRUE(meta) << name;
    EXPECT_EQ(meta->history.acknowledged, serial{1}) << name;
  }
}

TEST(leader, does_not_write_when_nothing_happens) {
  grid g{{"A"}};
  g.run(seconds{5});
  const int master = g.at("M").disk.steps;
  const int slave = g.at("A").disk.steps;
  g.run(seconds{60});
  EXPECT_EQ(g.at("M").disk.steps, master);
  EXPECT_EQ(g.at("A").disk.steps, slave);
}

TEST(leader, in_read_only_mode_takes_no_changes_and_keeps_slaves_from_synchronizing) {
  cluster g;
  auto options = cluster::defaults("M", role::master);
  g.start(options);
  g.start(cluster::defaults("A", role::slave));
  ASSERT_TRUE(g.run_until([&] { return g.is("A", phase::active); }, seconds{5}));
  g.stop("A");
  g.propose("M", "a=1");
  options.read_only = true;
  g.start(options);
  g.start(cluster::defaults("A", role::slave));
  ASSERT_TRUE(g.run_until([&] { return g.is("A", phase::refused); }, seconds{5}));
  EXPECT_NE(g.last_event_message("A", event_kind::refused_by_master).find("--readonly"), std::string::npos);
  const auto ticket = g.propose("M", "b=1");
  EXPECT_EQ(g.answer("M", ticket)->error().code, errc::not_master);
  g.run(seconds{5});
  EXPECT_EQ(g.at("A").machine->published.size(), 0U);

  options.read_only = false;
  g.start(options);
  ASSERT_TRUE(g.run_until([&] { return g.is("A", phase::active); }, seconds{10}));
  EXPECT_EQ(g.at("A").machine->published.size(), 1U);
}

TEST(leader, in_read_only_mode_lets_any_replica_copy_its_database) {
  cluster g;
  auto options = cluster::defaults("M", role::master);
  options.read_only = true;
  g.start(options);
  auto copying = cluster::defaults("A", role::slave);
  copying.initdb_from_replica = "M";
  g.start(copying);
  EXPECT_TRUE(g.run_until([&] { return g.reported("A", event_kind::snapshot_installed); }, seconds{10}));
}

TEST(leader, closes_its_sessions_and_answers_waiting_callers_when_it_stops) {
  grid g{{"A"}};
  g.pause("A");
  const auto ticket = g.propose("M", "a=1");
  g.stop("M");
  EXPECT_EQ(g.answer("M", ticket)->error().code, errc::outcome_unknown);
  g.resume("A");
  EXPECT_TRUE(g.run_until([&] { return g.reported("A", event_kind::master_lost); }, milliseconds{100}));
}

}  // namespace
}  // namespace muster::replication::testing
