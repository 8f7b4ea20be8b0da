#include <gmock/gmock.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using namespace std::chrono_literals;

/// Plain registries on the machines "a", "b" and "c". The one on "a" is named Master.
class an_old_master : public ::testing::Test, public cluster {
 public:
  an_old_master() {
    boot("a", "Master");
    boot("b", "b");
    boot("c", "c");
    run(5s);
    change("a", "one=1");
  }

  void boot(const std::string& machine, const std::string& name) {
    auto settings = defaults(name, name == "Master" ? role::master : role::slave);
    settings.master_name = "Master";
    settings.report = text(machine);
    settings.log_bytes_max = settings.log_bytes_hard_max = 1000;
    start_on(machine, settings);
  }
  void change(const std::string& machine, const std::string& content) {
    const auto call = propose(machine, content);
    run(3s);
    EXPECT_TRUE(answer(machine, call) != nullptr && answer(machine, call)->has_value()) << content;
  }
  void start_partition() {
    cut("a", "b");
    cut("a", "c");
    run(5s);
  }
  void promote_b() {
    promote("b", "b");
    run(15s);
    EXPECT_TRUE(is("b", phase::serving));
  }
  void restart_b_as_master() {
    boot("b", "Master");
    run(15s);
  }
  void meet() {
    heal_all();
    run(20s);
  }
  replica& old() { return *at("a").replica; }
  std::string problem_at_b() { return at("b").replica->health(now()).open_conflicts["Master"]; }
};

TEST_F(an_old_master, that_was_partitioned_saves_its_changes_and_follows_without_a_restart) {
  start_partition();
  change("a", "own=1");
  promote_b();
  change("b", "two=2");
  meet();
  EXPECT_TRUE(is("a", phase::active));
  EXPECT_EQ(at("a").machine->published, at("b").machine->published);
  EXPECT_TRUE(at("a").tails.at(0).needs_decision);
  EXPECT_FALSE(old().basic_status().is_stale);
  EXPECT_EQ(old().status().status_message + problem_at_b(), "");
}

TEST_F(an_old_master, follows_in_each_order_of_boots) {
  crash("a");
  promote_b();
  std::map<std::string, memory_store::copy> disks;
  std::vector<std::string> order{"a", "b", "c"};
  for (const auto& machine : order) disks[machine] = at(machine).disk.live_copy;
  do {
    for (const auto pause : {0s, 20s}) {
      for (const auto& machine : order) crash(machine);
      for (const auto& machine : order) {
        at(machine).disk.live_copy = disks[machine];
        boot(machine, machine == "a" ? "Master" : machine);
        run(pause);
      }
      meet();
      EXPECT_TRUE(is("a", phase::active) && is("b", phase::serving) && is("c", phase::active))
          << order[0] << order[1] << pause.count();
    }
  } while (std::ranges::next_permutation(order).found);
}

TEST_F(an_old_master, does_not_undo_a_promotion_that_had_no_change_and_no_slave) {
  crash("a");
  crash("c");
  promote_b();
  crash("b");
  boot("a", "Master");
  run(5s);
  boot("b", "b");
  meet();
  EXPECT_TRUE(is("a", phase::active) && is("b", phase::serving));
}

TEST_F(an_old_master, that_has_missed_its_successor_at_a_common_start_takes_no_change) {
  start_partition();
  promote_b();
  heal_all();
  old().handle_listening(now());
  const auto call = propose("a", "lost=1");
  run(1s);
  EXPECT_EQ(answer("a", call)->error().code, errc::not_master);
}

TEST_F(an_old_master, takes_no_first_change_if_its_successor_has_started_just_after_its_search) {
  start_partition();
  promote_b();
  old().handle_listening(now());
  run(5s);
  heal_all();
  const auto call = propose("a", "lost=1");
  run(1s);
  EXPECT_EQ(answer("a", call)->error().code, errc::not_master);
}

TEST_F(an_old_master, with_its_successors_name_sends_clients_on_while_that_runs_and_is_its_problem) {
  start_partition();
  restart_b_as_master();
  meet();
  EXPECT_TRUE(is("a", phase::stepped_down));
  ASSERT_TRUE(old().basic_status().better_replica);
  EXPECT_EQ(old().basic_status().better_replica->report, text("b"));
  EXPECT_THAT(problem_at_b(), ::testing::HasSubstr("ReplicaName"));
  crash("b");
  crash("c");
  meet();
  EXPECT_TRUE(old().basic_status().is_stale && !old().basic_status().better_replica);
}

TEST_F(an_old_master, sends_no_clients_to_a_rival_that_will_step_down_too) {
  crash("a");
  cut("b", "c");
  boot("c", "Master");
  restart_b_as_master();
  describe announcement;
  announcement.from.name = "Master";
  announcement.from.role = role::master;
  announcement.from.phase = phase::serving;
  announcement.from.history = at("c").replica->history();
  at("b").replica->handle_message(peer_id{99}, announcement, now());
  EXPECT_TRUE(is("b", phase::stepped_down));
  EXPECT_FALSE(at("b").replica->basic_status().better_replica);
}

TEST_F(an_old_master, that_cannot_save_all_its_changes_keeps_them_and_is_its_successors_problem) {
  start_partition();
  for (const auto* key : {"w=", "x=", "y=", "z="}) change("a", key + std::string(600, '.'));
  promote_b();
  meet();
  EXPECT_TRUE(at("a").machine->published.contains("w"));
  ASSERT_TRUE(old().basic_status().better_replica);
  EXPECT_EQ(old().basic_status().better_replica->name, "b");
  EXPECT_THAT(problem_at_b(), ::testing::HasSubstr("cannot save"));
}

TEST_F(an_old_master, is_not_deposed_by_the_word_of_a_node) {
  old().handle_later_term("a node knows term 2", now());
  change("a", "two=2");
  EXPECT_TRUE(old().basic_status().is_stale);
  EXPECT_EQ(old().status().status_message, "a node knows term 2");
}

TEST_F(an_old_master, serves_again_when_the_original_files_are_back_and_nothing_has_changed) {
  start_partition();
  restart_b_as_master();
  meet();
  boot("b", "b");
  meet();
  EXPECT_TRUE(is("a", phase::serving) && is("b", phase::active) && is("c", phase::active));
}

TEST_F(an_old_master, is_told_first_how_to_keep_the_changes_of_a_successor_that_is_a_slave_again) {
  crash("a");
  restart_b_as_master();
  change("b", "two=2");
  boot("b", "b");
  boot("a", "Master");
  meet();
  EXPECT_TRUE(is("a", phase::start_refused));
  EXPECT_THAT(old().status().status_message,
              ::testing::ContainsRegex("--initdb-from-replica [bc].*--force would give up"));
}

TEST_F(an_old_master, does_not_store_a_replica_that_it_has_forgotten_during_its_start) {
  crash("c");
  const auto known = old().meta().known_replicas;
  const auto gone = std::ranges::find(known, "c", &replica_info::name);
  ASSERT_NE(gone, known.end());
  boot("a", "Master");
  ASSERT_TRUE(is("a", phase::asking));
  old().forget_replica(*gone, now());
  run(5s);
  const auto stored = decode_meta(at("a").disk.live_copy.meta.value()).value();
  EXPECT_EQ(std::ranges::count(stored.known_replicas, "c", &replica_info::name), 0);
}

TEST_F(an_old_master, still_remembers_a_replica_whose_address_another_grid_has_taken) {
  crash("c");
  boot("a", "Master");
  const auto known = old().meta().known_replicas;
  for (const auto& replica : known) {
    old().forget_address(replica.name == "c" ? replica : replica_info{replica.name, text("a former address")}, now());
  }
  for (const auto& replica : old().meta().known_replicas) EXPECT_EQ(replica.report.empty(), replica.name == "c");
  EXPECT_EQ(old().meta().known_replicas.size(), known.size());
}

}  // namespace
}  // namespace muster::grid::replication::testing
