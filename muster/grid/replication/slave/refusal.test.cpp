#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::replication::testing {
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
  newer_slave.from.versions = {2, 9};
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
        const auto master = cluster_.at("A").replica->current_master();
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

}  // namespace
}  // namespace muster::replication::testing
