#include <gtest/gtest.h>

#include <algorithm>

#include "muster/grid/replication/journal/diverged_tail.hpp"
#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class catch_up : public ::testing::Test {
 protected:
  void start_master(const std::function<void(options&)>& configure = {}) {
    auto options = cluster::defaults("M", role::master);
    if (configure) configure(options);
    cluster_.start(options);
    ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("M", phase::serving); }, seconds{5}));
  }

  void start_slave(const std::string& name) { cluster_.start(cluster::defaults(name, role::slave)); }
  bool becomes_active(const std::string& name) {
    return cluster_.run_until([&] { return cluster_.is(name, phase::active); }, seconds{60});
  }
  void write(const std::string& name, int first_key, int end_key) {
    for (int i = first_key; i < end_key; ++i) {
      cluster_.propose(name, fmt::format("key{}=value{}", i, i));
    }
    cluster_.run(milliseconds{100});
  }
  void expect_equal(const std::string& a, const std::string& b) {
    EXPECT_EQ(cluster_.at(a).machine->published, cluster_.at(b).machine->published);
    EXPECT_EQ(cluster_.at(a).disk.live_copy.rows, cluster_.at(b).disk.live_copy.rows);
    EXPECT_EQ(cluster_.at(a).replica->history().last, cluster_.at(b).replica->history().last);
    EXPECT_EQ(cluster_.at(a).replica->history().terms, cluster_.at(b).replica->history().terms);
  }
  int snapshots_installed(const std::string& name) { return cluster_.at(name).machine->installs; }

  cluster cluster_;
};

TEST_F(catch_up, a_fresh_slave_has_no_data_to_serve_before_its_snapshot_is_complete) {
  start_master();
  write("M", 0, 1000);
  start_slave("A");
  EXPECT_FALSE(cluster_.at("A").replica->basic_status().has_database);
  cluster_.run_until([&] { return cluster_.is("A", phase::catching_up); }, seconds{5});
  EXPECT_FALSE(cluster_.at("A").replica->basic_status().has_database);
  ASSERT_TRUE(becomes_active("A"));
  EXPECT_TRUE(cluster_.at("A").replica->basic_status().has_database);
  expect_equal("A", "M");
}

TEST_F(catch_up, begins_when_the_master_returns_even_if_the_slave_searches_rarely) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.crash("M");
  cluster_.run(seconds{60});  // the slave searches for the master, and its back-off reaches the maximum
  start_master();
  EXPECT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::active); }, milliseconds{500}));
}

TEST_F(catch_up, a_slave_learns_new_endpoints_of_its_master_from_a_describe_message) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  self_description master;
  master.name = "M";
  master.role = role::master;
  master.phase = phase::serving;
  master.history = cluster_.at("M").replica->history();
  master.report = {7, 7};
  cluster_.crash("M");
  cluster_.run(seconds{1});
  const auto is_recorded = [&] {
    const auto& replicas = cluster_.at("A").replica->meta().known_replicas;
    return std::ranges::find(replicas, replica_info{"M", {7, 7}}) != replicas.end();
  };
  master.history.database = {};
  cluster_.inject("A", peer_id{1000}, describe{.round = 1, .from = master});
  EXPECT_FALSE(is_recorded()) << "a master of another database is not recorded";
  master.history = cluster_.at("A").replica->history();
  master.phase = phase::read_only;
  cluster_.inject("A", peer_id{1000}, describe{.round = 1, .from = master});
  EXPECT_FALSE(is_recorded()) << "a read-only master is not recorded";
  master.phase = phase::serving;
  cluster_.inject("A", peer_id{1000}, describe{.round = 1, .from = master});
  EXPECT_TRUE(is_recorded());
}

TEST_F(catch_up, a_slave_with_neither_a_master_nor_a_copy_reports_that_it_has_no_data) {
  start_slave("A");
  cluster_.run(seconds{10});
  EXPECT_FALSE(cluster_.at("A").replica->basic_status().has_database);
  EXPECT_NE(cluster_.last_event_message("A", event_kind::no_master).find("has no data yet"), std::string::npos);
}

TEST_F(catch_up, a_slave_that_has_copied_an_empty_database_may_serve) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  EXPECT_TRUE(cluster_.at("A").replica->basic_status().has_database);
  EXPECT_EQ(cluster_.at("A").replica->history().last, serial{0});
}

TEST_F(catch_up, a_slave_that_missed_a_few_changes_gets_only_those_changes) {
  start_master();
  write("M", 0, 50);
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.crash("A");
  write("M", 50, 60);
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  EXPECT_EQ(snapshots_installed("A"), 0);
  expect_equal("A", "M");
}

TEST_F(catch_up, a_slave_that_missed_more_than_the_log_holds_gets_a_snapshot) {
  start_master([](options& options) { options.log_entries_max = 20; });
  write("M", 0, 50);
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.crash("A");
  write("M", 50, 100);
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  EXPECT_EQ(snapshots_installed("A"), 1);
  expect_equal("A", "M");
}

TEST_F(catch_up, changes_that_come_during_a_snapshot_follow_from_the_log) {
  start_master([](options& options) {
    options.log_entries_max = 5;
    options.message_bytes_max = 200;
  });
  write("M", 0, 300);
  start_slave("A");
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::catching_up); }, seconds{5}));
  int i = 1000;
  ASSERT_TRUE(cluster_.run_until(
      [&] {
        cluster_.propose("M", fmt::format("late{}=x", i++));
        cluster_.run(milliseconds{1});
        return cluster_.is("A", phase::active);
      },
      seconds{60}));
  EXPECT_EQ(snapshots_installed("A"), 1);
  cluster_.run(seconds{1});
  expect_equal("A", "M");
}

TEST_F(catch_up, begins_again_when_the_log_exceeds_its_hard_limit) {
  start_master([](options& options) {
    options.log_entries_max = 5;
    options.log_bytes_max = 100;
    options.log_bytes_hard_max = 2000;
    options.message_bytes_max = 200;
  });
  write("M", 0, 300);
  start_slave("A");
  ASSERT_TRUE(cluster_.run_until(
      [&] {
        const auto slaves = cluster_.at("M").replica->status().slaves;
        return !slaves.empty() && slaves.front().receives_snapshot;
      },
      seconds{5}));
  write("M", 300, 600);
  ASSERT_TRUE(becomes_active("A"));
  EXPECT_GE(snapshots_installed("A"), 2);
  EXPECT_NE(cluster_.last_event_message("M", event_kind::slave_dropped).find("start of the log"), std::string::npos);
  expect_equal("A", "M");
}

TEST_F(catch_up, a_slave_becomes_active_under_constant_load) {
  start_master();
  write("M", 0, 50);
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.crash("A");
  write("M", 50, 400);
  cluster_.faults.commit_time_max = milliseconds{2};
  // Each answer triggers the next proposal, so the log keeps growing while the slave catches up.
  int i = 1000;
  cluster_.on_answer = [&](cluster::node& node, const completion&) {
    cluster_.propose(node.name, fmt::format("k{}=x", ++i));
  };
  cluster_.propose("M", "k=x");
  start_slave("A");
  EXPECT_TRUE(becomes_active("A"));
  cluster_.on_answer = {};
}

TEST_F(catch_up, a_slave_that_crashes_while_it_receives_a_snapshot_restarts_with_its_old_data) {
  start_master([](options& options) {
    options.log_entries_max = 5;
    options.message_bytes_max = 200;
  });
  write("M", 0, 10);
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.crash("A");
  write("M", 10, 300);
  start_slave("A");
  ASSERT_TRUE(cluster_.run_until(
      [&] { return cluster_.at("A").disk.replacement && cluster_.at("A").disk.replacement->rows.size() > 20; },
      seconds{5}));
  cluster_.crash("A");
  EXPECT_EQ(cluster_.at("A").disk.live_copy.rows.size(), 10U);
  cluster_.cut("A", "M");
  start_slave("A");
  cluster_.run(seconds{3});
  EXPECT_TRUE(cluster_.at("A").replica->basic_status().has_database);
  EXPECT_EQ(cluster_.at("A").machine->published.size(), 10U);
  cluster_.heal_all();
  ASSERT_TRUE(becomes_active("A"));
  expect_equal("A", "M");
}

TEST_F(catch_up, a_change_bigger_than_a_frame_arrives_whole) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  const auto ticket = cluster_.propose("M", "big=" + std::string(1'500'000, 'x'));
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.answer("M", ticket) != nullptr; }, seconds{1}));
  EXPECT_TRUE(*cluster_.answer("M", ticket));
  expect_equal("A", "M");
  start_slave("B");
  ASSERT_TRUE(becomes_active("B"));
  expect_equal("B", "M");
}

TEST_F(catch_up, a_slave_that_cannot_apply_a_change_resynchronises_and_reports_it) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.at("A").machine->poisoned = "b=1";  // A fails to apply this change
  bool has_nothing_staged = true;
  cluster_.after_effects = [&](cluster::node& node) {
    has_nothing_staged = has_nothing_staged && node.machine->staged == node.machine->published;
  };
  cluster_.propose_together("M", {"a=1", "b=1"});
  cluster_.run(milliseconds{100});
  EXPECT_TRUE(has_nothing_staged) << "when b=1 fails, A must also discard a=1, which it staged from the same message";
  EXPECT_NE(cluster_.last_event_message("A", event_kind::apply_failed).find("resynchronises"), std::string::npos);
  ASSERT_TRUE(cluster_.run_until([&] { return snapshots_installed("A") == 2 && cluster_.is("A", phase::active); },
                                 seconds{10}));
  expect_equal("A", "M");
}

TEST_F(catch_up, a_slave_whose_store_is_full_keeps_its_data_reports_the_cause_and_does_not_delay_the_master) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.propose("M", "a=1");
  cluster_.run(milliseconds{50});
  cluster_.at("A").disk.commit_error = error{errc::storage_full, "the map is full"};
  const auto ticket = cluster_.propose("M", "b=1");
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.answer("M", ticket) != nullptr; }, milliseconds{100}));
  EXPECT_TRUE(cluster_.is("A", phase::refused));
  EXPECT_NE(cluster_.at("A").replica->status().status_message.find("the map is full"), std::string::npos);
  EXPECT_EQ(cluster_.at("A").machine->published.size(), 1U);
  EXPECT_NE(cluster_.last_event_message("M", event_kind::slave_dropped).find("the map is full"), std::string::npos);
  cluster_.at("A").disk.commit_error.reset();
  ASSERT_TRUE(becomes_active("A"));
  expect_equal("A", "M");
}

TEST_F(catch_up, a_dropped_slave_does_not_become_active_again_while_it_lacks_a_change_that_callers_wait_for) {
  start_master();
  start_slave("A");
  start_slave("B");
  ASSERT_TRUE(becomes_active("A") && becomes_active("B"));
  cluster_.propose("M", "a=1");
  cluster_.run(milliseconds{50});
  // B is paused, so "b=1" stays unacknowledged. A cannot store that change and is dropped. When A connects again, it
  // has all acknowledged changes, but not "b=1".
  cluster_.pause("B");
  cluster_.at("A").disk.commit_error = error{errc::storage_full, "the map is full"};
  cluster_.propose("M", "b=1");
  cluster_.run(milliseconds{1500});
  EXPECT_TRUE(cluster_.reported("M", event_kind::slave_dropped));
  const auto& events = cluster_.at("M").events;
  const auto count_events = [&](event_kind kind) {
    return std::ranges::count_if(events,
                                 [&](const event& event) { return event.kind == kind && event.replica == "A"; });
  };
  EXPECT_GE(count_events(event_kind::slave_opened), 2);
  EXPECT_EQ(count_events(event_kind::slave_active), 1);
}

TEST_F(catch_up, a_former_master_saves_its_unacknowledged_tail_of_changes_before_it_drops_them) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  write("M", 0, 10);
  cluster_.run(seconds{2});
  // The master commits two changes that never reach the slave, so it does not answer their callers. These two
  // changes are its *tail*: the next master lacks them.
  cluster_.pause("A");
  cluster_.propose_together("M", {"lost1=x", "lost2=x"});
  cluster_.crash("M");
  cluster_.resume("A");
  cluster_.stop("A");
  cluster_.start(cluster::defaults("A", role::master));
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::serving); }, seconds{5}));
  EXPECT_EQ(cluster_.at("A").replica->history().terms.current().number, 2U);
  write("A", 100, 110);

  cluster_.start(cluster::defaults("M", role::slave));
  ASSERT_TRUE(becomes_active("M"));
  expect_equal("M", "A");
  ASSERT_EQ(cluster_.at("M").tails.size(), 1U);
  const auto tail = decode_tail(cluster_.at("M").tails.front().content);
  ASSERT_TRUE(tail) << tail.error().message;
  ASSERT_EQ(tail->entries.size(), 2U);
  EXPECT_EQ(text(tail->entries[0].change.view()), "lost1=x");
  EXPECT_EQ(text(tail->entries[1].change.view()), "lost2=x");
  EXPECT_TRUE(cluster_.reported("M", event_kind::tail_saved));
}

TEST_F(catch_up, a_tail_longer_than_the_log_limit_is_saved_whole) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  options short_log = cluster::defaults("B", role::slave);
  short_log.log_entries_max = 2;
  cluster_.start(short_log);
  ASSERT_TRUE(becomes_active("B"));
  cluster_.propose("M", "a=1");
  cluster_.run(seconds{2});
  // A is cut off, so the master waits for it and answers no caller. B still gets the changes.
  cluster_.cut("A", "M");
  for (int i = 0; i < 6; ++i) {
    cluster_.propose("M", fmt::format("lost{}=x", i));
  }
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.at("B").replica->history().last == serial{7}; }, seconds{1}));
  cluster_.crash("M");
  cluster_.crash("B");
  cluster_.heal_all();
  cluster_.stop("A");
  cluster_.start(cluster::defaults("A", role::master));
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::serving); }, seconds{5}));
  start_slave("B");
  ASSERT_TRUE(becomes_active("B"));
  ASSERT_EQ(cluster_.at("B").tails.size(), 1U);
  EXPECT_EQ(decode_tail(cluster_.at("B").tails.front().content)->entries.size(), 6U);
}

TEST_F(catch_up, a_former_master_saves_its_whole_tail_even_if_it_exceeds_the_log_limit) {
  const auto with_short_log = [](options& options) { options.log_entries_max = 5; };
  start_master(with_short_log);
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  write("M", 0, 10);
  cluster_.run(seconds{2});
  cluster_.stop("A");
  write("M", 100, 140);
  cluster_.crash("M");
  cluster_.start(cluster::defaults("A", role::master));
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::serving); }, seconds{5}));

  options former_master = cluster::defaults("M", role::slave);
  with_short_log(former_master);
  cluster_.start(former_master);
  ASSERT_TRUE(becomes_active("M"));
  expect_equal("M", "A");
  ASSERT_EQ(cluster_.at("M").tails.size(), 1U);
  EXPECT_EQ(decode_tail(cluster_.at("M").tails.front().content)->entries.size(), 40U);
}

TEST_F(catch_up, a_message_of_another_term_is_ignored_within_a_session) {
  start_master();
  session_id session;
  cluster_.on_send = [&](const std::string&, const std::string& to, const message& message) {
    if (const auto* answer = std::get_if<opened>(&message); answer != nullptr && to == "A") session = answer->session;
  };
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  append forged;
  forged.session = session;
  forged.master_term = {.number = 1, .id = {}};
  forged.entries = {{serial{1}, shared_bytes{text("forged=1")}}};
  cluster_.inject("A", *cluster_.at("M").process, forged);
  EXPECT_TRUE(cluster_.at("A").machine->published.empty());
  forged.master_term = cluster_.at("M").replica->history().terms.current();
  cluster_.inject("A", peer_id{1'000'000}, forged);
  EXPECT_TRUE(cluster_.at("A").machine->published.empty()) << "a message from another peer is ignored, too";
}

TEST_F(catch_up, a_tail_that_came_within_a_snapshot_can_be_saved_too) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  write("M", 0, 10);
  cluster_.run(seconds{2});
  // A is cut off, so the master waits for it and does not answer the next change. B's snapshot contains that change.
  cluster_.cut("A", "M");
  cluster_.propose("M", "lost=x");
  start_slave("B");
  ASSERT_TRUE(
      cluster_.run_until([&] { return cluster_.at("B").replica->history().last == serial{11}; }, milliseconds{1900}));
  cluster_.crash("M");
  cluster_.crash("B");
  cluster_.heal_all();
  cluster_.stop("A");
  cluster_.start(cluster::defaults("A", role::master));
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::serving); }, seconds{5}));
  start_slave("B");
  ASSERT_TRUE(becomes_active("B"));
  ASSERT_EQ(cluster_.at("B").tails.size(), 1U);
  EXPECT_EQ(decode_tail(cluster_.at("B").tails.front().content)->entries.size(), 1U);
  expect_equal("B", "A");
}

TEST_F(catch_up, initdb_copies_a_replica_and_then_starts_in_its_own_role) {
  start_master();
  write("M", 0, 200);
  auto options = cluster::defaults("A", role::slave);
  options.initdb_from_replica = "M";
  cluster_.start(options);
  ASSERT_TRUE(becomes_active("A"));
  expect_equal("A", "M");

  // The master stops. A new replica, N, copies the database of the slave and starts as master.
  cluster_.stop("M");
  options = cluster::defaults("N", role::master);
  options.initdb_from_replica = "A";
  cluster_.start(options);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("N", phase::serving); }, seconds{10}));
  EXPECT_EQ(cluster_.at("N").replica->history().terms.current().number, 2U);
  EXPECT_EQ(cluster_.at("N").machine->published.size(), 200U);
  ASSERT_TRUE(becomes_active("A"));
  expect_equal("A", "N");
}

TEST_F(catch_up, initdb_reports_which_of_the_dropped_changes_were_still_in_the_log) {
  const auto with_short_log = [](options& options) { options.log_bytes_hard_max = options.log_bytes_max = 300; };
  start_master(with_short_log);
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  write("M", 0, 5);
  cluster_.run(seconds{2});
  cluster_.crash("A");
  write("M", 5, 100);
  cluster_.crash("M");
  cluster_.start(cluster::defaults("A", role::master));
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::serving); }, seconds{10}));
  auto options = cluster::defaults("M", role::slave);
  with_short_log(options);
  options.initdb_from_replica = "A";
  cluster_.start(options);
  ASSERT_TRUE(becomes_active("M"));
  const auto saved_entries = decode_tail(cluster_.at("M").tails.front().content)->entries;
  ASSERT_GT(saved_entries.front().number, serial{6});
  EXPECT_NE(cluster_.last_event_message("M", event_kind::tail_saved)
                .find(fmt::format("its log still holds changes {} to 100", saved_entries.front().number)),
            std::string::npos)
      << cluster_.last_event_message("M", event_kind::tail_saved);
}

TEST_F(catch_up, initdb_replaces_a_different_database) {
  start_master();
  write("M", 0, 5);
  cluster_.start(cluster::defaults("X", role::slave));
  cluster_.stop("X");
  cluster_.cut("X", "M");
  options other = cluster::defaults("X", role::master);
  cluster_.start(other);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("X", phase::serving); }, seconds{5}));
  cluster_.propose("X", "foreign=1");
  cluster_.heal_all();
  other.role = role::slave;
  cluster_.start(other);
  cluster_.run(seconds{5});
  EXPECT_TRUE(cluster_.is("X", phase::refused));
  other.initdb_from_replica = "M";
  cluster_.start(other);
  ASSERT_TRUE(becomes_active("X"));
  expect_equal("X", "M");
}

TEST_F(catch_up, initdb_from_a_replica_that_does_not_answer_changes_nothing) {
  start_master();
  write("M", 0, 5);
  auto options = cluster::defaults("A", role::slave);
  options.initdb_from_replica = "Nobody";
  cluster_.start(options);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::start_refused); }, seconds{60}));
  const std::string event_text = cluster_.last_event_message("A", event_kind::start_refused);
  EXPECT_NE(event_text.find("'Nobody'"), std::string::npos);
  EXPECT_NE(event_text.find("'M'"), std::string::npos);
  EXPECT_FALSE(cluster_.at("A").disk.live_copy.meta);
}

TEST_F(catch_up, new_endpoints_reach_every_replica) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.at("A").replica->handle_report(text("moved"), cluster_.now());
  cluster_.at("M").replica->handle_report(text("master-moved"), cluster_.now());
  cluster_.run(seconds{2});
  ASSERT_EQ(cluster_.at("M").replicas.replicas.size(), 2U);
  EXPECT_EQ(cluster_.at("M").replicas.replicas[1].report, text("moved"));
  ASSERT_EQ(cluster_.at("A").replicas.replicas.size(), 2U);
  EXPECT_EQ(cluster_.at("A").replicas.replicas[0].report, text("master-moved"));
  EXPECT_EQ(cluster_.at("A").replica->basic_status().master->report, text("master-moved"));
  // After its next start, each replica uses the new endpoints to reach the others.
  const auto& known_to_master = cluster_.at("M").replica->meta().known_replicas;
  EXPECT_NE(std::ranges::find(known_to_master, replica_info{"A", text("moved")}), known_to_master.end());
  const auto& known_to_slave = cluster_.at("A").replica->meta().known_replicas;
  EXPECT_NE(std::ranges::find(known_to_slave, replica_info{"M", text("master-moved")}), known_to_slave.end());
}

TEST_F(catch_up, new_endpoints_survive_a_crash_shortly_after_the_change) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.run(seconds{2});
  cluster_.at("A").replica->handle_report(text("moved"), cluster_.now());
  cluster_.at("M").replica->handle_report(text("master-moved"), cluster_.now());
  cluster_.run(milliseconds{600});  // a heartbeat carries the new endpoints
  for (const auto& [name, expected] :
       {std::pair{"M", replica_info{"A", text("moved")}}, std::pair{"A", replica_info{"M", text("master-moved")}}}) {
    cluster_.crash(name);
    const auto recorded = decode_meta(*cluster_.at(name).disk.live_copy.meta)->known_replicas;
    EXPECT_NE(std::ranges::find(recorded, expected), recorded.end()) << name;
  }
}

TEST_F(catch_up, a_slave_names_its_last_master_when_it_refuses_a_change) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  for (const bool is_master_running : {true, false}) {
    if (!is_master_running) {
      cluster_.crash("M");
      ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::searching); }, seconds{10}));
    }
    const auto ticket = cluster_.propose("A", "a=1");
    ASSERT_NE(cluster_.answer("A", ticket), nullptr);
    EXPECT_EQ(cluster_.answer("A", ticket)->error().code, errc::not_master);
    EXPECT_NE(cluster_.answer("A", ticket)->error().message.find("'M'"), std::string::npos);
  }
}

TEST_F(catch_up, a_slave_whose_endpoints_change_stays_active) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.at("A").replica->handle_report(text("moved"), cluster_.now());
  cluster_.run(seconds{2});
  EXPECT_EQ(cluster_.at("M").replicas.replicas[1].report, text("moved"));
  EXPECT_FALSE(cluster_.reported("M", event_kind::slave_dropped));
}

// A starting slave learns the state of its disk, and its URL, just while it opens its first session.
TEST_F(catch_up, a_starting_slave_does_not_abandon_its_first_session) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::opening); }, seconds{5}));
  cluster_.at("A").replica->handle_report(text("moved"), cluster_.now());
  ASSERT_TRUE(becomes_active("A"));
  cluster_.run(seconds{2});
  EXPECT_EQ(cluster_.at("M").replicas.replicas[1].report, text("moved"));
  EXPECT_FALSE(cluster_.reported("M", event_kind::slave_dropped));
}

TEST_F(catch_up, endpoints_that_change_during_a_snapshot_reach_the_master) {
  start_master();
  write("M", 0, 1000);
  start_slave("A");
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::catching_up); }, seconds{5}));
  cluster_.at("A").replica->handle_report(text("moved"), cluster_.now());
  ASSERT_TRUE(becomes_active("A"));
  cluster_.run(seconds{2});
  EXPECT_EQ(cluster_.at("M").replicas.replicas[1].report, text("moved"));
  EXPECT_FALSE(cluster_.reported("M", event_kind::slave_dropped));
  EXPECT_TRUE(cluster_.reported("M", event_kind::snapshot_sent));
}

TEST_F(catch_up, a_slave_that_stalls_on_its_last_batch_delays_callers_only_briefly_and_keeps_its_session) {
  start_master();
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  cluster_.crash("A");
  write("M", 0, 3);
  cluster_.at("M").events.clear();
  cluster_.on_send = [&](const std::string&, const std::string& to, const message& sent) {
    if (std::holds_alternative<append>(sent)) cluster_.pause(to);
  };
  start_slave("A");
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.at("A").paused; }, seconds{5}));
  cluster_.on_send = {};
  const auto call = cluster_.propose("M", "late=1");
  const instant bound = cluster_.now() + options{}.join_timeout;
  cluster_.run(milliseconds{100});
  EXPECT_EQ(cluster_.answer("M", call), nullptr);
  cluster_.run_until([&] { return cluster_.now() >= bound; }, seconds{1});
  ASSERT_NE(cluster_.answer("M", call), nullptr);
  EXPECT_TRUE(*cluster_.answer("M", call));
  cluster_.resume("A");
  EXPECT_TRUE(becomes_active("A"));
  EXPECT_FALSE(cluster_.reported("M", event_kind::slave_dropped));
}

TEST_F(catch_up, a_snapshot_whose_session_ends_during_a_write_is_not_continued_by_the_next) {
  const auto small_chunks = [](options& settings) { settings.message_bytes_max = 100; };
  start_master(small_chunks);
  write("M", 0, 100);
  cluster_.faults.commit_time_max = milliseconds{5};
  start_slave("A");
  const auto& slave = cluster_.at("A");
  ASSERT_TRUE(cluster_.run_until([&] { return slave.disk.replacement && slave.storing; }, seconds{5}));
  cluster_.crash("M");
  std::optional<std::uint64_t> first_wanted;
  cluster_.on_send = [&](const std::string&, const std::string&, const message& sent) {
    const auto* request = std::get_if<snapshot_received>(&sent);
    if (request != nullptr && !first_wanted) first_wanted = request->next_index;
  };
  start_master(small_chunks);
  EXPECT_TRUE(becomes_active("A"));
  EXPECT_EQ(first_wanted, 0U);
  expect_equal("A", "M");
}

TEST_F(catch_up, a_known_slave_that_returns_costs_the_master_no_write) {
  start_master();
  start_slave("A");
  cluster_.run(seconds{5});
  const int steps = cluster_.at("M").disk.steps;
  start_slave("A");
  ASSERT_TRUE(becomes_active("A"));
  EXPECT_EQ(cluster_.at("M").disk.steps, steps);
}

}  // namespace
}  // namespace muster::grid::replication::testing
