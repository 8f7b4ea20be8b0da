#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class start : public ::testing::Test {
 protected:
  bool serves(const std::string& name) {
    return cluster_.run_until([&] { return cluster_.is(name, phase::serving); }, seconds{10});
  }
  bool serves_read_only(const std::string& name) {
    return cluster_.run_until([&] { return cluster_.is(name, phase::read_only); }, seconds{10});
  }
  bool is_refused(const std::string& name) {
    return cluster_.run_until([&] { return cluster_.is(name, phase::start_refused); }, seconds{10});
  }
  bool becomes_active(const std::string& name) {
    return cluster_.run_until([&] { return cluster_.is(name, phase::active); }, seconds{30});
  }
  void start_replica(const std::string& name, role own_role, bool force = false) {
    auto options = cluster::defaults(name, own_role);
    options.force = force;
    cluster_.start(options);
  }
  term term_of(const std::string& name) { return cluster_.at(name).replica->history().terms.current(); }

  /// A master M and a slave A with some acknowledged changes.
  void start_master_and_slave() {
    start_replica("M", role::master);
    ASSERT_TRUE(serves("M"));
    join("A");
    cluster_.propose("M", "a=1");
    cluster_.propose("M", "b=1");
    cluster_.run(seconds{2});
  }

  void join(const std::string& slave) {
    start_replica(slave, role::slave);
    ASSERT_TRUE(becomes_active(slave));
  }
  /// Starts a replica as master, and kills it as soon as it serves.
  void serve_briefly(const std::string& name) {
    start_replica(name, role::master);
    ASSERT_TRUE(serves(name));
    cluster_.crash(name);
  }
  /// The master M commits a change while it has no slave, and dies. A slave that is promoted afterwards lacks that
  /// change. When M returns as a slave, M saves the change to a file (see `cluster::node::tails`).
  void commit_alone_and_crash() {
    cluster_.run(seconds{5});
    cluster_.propose("M", "alone=1");
    cluster_.run(seconds{2});
    cluster_.crash("M");
  }

  cluster cluster_;
};

TEST_F(start, of_a_fresh_master_begins_a_database_and_term_1) {
  start_replica("M", role::master);
  ASSERT_TRUE(serves("M"));
  EXPECT_TRUE(cluster_.at("M").replica->basic_status().has_database);
  EXPECT_EQ(term_of("M").number, 1U);
  EXPECT_TRUE(cluster_.reported("M", event_kind::term_begun));
}

TEST_F(start, again_as_master_keeps_the_term) {
  start_master_and_slave();
  const term before = term_of("M");
  cluster_.crash("M");
  start_replica("M", role::master);
  ASSERT_TRUE(serves("M"));
  EXPECT_EQ(term_of("M"), before);
  EXPECT_EQ(cluster_.at("M").machine->published.size(), 2U);
  cluster_.propose("M", "c=1");
  EXPECT_TRUE(cluster_.run_until([&] { return cluster_.at("A").replica->history().last == serial{3}; }, seconds{10}));
}

TEST_F(start, of_a_slaves_database_as_master_begins_the_next_term_before_it_serves) {
  start_master_and_slave();
  const term before = term_of("M");
  cluster_.crash("M");
  cluster_.crash("A");
  start_replica("A", role::master);
  ASSERT_TRUE(serves("A"));
  EXPECT_EQ(term_of("A").number, before.number + 1);
  EXPECT_NE(term_of("A").id, before.id);
  EXPECT_EQ(decode_meta(*cluster_.at("A").disk.live_copy.meta)->history.terms.current(), term_of("A"));
  cluster_.crash("A");
  const auto stored_terms = decode_meta(*cluster_.at("A").disk.live_copy.meta)->history.terms;
  start_replica("A", role::master);
  ASSERT_TRUE(serves("A"));
  EXPECT_EQ(cluster_.at("A").replica->history().terms, stored_terms);
}

TEST_F(start, of_a_slaves_database_as_read_only_master_keeps_its_stored_role) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.crash("A");
  const auto before = cluster_.at("A").disk.live_copy.meta;
  for (const bool force : {false, true}) {
    auto options = cluster::defaults("A", role::master);
    options.read_only = true;
    options.force = force;
    cluster_.start(options);
    ASSERT_TRUE(serves_read_only("A"));
    EXPECT_EQ(cluster_.at("A").machine->published.size(), 2U);
    cluster_.run(seconds{5});
    cluster_.stop("A");
    EXPECT_EQ(cluster_.at("A").disk.live_copy.meta, before) << force;
  }
  // The database is still a slave's, so the next start as master is a promotion.
  const auto term = decode_meta(*before)->history.terms.current();
  start_replica("A", role::master);
  ASSERT_TRUE(serves("A"));
  EXPECT_EQ(term_of("A").number, term.number + 1);
}

TEST_F(start, as_read_only_master_does_not_mark_unacknowledged_changes_as_acknowledged) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.crash("A");
  auto meta = *decode_meta(*cluster_.at("A").disk.live_copy.meta);
  meta.history.acknowledged = serial{1};
  cluster_.at("A").disk.live_copy.meta = encode(meta);
  auto options = cluster::defaults("A", role::master);
  options.read_only = true;
  cluster_.start(options);
  ASSERT_TRUE(serves_read_only("A"));
  cluster_.run(seconds{5});
  cluster_.stop("A");
  EXPECT_EQ(decode_meta(*cluster_.at("A").disk.live_copy.meta)->history.acknowledged, serial{1});
}

TEST_F(start, as_read_only_master_does_not_disturb_the_real_master_when_they_meet) {
  start_master_and_slave();
  join("B");
  cluster_.crash("A");
  cluster_.cut("A", "M");
  auto options = cluster::defaults("A", role::master);
  options.read_only = true;
  cluster_.start(options);
  ASSERT_TRUE(serves_read_only("A"));
  cluster_.propose("M", "c=1");
  cluster_.heal_all();
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.reported("A", event_kind::other_master_seen); }, seconds{60}));
  EXPECT_NE(cluster_.last_event_message("A", event_kind::other_master_seen).find("'M' is the master of this database"),
            std::string::npos);
  EXPECT_TRUE(cluster_.is("M", phase::serving));
  EXPECT_TRUE(cluster_.is("A", phase::read_only));
  const auto ticket = cluster_.propose("M", "d=1");
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.answer("M", ticket) != nullptr; }, seconds{5}));
  EXPECT_TRUE(cluster_.answer("M", ticket)->has_value());

  // The read-only master does not disturb the real master's slaves either.
  cluster_.crash("B");
  join("B");
  EXPECT_EQ(cluster_.at("B").replica->basic_status().master->name, "M");
  EXPECT_FALSE(cluster_.reported("B", event_kind::refused_by_master));
}

TEST_F(start, beside_a_read_only_master_is_allowed) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.crash("A");
  auto options = cluster::defaults("A", role::master);
  options.read_only = true;
  cluster_.start(options);
  ASSERT_TRUE(serves_read_only("A"));
  start_replica("M", role::master);
  EXPECT_TRUE(serves("M"));
}

TEST_F(start, of_a_slave_asks_no_other_replica_and_serves_its_copy_without_the_master) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.crash("A");
  start_replica("A", role::slave);
  EXPECT_TRUE(cluster_.at("A").replica->basic_status().has_database);
  EXPECT_EQ(cluster_.at("A").machine->published.size(), 2U);
  cluster_.run(seconds{30});
  EXPECT_TRUE(cluster_.is("A", phase::searching));
}

TEST_F(start, as_master_reports_the_known_replicas_that_do_not_answer_and_continues) {
  start_master_and_slave();
  cluster_.crash("A");
  cluster_.crash("M");
  start_replica("M", role::master);
  ASSERT_TRUE(serves("M"));
  EXPECT_NE(cluster_.last_event_message("M", event_kind::startup_unanswered).find("'A'"), std::string::npos);
}

TEST_F(start, as_master_waits_only_a_limited_time_for_the_answers_of_other_replicas) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.pause("A");
  const instant start_time = cluster_.now();
  start_replica("M", role::master);
  ASSERT_TRUE(serves("M"));
  EXPECT_LE(cluster_.now() - start_time, seconds{2} + milliseconds{1});
}

TEST_F(start, of_the_old_master_is_refused_once_a_higher_term_exists) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.crash("A");
  start_replica("A", role::master);
  ASSERT_TRUE(serves("A"));
  start_replica("M", role::master);
  ASSERT_TRUE(is_refused("M"));
  const std::string event_text = cluster_.last_event_message("M", event_kind::start_refused);
  EXPECT_NE(event_text.find("'A'"), std::string::npos);
  EXPECT_NE(event_text.find("--force"), std::string::npos);
  EXPECT_TRUE(cluster_.is("A", phase::serving));
  start_replica("M", role::slave);
  EXPECT_TRUE(becomes_active("M"));
}

TEST_F(start, of_a_replica_with_less_acknowledged_history_is_refused) {
  start_master_and_slave();
  join("B");
  cluster_.crash("B");
  cluster_.propose("M", "c=1");
  cluster_.run(seconds{2});
  cluster_.crash("M");
  start_replica("B", role::master);
  ASSERT_TRUE(is_refused("B"));
  EXPECT_NE(cluster_.last_event_message("B", event_kind::start_refused).find("'A' holds acknowledged changes up to 3"),
            std::string::npos);
  start_replica("B", role::master, /*force=*/true);
  ASSERT_TRUE(serves("B"));
  EXPECT_TRUE(cluster_.reported("B", event_kind::start_forced));
  // A knows that change 3 was acknowledged, so A does not follow a master that lacks this change.
  cluster_.run(seconds{5});
  EXPECT_TRUE(cluster_.is("A", phase::refused));
  EXPECT_NE(cluster_.at("A").replica->status().status_message.find("muster replicas rejoin A"), std::string::npos);
  EXPECT_EQ(cluster_.at("A").machine->published.size(), 3U);
}

TEST_F(start, as_master_by_mistake_does_not_depose_the_master_later) {
  start_master_and_slave();
  join("B");
  for (const char* name : {"M", "A", "B"}) {
    cluster_.crash(name);
  }
  serve_briefly("A");
  start_replica("M", role::master);
  ASSERT_TRUE(serves("M"));
  join("B");
  cluster_.propose("M", "c=1");
  cluster_.run(seconds{1});

  // A is started as master again. This time M is running, so the start is refused, and M is not affected.
  start_replica("A", role::master);
  ASSERT_TRUE(is_refused("A"));
  EXPECT_NE(cluster_.last_event_message("A", event_kind::start_refused).find("holds acknowledged changes"),
            std::string::npos);
  join("A");
  EXPECT_TRUE(cluster_.is("M", phase::serving));
  EXPECT_EQ(cluster_.at("A").machine->published.size(), 3U);

  cluster_.crash("M");
  cluster_.crash("B");
  start_replica("A", role::master);
  EXPECT_TRUE(serves("A"));
}

TEST_F(start, as_master_by_mistake_in_a_grid_without_changes_does_not_depose_the_master_later) {
  start_replica("M", role::master);
  ASSERT_TRUE(serves("M"));
  join("A");
  cluster_.crash("M");
  cluster_.crash("A");
  serve_briefly("A");
  start_replica("M", role::master);
  ASSERT_TRUE(serves("M"));
  start_replica("A", role::slave);
  EXPECT_TRUE(becomes_active("A"));
  EXPECT_TRUE(cluster_.is("M", phase::serving));
}

// A replica that begins a term as master and then restarts as a slave *undoes* that term, unless it has committed a
// change in the term or a slave has followed it.
TEST_F(start, as_slave_undoes_only_the_term_that_it_began_as_master_by_mistake) {
  start_master_and_slave();
  join("B");
  cluster_.crash("M");
  start_replica("A", role::master);
  ASSERT_TRUE(serves("A") && becomes_active("B"));
  cluster_.run(seconds{1});
  const term known_term = term_of("B");
  cluster_.crash("B");
  cluster_.crash("A");
  serve_briefly("B");
  start_replica("B", role::slave);
  cluster_.run(seconds{1});
  EXPECT_EQ(term_of("B"), known_term);
  start_replica("M", role::master);
  EXPECT_TRUE(is_refused("M")) << "B still knows the term of the master that took over";
}

TEST_F(start, as_slave_keeps_the_term_that_it_began_as_master_if_a_slave_has_followed_that_term) {
  start_master_and_slave();
  for (const char* name : {"B", "C"}) {
    join(name);
  }
  cluster_.crash("M");
  cluster_.crash("C");
  start_replica("A", role::master);
  ASSERT_TRUE(serves("A") && becomes_active("B"));
  cluster_.run(seconds{1});
  cluster_.crash("A");
  cluster_.crash("B");
  start_replica("A", role::slave);
  start_replica("C", role::master);
  ASSERT_TRUE(is_refused("C")) << "C knows only term 1, and A has not undone term 2, because B has followed it";
  start_replica("C", role::master, /*force=*/true);
  ASSERT_TRUE(serves("C"));
  EXPECT_EQ(term_of("C").number, 3U);
  start_replica("B", role::slave);
  EXPECT_TRUE(becomes_active("B"));
}

TEST_F(start, as_third_master_is_not_refused_for_changes_that_the_first_master_committed_alone) {
  start_master_and_slave();
  join("B");
  cluster_.crash("A");
  cluster_.crash("B");
  commit_alone_and_crash();
  start_replica("A", role::master);
  ASSERT_TRUE(serves("A"));
  join("B");
  cluster_.crash("A");
  start_replica("M", role::slave);
  start_replica("B", role::master);
  ASSERT_TRUE(serves("B")) << cluster_.last_event_message("B", event_kind::start_refused);
  ASSERT_TRUE(becomes_active("M"));
  EXPECT_EQ(cluster_.at("M").tails.size(), 1U);
}

TEST_F(start, that_is_refused_or_read_only_deposes_no_master) {
  for (const bool has_written : {false, true}) {
    SCOPED_TRACE(has_written);
    cluster_ = cluster{};
    start_master_and_slave();
    join("B");
    cluster_.crash("A");
    cluster_.cut("A", "M");
    cluster_.cut("A", "B");
    start_replica("A", role::master);
    ASSERT_TRUE(serves("A"));
    if (has_written) cluster_.propose("A", "apart=1");
    cluster_.run(seconds{1});
    cluster_.crash("A");
    cluster_.heal_all();
    cluster_.propose("M", "c=1");
    cluster_.run(seconds{1});
    start_replica("A", role::master);
    ASSERT_TRUE(is_refused("A"));
    EXPECT_NE(cluster_.last_event_message("A", event_kind::start_refused).find("'M'"), std::string::npos)
        << "it names M, not its slave";
    auto options = cluster::defaults("A", role::master);
    options.read_only = options.force = true;
    cluster_.start(options);
    ASSERT_TRUE(serves_read_only("A"));
    cluster_.run(seconds{30});
    EXPECT_TRUE(cluster_.is("M", phase::serving));
  }
}

TEST_F(start, again_after_force_is_refused_when_the_others_have_newer_changes) {
  start_master_and_slave();
  join("B");
  cluster_.crash("B");
  cluster_.cut("B", "M");
  cluster_.cut("B", "A");
  start_replica("B", role::master, /*force=*/true);
  ASSERT_TRUE(serves("B"));
  cluster_.propose("B", "apart=1");
  cluster_.run(seconds{1});
  cluster_.crash("B");
  cluster_.heal_all();
  cluster_.propose("M", "c=1");
  cluster_.run(seconds{2});
  start_replica("B", role::master);
  EXPECT_TRUE(is_refused("B"));
  EXPECT_TRUE(cluster_.is("M", phase::serving));
}

TEST_F(start, again_after_force_needs_no_force_when_the_others_have_made_no_changes_since) {
  start_master_and_slave();
  join("B");
  cluster_.crash("B");
  cluster_.propose("M", "c=1");
  cluster_.run(seconds{2});
  cluster_.crash("M");
  start_replica("B", role::master, /*force=*/true);
  ASSERT_TRUE(serves("B"));
  cluster_.run(seconds{5});
  ASSERT_TRUE(cluster_.is("A", phase::refused));
  const term forced_term = term_of("B");
  cluster_.crash("B");
  start_replica("B", role::master);
  ASSERT_TRUE(serves("B"));
  EXPECT_EQ(term_of("B"), forced_term);
}

TEST_F(start, again_of_a_promoted_master_is_not_refused_for_changes_that_the_old_master_committed_alone) {
  start_master_and_slave();
  cluster_.crash("A");
  commit_alone_and_crash();
  start_replica("A", role::master);
  ASSERT_TRUE(serves("A"));
  cluster_.propose("A", "new=1");
  cluster_.run(seconds{2});
  cluster_.crash("A");
  start_replica("M", role::slave);
  start_replica("A", role::master);
  ASSERT_TRUE(serves("A"));
  ASSERT_TRUE(becomes_active("M"));
  EXPECT_EQ(cluster_.at("M").tails.size(), 1U);
}

TEST_F(start, by_force_in_read_only_mode_serves_an_old_database_beside_the_running_master) {
  start_master_and_slave();
  cluster_.nodes()["copy"].disk = cluster_.at("A").disk;
  cluster_.propose("M", "c=1");
  cluster_.run(seconds{2});
  auto options = cluster::defaults("copy", role::master);
  options.read_only = true;
  cluster_.start(options);
  ASSERT_TRUE(is_refused("copy"));
  EXPECT_NE(cluster_.last_event_message("copy", event_kind::start_refused).find("--readonly and --force"),
            std::string::npos);
  options.force = true;
  cluster_.start(options);
  ASSERT_TRUE(serves_read_only("copy"));
  cluster_.run(seconds{30});
  EXPECT_TRUE(cluster_.is("M", phase::serving));
  EXPECT_TRUE(cluster_.is("A", phase::active));
}

TEST_F(start, is_refused_while_the_master_of_the_term_is_running) {
  start_master_and_slave();
  cluster_.crash("A");
  start_replica("A", role::master);
  ASSERT_TRUE(is_refused("A"));
  EXPECT_NE(cluster_.last_event_message("A", event_kind::start_refused).find("running as the master"),
            std::string::npos);
  EXPECT_TRUE(cluster_.is("M", phase::serving));
}

TEST_F(start, is_refused_while_a_replica_with_its_name_runs_even_with_force) {
  auto options = cluster::defaults("A", role::master);
  options.force = true;
  prng random{7};
  key_value_machine machine;
  auto created = replica::make(options, {}, machine, random, cluster_.now());
  ASSERT_TRUE(created);
  ready effects = (*created)->poll_ready(cluster_.now());
  ASSERT_TRUE(effects.search);
  self_description other;
  other.name = "A";
  other.incarnation = uuid::random(random);
  (*created)->handle_message(peer_id{1}, description{effects.search->question.round, other}, cluster_.now());
  (*created)->handle_search(effects.search->question.round, search_events::complete{}, cluster_.now());
  EXPECT_EQ((*created)->basic_status().phase, phase::start_refused);
}

TEST_F(start, of_a_promoted_slave_under_its_masters_name_reports_that_the_old_master_does_not_answer) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.crash("A");
  cluster_.nodes()["M"].disk = cluster_.at("A").disk;
  start_replica("M", role::master);
  ASSERT_TRUE(serves("M"));
  EXPECT_NE(cluster_.last_event_message("M", event_kind::startup_unanswered).find("'M'"), std::string::npos);
}

TEST_F(start, of_a_fresh_master_beside_replicas_with_data_is_refused) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.at("M").disk.live_copy = {};  // its disk was lost
  start_replica("M", role::master);
  ASSERT_TRUE(is_refused("M"));
  EXPECT_NE(cluster_.last_event_message("M", event_kind::start_refused).find("--initdb-from-replica A"),
            std::string::npos);
}

TEST_F(start, by_force_begins_a_term_above_all_others_and_the_running_master_steps_down) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.crash("A");
  start_replica("A", role::master);
  ASSERT_TRUE(serves("A"));
  start_replica("M", role::master, /*force=*/true);
  ASSERT_TRUE(serves("M"));
  EXPECT_EQ(term_of("M").number, 3U);
  ASSERT_TRUE(becomes_active("A"));
  const auto ticket = cluster_.propose("A", "x=1");
  EXPECT_EQ(cluster_.answer("A", ticket)->error().code, errc::not_master);
}

TEST_F(start, of_a_restored_database_begins_a_new_term) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.crash("A");
  auto& meta = *cluster_.at("M").disk.live_copy.meta;
  meta = *mark_restored(meta);
  start_replica("M", role::master);
  ASSERT_TRUE(serves("M"));
  EXPECT_EQ(term_of("M").number, 2U);
}

TEST_F(start, as_master_begins_a_new_term_if_the_former_master_ran_as_slave_in_between) {
  start_master_and_slave();
  cluster_.crash("A");
  cluster_.crash("M");
  start_replica("M", role::slave);
  cluster_.run(seconds{1});
  cluster_.crash("M");
  start_replica("M", role::master);
  ASSERT_TRUE(serves("M"));
  EXPECT_EQ(term_of("M").number, 2U);
}

TEST_F(start, is_refused_when_the_storage_is_full) {
  cluster_.start(cluster::defaults("M", role::slave));
  cluster_.crash("M");
  cluster_.at("M").disk.commit_error = error{errc::storage_full, "the disk is full"};
  start_replica("M", role::master);
  ASSERT_TRUE(is_refused("M"));
  EXPECT_NE(cluster_.last_event_message("M", event_kind::start_refused).find("the disk is full"), std::string::npos);
}

TEST_F(start, of_a_former_master_as_slave_continues_when_the_storage_is_full) {
  start_master_and_slave();
  cluster_.crash("M");
  cluster_.at("M").disk.commit_error = error{errc::storage_full, "the disk is full"};
  start_replica("M", role::slave);
  cluster_.run(seconds{1});
  EXPECT_TRUE(cluster_.is("M", phase::searching));
  EXPECT_EQ(cluster_.at("M").machine->published.size(), 2U);
}

TEST_F(start, with_invalid_options_fails) {
  options nameless = cluster::defaults("", role::master);
  EXPECT_FALSE(cluster_.start(nameless));
  options reversed_versions = cluster::defaults("M", role::master);
  reversed_versions.versions = {/*min=*/3, /*max=*/2};
  EXPECT_FALSE(cluster_.start(reversed_versions));
}

}  // namespace
}  // namespace muster::grid::replication::testing
