#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class refusals : public ::testing::Test {
 protected:
  void SetUp() override {
    start_replica("M", role::master);
    ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("M", phase::serving); }, seconds{5}));
    start_replica("A", role::slave);
    ASSERT_TRUE(becomes_active("A"));
  }
  void start_replica(const std::string& name, role own_role, bool force = false) {
    auto options = cluster::defaults(name, own_role);
    options.force = force;
    cluster_.start(options);
  }
  bool becomes_active(const std::string& name) {
    return cluster_.run_until([&] { return cluster_.is(name, phase::active); }, seconds{30});
  }
  /// Sends `request` to the master M from a fake peer. Returns M's answer, if that has the type `Answer`.
  template <typename Answer>
  std::optional<Answer> answer_to(open request) {
    cluster_.sent_to_unknown_peers.clear();
    cluster_.inject("M", peer_id{1'000'000}, request);
    for (const auto& sent : cluster_.sent_to_unknown_peers) {
      if (const auto* answer = std::get_if<Answer>(&sent.content)) return *answer;
    }
    return std::nullopt;
  }
  open open_request(const std::string& name, history own_history = {}) {
    open out;
    out.attempt = 1;
    out.from.name = name;
    out.from.incarnation = uuid::random(random_);
    out.from.history = std::move(own_history);
    out.from.versions = {1, 1};
    return out;
  }
  /// Promotes both A and M from slave to master while they cannot reach each other. Each begins its own term 2.
  void make_split_brain() {
    cluster_.propose("M", "a=1");
    cluster_.run(seconds{2});
    cluster_.stop("A");
    cluster_.stop("M");
    cluster_.cut("A", "M");
    start_replica("M", role::slave);  // a former slave begins a new term when it starts as master
    cluster_.run(milliseconds{100});
    start_replica("M", role::master);
    start_replica("A", role::master);
    ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::serving) && cluster_.is("M", phase::serving); },
                                   seconds{10}));
    cluster_.propose("M", "from=m");
    cluster_.propose("A", "from=a");
  }

  cluster cluster_;
  prng random_{99};
};

TEST_F(refusals, a_slave_with_another_database_is_refused_and_keeps_its_data_and_both_sides_log_it) {
  cluster_.propose_together("M", {"one=1", "two=2"});  // an empty master is never suggested as the source of a copy
  cluster_.cut("X", "M");
  cluster_.cut("X", "A");
  start_replica("X", role::master);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("X", phase::serving); }, seconds{5}));
  cluster_.propose("X", "own=1");
  cluster_.stop("X");
  cluster_.heal_all();
  start_replica("X", role::slave);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("X", phase::refused); }, seconds{5}));
  for (const auto& event_text : {cluster_.last_event_message("X", event_kind::refused_by_master),
                                 cluster_.last_event_message("M", event_kind::slave_refused)}) {
    EXPECT_NE(event_text.find("muster replicas rejoin"), std::string::npos) << "both logs say what to do";
  }
  EXPECT_EQ(cluster_.at("X").machine->published.size(), 1U);

  history foreign_history = cluster_.at("X").replica->history();
  const auto answer = answer_to<refused>(open_request("Y", foreign_history));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->reason, refusal::other_database);
  EXPECT_NE(cluster_.last_event_message("M", event_kind::slave_refused).find("muster replicas rejoin"),
            std::string::npos);
}

TEST_F(refusals, a_second_replica_with_the_same_name_is_refused_until_the_first_is_gone) {
  const auto answer = answer_to<refused>(open_request("A"));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->reason, refusal::duplicate_name);
  EXPECT_NE(answer->message.find("ReplicaName"), std::string::npos);
  cluster_.crash("A");
  EXPECT_TRUE(answer_to<opened>(open_request("A")));
}

TEST_F(refusals, a_slave_with_the_masters_name_is_refused) {
  const auto answer = answer_to<refused>(open_request("M"));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->reason, refusal::duplicate_name);
}

TEST_F(refusals, a_restarted_slave_is_admitted_as_soon_as_its_old_session_times_out) {
  cluster_.crash("A", /*connections_break=*/false);  // as in a power cut
  start_replica("A", role::slave);
  ASSERT_TRUE(becomes_active("A"));
  EXPECT_LE(cluster_.now().time_since_epoch(), seconds{20});
}

TEST_F(refusals, only_a_master_can_be_followed_but_any_replica_with_data_can_be_copied) {
  open request = open_request("B");
  cluster_.sent_to_unknown_peers.clear();
  cluster_.inject("A", peer_id{1'000'000}, request);
  ASSERT_EQ(cluster_.sent_to_unknown_peers.size(), 1U);
  EXPECT_EQ(std::get<refused>(cluster_.sent_to_unknown_peers[0].content).reason, refusal::not_master);
  request.purpose = open_purpose::copy;
  cluster_.sent_to_unknown_peers.clear();
  cluster_.inject("A", peer_id{1'000'000}, request);
  ASSERT_EQ(cluster_.sent_to_unknown_peers.size(), 1U);
  EXPECT_EQ(std::get<opened>(cluster_.sent_to_unknown_peers[0].content).plan, catch_up_plan::snapshot);
}

TEST_F(refusals, the_highest_common_version_is_used) {
  auto options = cluster::defaults("M", role::master);
  options.versions = {1, 3};
  cluster_.start(options);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("M", phase::serving); }, seconds{5}));
  open older_slave = open_request("B");
  older_slave.from.versions = {1, 2};
  EXPECT_EQ(answer_to<opened>(older_slave)->version, 2);
  open newer_slave = open_request("C");
  newer_slave.from.versions = {2, 9};
  EXPECT_EQ(answer_to<opened>(newer_slave)->version, 3);
}

TEST_F(refusals, a_refusal_for_lack_of_a_common_version_names_the_replica_to_upgrade) {
  open older_slave = open_request("B");
  older_slave.from.versions = {0, 0};
  const auto answer = answer_to<refused>(older_slave);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->reason, refusal::no_common_version);
  EXPECT_NE(answer->message.find("Upgrade 'B'"), std::string::npos);
  open newer_slave = open_request("C");
  newer_slave.from.versions = {3, 9};
  EXPECT_NE(answer_to<refused>(newer_slave)->message.find("Upgrade 'M'"), std::string::npos);
}

TEST_F(refusals, a_slave_that_knows_a_higher_term_makes_the_master_step_down) {
  history with_higher_term = cluster_.at("M").replica->history();
  with_higher_term.terms.begin({.number = 2, .id = uuid::random(random_)}, serial{1});
  const auto answer = answer_to<refused>(open_request("B", with_higher_term));
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->reason, refusal::stepped_down);
  EXPECT_TRUE(cluster_.is("M", phase::stepped_down));
  const auto ticket = cluster_.propose("M", "x=1");
  EXPECT_EQ(cluster_.answer("M", ticket)->error().code, errc::not_master);
}

TEST_F(refusals, a_slave_ignores_a_master_of_a_lower_term) {
  cluster_.propose("M", "a=1");
  cluster_.run(seconds{2});
  cluster_.crash("M");
  cluster_.crash("A");
  start_replica("A", role::master);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::serving); }, seconds{10}));
  start_replica("B", role::slave);
  ASSERT_TRUE(becomes_active("B"));
  cluster_.crash("A");
  cluster_.cut("M", "B");
  start_replica("M", role::master);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("M", phase::serving); }, seconds{10}));
  // The real M would step down as soon as it met B, so a fake peer plays an M that has not heard of term 2. B accepts
  // a `description` only if it repeats the round number of B's `describe`. The fake peer never gets that `describe`, so
  // it tries many round numbers.
  self_description old_master;
  old_master.name = "M";
  old_master.incarnation = uuid::random(random_);
  old_master.role = role::master;
  old_master.phase = phase::serving;
  old_master.history = cluster_.at("M").replica->history();
  const peer_id fake_peer{1'000'000};
  ASSERT_TRUE(cluster_.run_until(
      [&] {
        for (const auto& sent : std::exchange(cluster_.sent_to_unknown_peers, {})) {
          if (const auto* request = std::get_if<open>(&sent.content)) {
            opened reply;
            reply.attempt = request->attempt;
            reply.from = old_master;
            cluster_.inject("B", fake_peer, reply);
          }
        }
        for (std::uint64_t round = 1; round < 200; ++round) {
          cluster_.inject("B", fake_peer, description{round, old_master});
        }
        return cluster_.is("B", phase::refused);
      },
      seconds{60}));
  EXPECT_NE(cluster_.last_event_message("B", event_kind::refused_master).find("Restart 'M' as a slave"),
            std::string::npos);
}

TEST_F(refusals, split_brain_is_found_at_the_first_contact_and_both_stop) {
  make_split_brain();
  cluster_.heal_all();
  ASSERT_TRUE(cluster_.run_until(
      [&] { return cluster_.is("A", phase::stepped_down) && cluster_.is("M", phase::stepped_down); }, seconds{30}));
  EXPECT_NE(cluster_.last_event_message("A", event_kind::stepped_down).find("--force"), std::string::npos);
  EXPECT_EQ(cluster_.at("A").machine->published.at("from").value, "a");
  EXPECT_EQ(cluster_.at("M").machine->published.at("from").value, "m");
}

TEST_F(refusals, split_brain_is_resolved_by_following_the_advice_in_the_message) {
  make_split_brain();
  cluster_.heal_all();
  ASSERT_TRUE(cluster_.run_until(
      [&] { return cluster_.is("A", phase::stepped_down) && cluster_.is("M", phase::stepped_down); }, seconds{30}));
  cluster_.stop("M");
  start_replica("A", role::master, /*force=*/true);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("A", phase::serving); }, seconds{10}));
  EXPECT_EQ(cluster_.at("A").replica->history().terms.current().number, 3U);
  // M confirmed the change "from=m" to its caller while no other replica had it. The operator has chosen A as master,
  // so M drops that change, but saves it to a file. `tails` has one element for each such file.
  start_replica("M", role::slave);
  ASSERT_TRUE(becomes_active("M"));
  ASSERT_EQ(cluster_.at("M").tails.size(), 1U);
  EXPECT_EQ(cluster_.at("M").machine->published, cluster_.at("A").machine->published);
}

TEST_F(refusals, a_slave_leaves_its_master_for_one_of_a_higher_term) {
  // B becomes master while it cannot reach M. Then A learns of B.
  start_replica("B", role::slave);
  ASSERT_TRUE(becomes_active("B"));
  cluster_.run(seconds{2});
  cluster_.stop("B");
  cluster_.cut("B", "M");
  auto options = cluster::defaults("B", role::master);
  options.force = true;
  cluster_.start(options);
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.is("B", phase::serving); }, seconds{10}));
  ASSERT_TRUE(cluster_.run_until(
      [&] {
        const auto master = cluster_.at("A").replica->basic_status().master;
        return master && master->name == "B" && cluster_.is("A", phase::active);
      },
      seconds{60}));
  const auto ticket = cluster_.propose("B", "new=1");
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.answer("B", ticket) != nullptr; }, seconds{3}));
  EXPECT_EQ(cluster_.at("A").machine->published.count("new"), 1U);
}

TEST_F(refusals, of_a_slave_are_reported_once_not_at_every_attempt) {
  history foreign_history = cluster_.at("M").replica->history();
  foreign_history.database = uuid::random(random_);
  for (int i = 0; i < 5; ++i) {
    (void)answer_to<refused>(open_request("Z", foreign_history));
  }
  const auto report_count = std::ranges::count_if(
      cluster_.at("M").events, [](const event& event) { return event.kind == event_kind::slave_refused; });
  EXPECT_EQ(report_count, 1);
}

TEST_F(refusals, a_starting_master_can_neither_be_followed_nor_copied) {
  start_replica("M", role::master);
  open request = open_request("B");
  EXPECT_EQ(answer_to<refused>(request).value().reason, refusal::not_ready);
  request.purpose = open_purpose::copy;
  EXPECT_EQ(answer_to<refused>(request).value().reason, refusal::not_ready);
}

TEST_F(refusals, a_slave_beyond_the_limit_of_sessions_is_refused_until_another_leaves) {
  for (std::size_t i = 1; i < options{}.sessions_max; ++i) {
    ASSERT_TRUE(answer_to<opened>(open_request(std::to_string(i))));
  }
  EXPECT_EQ(answer_to<refused>(open_request("B")).value().reason, refusal::not_ready);
  cluster_.crash("A");
  EXPECT_TRUE(answer_to<opened>(open_request("B")));
}

TEST_F(refusals, a_master_remembers_a_bounded_number_of_refused_replicas) {
  for (int i = 1; i <= 100; ++i) {
    open request = open_request(std::to_string(i));
    request.from.versions = {200, 200};
    ASSERT_TRUE(answer_to<refused>(request));
  }
  const auto remembered = cluster_.at("M").replica->health(cluster_.now()).recent_refusals;
  EXPECT_LE(remembered.size(), 64U);
  EXPECT_TRUE(remembered.contains("100"));
}

TEST_F(refusals, a_slave_that_acknowledges_a_change_that_the_master_lacks_loses_its_session) {
  const history own = cluster_.at("M").replica->history();
  const auto granted = answer_to<opened>(open_request("B", own)).value();
  cluster_.inject("M", peer_id{1'000'000}, appended{.session = granted.session, .last = lineage::next(own.last)});
  EXPECT_EQ(std::get<closed>(cluster_.sent_to_unknown_peers.back().content).reason, refusal::cannot_apply);
  EXPECT_EQ(cluster_.at("M").replica->history(), own);
}

TEST_F(refusals, a_change_is_refused_while_too_many_bytes_are_waiting) {
  auto limited = cluster::defaults("M", role::master);
  limited.proposal_bytes_max = 6;
  cluster_.start(limited);
  cluster_.run(seconds{5});
  const auto calls = cluster_.propose_together("M", {"a=1", "b=2", "c=3"});
  cluster_.run(seconds{1});
  const auto again = cluster_.propose("M", "d=4");
  cluster_.run(seconds{1});
  const auto& answers = cluster_.at("M").answers;
  EXPECT_EQ(answers.at(calls[1]), serial{2});
  ASSERT_FALSE(answers.at(calls[2]));
  EXPECT_EQ(answers.at(calls[2]).error().code, errc::limit_exceeded);
  EXPECT_EQ(answers.at(again), serial{3});
}

TEST_F(refusals, a_change_whose_commit_ends_after_the_master_has_stepped_down_has_an_unknown_outcome) {
  cluster_.run(seconds{3});
  cluster_.faults.commit_time_max = milliseconds{10};
  const auto call = cluster_.propose("M", "a=1");
  ASSERT_TRUE(cluster_.at("M").storing);
  auto successor = open_request("B", cluster_.at("A").replica->history()).from;
  successor.role = role::master;
  successor.phase = phase::serving;
  successor.history.terms.begin({.number = 2, .id = uuid::random(random_)}, serial{1});
  cluster_.inject("M", peer_id{1'000'000}, describe{.round = 1, .from = successor});
  cluster_.run(seconds{1});
  ASSERT_FALSE(cluster_.at("M").answers.at(call));
  EXPECT_EQ(cluster_.answer("M", call)->error().code, errc::outcome_unknown);
}

TEST_F(refusals, a_change_whose_commit_ends_after_the_master_has_stopped_has_an_unknown_outcome) {
  cluster_.run(seconds{3});
  cluster_.faults.commit_time_max = milliseconds{10};
  const auto call = cluster_.propose("M", "a=1");
  ASSERT_TRUE(cluster_.at("M").storing);
  cluster_.at("M").replica->handle_stop(cluster_.now());
  cluster_.run(seconds{1});
  EXPECT_TRUE(cluster_.at("A").machine->published.empty());
  ASSERT_FALSE(cluster_.at("M").answers.at(call));
  EXPECT_EQ(cluster_.answer("M", call)->error().code, errc::outcome_unknown);
}

TEST_F(refusals, a_replica_does_not_start_with_a_limit_of_zero_or_a_nameless_source) {
  for (const auto limit : {&options::batch_changes_max, &options::message_bytes_max, &options::snapshot_window_chunks,
                           &options::sessions_max}) {
    auto limited = cluster::defaults("B", role::slave);
    limited.*limit = 0;
    EXPECT_FALSE(cluster_.start(limited));
    limited.*limit = 1;
    EXPECT_TRUE(cluster_.start(limited));
  }
  auto copying = cluster::defaults("B", role::slave);
  copying.initdb_from_replica = "";
  EXPECT_FALSE(cluster_.start(copying));
}

/// The test plays the masters. "A" has the data of the first term, and "B" has none.
class a_slave_of_played_masters : public refusals {
 protected:
  self_description own_master() {
    auto out = open_request("M", cluster_.at("A").replica->history()).from;
    out.role = role::master;
    out.phase = phase::serving;
    return out;
  }
  /// Its term has the same number as that of `own_master`.
  self_description rival(const std::string& name) {
    auto out = own_master();
    out.name = name;
    out.history.terms = {};
    out.history.terms.begin({.number = 1, .id = uuid::random(random_)}, serial{1});
    return out;
  }
  /// Starts `slave`, and answers its first search from the peers 100, 101 and so on. Returns the one that it asks.
  std::optional<peer_id> choice_of(const std::string& slave, const std::vector<self_description>& masters) {
    cluster_.crash("M");
    start_replica(slave, role::slave);
    cluster_.sent_to_unknown_peers.clear();
    std::uint64_t peer = 100;
    for (const auto& master : masters) cluster_.inject(slave, peer_id{peer++}, description{.round = 1, .from = master});
    cluster_.run(milliseconds{10});
    if (cluster_.sent_to_unknown_peers.empty()) return std::nullopt;
    return cluster_.sent_to_unknown_peers.back().to;
  }
  void grant_session(std::uint8_t version, catch_up_plan plan) {
    const auto master = own_master();
    ASSERT_EQ(choice_of("B", {master}), peer_id{100});
    cluster_.inject("B", peer_id{100}, opened{/*attempt=*/1, session_id{5}, version, plan, master, /*replicas=*/{}});
  }
  void expect_closed(refusal reason, const std::string& words) {
    const auto& farewell = std::get<closed>(cluster_.sent_to_unknown_peers.back().content);
    EXPECT_EQ(farewell.reason, reason);
    EXPECT_NE(farewell.message.find(words), std::string::npos) << farewell.message;
    EXPECT_FALSE(cluster_.at("B").replica->basic_status().has_database);
  }
};

TEST_F(a_slave_of_played_masters, follows_neither_of_two_unknown_ones_with_the_same_term_number) {
  EXPECT_FALSE(choice_of("B", {rival("X"), rival("Y")}));
  EXPECT_NE(cluster_.at("B").replica->status().status_message.find("cannot know which one to follow"), std::string::npos);
}

TEST_F(a_slave_of_played_masters, prefers_its_own_to_rivals_with_the_same_term_number) {
  EXPECT_EQ(choice_of("A", {own_master(), rival("X"), rival("Y")}), peer_id{100});
  EXPECT_EQ(choice_of("A", {rival("X"), own_master(), rival("Y")}), peer_id{101});
}

TEST_F(a_slave_of_played_masters, prefers_its_own_even_if_two_rivals_answer_first) {
  EXPECT_EQ(choice_of("A", {rival("X"), rival("Y"), own_master()}), peer_id{102});
}

TEST_F(a_slave_of_played_masters, refuses_a_session_in_a_version_that_it_lacks) {
  grant_session(/*version=*/200, catch_up_plan::snapshot);
  expect_closed(refusal::no_common_version, "version");
}

TEST_F(a_slave_of_played_masters, refuses_to_catch_up_from_the_log_without_a_database) {
  grant_session(/*version=*/1, catch_up_plan::log);
  expect_closed(refusal::cannot_apply, "would continue after");
}

TEST_F(a_slave_of_played_masters, refuses_a_snapshot_of_another_term_than_the_sessions) {
  grant_session(/*version=*/1, catch_up_plan::snapshot);
  snapshot_chunk chunk;
  chunk.session = session_id{5};
  chunk.is_last = true;
  chunk.history = rival("X").history;
  cluster_.inject("B", peer_id{100}, chunk);
  expect_closed(refusal::cannot_apply, "its term differs");
}

TEST_F(a_slave_of_played_masters, ignores_changes_while_it_awaits_a_snapshot) {
  grant_session(/*version=*/1, catch_up_plan::snapshot);
  append early;
  early.session = session_id{5};
  early.master_term = own_master().history.terms.current();
  early.entries.push_back({serial{1}, shared_bytes{text("a=1")}});
  early.active = true;
  cluster_.inject("B", peer_id{100}, early);
  EXPECT_TRUE(cluster_.is("B", phase::catching_up));
  EXPECT_TRUE(cluster_.at("B").machine->published.empty());
}

}  // namespace
}  // namespace muster::grid::replication::testing
