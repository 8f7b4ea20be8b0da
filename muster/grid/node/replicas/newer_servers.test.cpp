#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

using namespace std::chrono_literals;
using namespace protocol;
using lineage::term_origin;
using testing::ElementsAre;
using testing::IsEmpty;

const uuid own_database{{1}};

term_start term_from(term_origin origin, std::uint64_t number, std::uint64_t first) {
  prng random{number};
  return {number, lineage::term::begun_by(origin, number, random).id, first};
}

replica_status status_at(bool is_master, std::uint64_t serial, const std::vector<term_start>& later_terms = {}) {
  replica_status out{.is_master = is_master, .terms = {term_from(term_origin::decision, 1, 1)}};
  out.terms.insert(out.terms.end(), later_terms.begin(), later_terms.end());
  out.log_position = {own_database, out.terms.back().number, serial};
  return out;
}

catalog::descriptor::server_plan program_plan(const std::string& id, const std::string& executable = "new") {
  return {.id = id,
          .executable = executable,
          .activation = catalog::descriptor::activation_mode::always,
          .registers_process = false};
}

/// The master "a" has deployed "s" at change 9. The slave "b" ends at change 7.
class a_node_with_a_lost_change : public testing::Test {
 public:
  a_node_with_a_lost_change() {
    meet("a", /*port=*/1, status_at(/*is_master=*/true, 9), {program_plan("s")});
    node->receive(member_list{{{{"a", proxy_at(1)}}, {{"b", proxy_at(2)}}}});
    node->core.handle_closed(node->link, "it has died", node->now);
    node->take_steps();
  }

  void meet(const std::string& name, std::uint8_t port, const replica_status& status,
            std::vector<catalog::descriptor::server_plan> plans) {
    node->connect(port, status, /*session_timeout=*/{}, found_by::configuration, name);
    node->advance_time(1s);
    node->receive(assignment{.log_position = status.log_position, .is_complete = true, .servers = std::move(plans)});
    node->receive(ping{status.log_position});
  }
  void meet_successor(term_origin origin, std::vector<catalog::descriptor::server_plan> plans = {}) {
    meet("b", /*port=*/2, status_at(/*is_master=*/true, 7, {term_from(origin, 2, 8)}), std::move(plans));
  }
  void boot() {
    options settings{.grid = node->stored_grid, .starts_without_replica = true, .stored_plans = node->plans.servers};
    node = std::make_unique<test_node>(std::move(settings));
  }
  void boot_without_plans() { node = std::make_unique<test_node>(options{.grid = node->stored_grid}); }
  void lose_replica() { node->core.handle_closed(node->link, "it has died", node->now); }
  [[nodiscard]] missing_changes told() const { return node->sent<missing_changes>(node->link).back(); }

  std::unique_ptr<test_node> node{std::make_unique<test_node>(options{.starts_without_replica = true})};
};

TEST_F(a_node_with_a_lost_change, tells_a_stale_slave_what_its_promotion_would_lose) {
  node->connect(/*port=*/2, status_at(/*is_master=*/false, 7), /*session_timeout=*/{}, found_by::configuration, "b");
  EXPECT_EQ(told().history.serial, 9U);
  EXPECT_THAT(told().changed_servers, ElementsAre("s"));
  EXPECT_TRUE(node->core.view().hears_only_stale());
  node->receive(ping{{own_database, 1, 9}});
  EXPECT_EQ(told(), missing_changes{});
  EXPECT_FALSE(node->core.view().hears_only_stale());
}

TEST_F(a_node_with_a_lost_change, objects_to_the_promotion_of_a_slave_whose_import_the_grid_has_never_followed) {
  meet("b", /*port=*/2, status_at(/*is_master=*/true, 12, {term_from(term_origin::promotion, 2, 10)}), {});
  const auto imported = status_at(/*is_master=*/false, 11, {term_from(term_origin::decision, 2, 10)});
  node->connect(/*port=*/1, imported, /*session_timeout=*/{}, found_by::configuration, "a");
  node->receive(ping{imported.log_position});
  ASSERT_THAT(node->sent<missing_changes>(node->link), testing::Not(IsEmpty()));
  EXPECT_EQ(told().history.serial, 12U);
}

TEST_F(a_node_with_a_lost_change, does_not_stop_its_program_for_a_master_that_was_not_forced) {
  meet_successor(term_origin::promotion, {program_plan("t")});
  EXPECT_EQ(node->take_steps(), "install spawn");
  EXPECT_THAT(told().kept_servers, ElementsAre(testing::Key("s")));
}

TEST_F(a_node_with_a_lost_change, does_not_go_back_to_that_masters_older_version) {
  meet_successor(term_origin::promotion, {program_plan("s", "old")});
  EXPECT_EQ(node->take_steps(), "");
  EXPECT_THAT(told().kept_servers, ElementsAre(testing::Key("s")));
}

TEST_F(a_node_with_a_lost_change, keeps_its_program_across_a_boot_until_it_is_deployed_again) {
  meet_successor(term_origin::promotion);
  boot();
  meet_successor(term_origin::promotion);
  EXPECT_EQ(node->take_steps(), "install spawn");
  node->receive(assignment{.log_position = {own_database, 2, 8}, .servers = {program_plan("s")}});
  node->receive(ping{{own_database, 2, 8}});
  EXPECT_EQ(node->take_steps(), "");
  EXPECT_THAT(told().kept_servers, IsEmpty());
}

TEST_F(a_node_with_a_lost_change, does_not_stop_a_kept_program_after_a_visit_to_a_slave_that_has_it) {
  meet_successor(term_origin::promotion);
  boot();
  meet("a", /*port=*/1, status_at(/*is_master=*/false, 9), {program_plan("s")});
  meet_successor(term_origin::promotion);
  EXPECT_EQ(node->take_steps(), "install spawn");
}

TEST_F(a_node_with_a_lost_change, stops_a_kept_program_when_a_later_master_is_forced) {
  meet_successor(term_origin::promotion);
  const auto forced = status_at(/*is_master=*/true, 8,
                                {term_from(term_origin::promotion, 2, 8), term_from(term_origin::decision, 3, 9)});
  node->receive(forced);
  node->receive(assignment{.log_position = forced.log_position, .is_complete = true});
  EXPECT_EQ(node->take_steps(), "SIGTERM");
}

TEST_F(a_node_with_a_lost_change, does_not_hold_back_a_failover) {
  meet_successor(term_origin::failover);
  EXPECT_EQ(node->take_steps(), "SIGTERM");
}

TEST_F(a_node_with_a_lost_change, boots_into_its_own_plans_beside_a_stale_slave) {
  boot();
  meet("b", /*port=*/2, status_at(/*is_master=*/false, 7), {program_plan("s", "old"), program_plan("removed")});
  EXPECT_EQ(node->take_steps(), "install spawn");
  EXPECT_EQ(node->core.find_server("s").value().plan->executable, "new");
}

TEST_F(a_node_with_a_lost_change, does_not_wait_for_ever_beside_a_master_that_it_does_not_believe) {
  const auto later = status_at(/*is_master=*/true, 10, {term_from(term_origin::promotion, 2, 10)});
  meet("b", /*port=*/2, later, {program_plan("s")});
  boot();
  meet("a", /*port=*/1, status_at(/*is_master=*/true, 9), {program_plan("s")});
  EXPECT_EQ(node->take_steps(), "install spawn");
  EXPECT_THAT(node->sent<problem_report>(node->link).back().text, testing::HasSubstr("--force"));
}

TEST_F(a_node_with_a_lost_change, stores_the_same_plans_again_after_an_import_into_a_new_database) {
  auto imported = status_at(/*is_master=*/true, 1);
  imported.log_position.database = uuid{{2}};
  imported.replicas = {{"a", proxy_at(3)}, {"b", proxy_at(2)}};
  meet("a", /*port=*/3, imported, {program_plan("s")});
  EXPECT_EQ(node->plans.database, uuid{{2}});
}

TEST_F(a_node_with_a_lost_change, and_no_plans_starts_no_older_version_until_it_is_forced) {
  boot_without_plans();
  meet("c", /*port=*/3, status_at(/*is_master=*/false, 7), {program_plan("s", "old")});
  EXPECT_THAT(node->events, testing::Contains("server_awaits_replica"));
  meet_successor(term_origin::promotion, {program_plan("s", "old")});
  EXPECT_EQ(node->take_steps(), "");
  EXPECT_THAT(told().kept_servers, ElementsAre(testing::Key("s")));
  meet("b", /*port=*/4, status_at(/*is_master=*/true, 7, {term_from(term_origin::decision, 3, 8)}),
       {program_plan("s", "old")});
  EXPECT_EQ(node->take_steps(), "install spawn");
}

TEST_F(a_node_with_a_lost_change, and_no_plans_takes_an_unchanged_plan_from_a_stale_slave) {
  boot_without_plans();
  meet("b", /*port=*/2, status_at(/*is_master=*/false, 7), {program_plan("s")});
  EXPECT_EQ(node->take_steps(), "install spawn");
}

// The slaves have returned from a snapshot and from a backup.
TEST_F(a_node_with_a_lost_change, does_not_stop_a_program_for_an_old_master_that_all_replicas_follow_again) {
  meet("b", /*port=*/2, status_at(/*is_master=*/true, 10, {term_from(term_origin::promotion, 2, 10)}),
       {program_plan("s"), program_plan("t")});
  lose_replica();
  auto old_master = status_at(/*is_master=*/true, 9);
  old_master.replicas = {{"a"}, {"b"}};
  meet("a", /*port=*/3, old_master, {program_plan("s")});
  EXPECT_EQ(node->take_steps(), "install spawn");
  EXPECT_EQ(told().history.terms.back().number, 2U);
}

TEST_F(a_node_with_a_lost_change, does_not_stop_a_program_that_a_copy_had_deployed_at_a_lower_serial) {
  const std::vector plans{program_plan("s"), program_plan("t")};
  meet("a", /*port=*/3, status_at(/*is_master=*/true, 10, {term_from(term_origin::copy, 2, 10)}), plans);
  lose_replica();
  meet("c", /*port=*/4, status_at(/*is_master=*/true, 20), plans);
  boot();
  meet("b", /*port=*/2, status_at(/*is_master=*/false, 15), {program_plan("s")});
  EXPECT_TRUE(node->core.find_server("t").has_value());
}

TEST_F(a_node_with_a_lost_change, does_not_stop_a_program_for_the_earlier_of_two_forced_masters) {
  meet("b", /*port=*/2, status_at(/*is_master=*/true, 10, {term_from(term_origin::decision, 3, 10)}),
       {program_plan("s")});
  lose_replica();
  meet("a", /*port=*/3, status_at(/*is_master=*/true, 5, {term_from(term_origin::decision, 2, 4)}), {});
  EXPECT_EQ(node->take_steps(), "");
  EXPECT_THAT(told().kept_servers, ElementsAre(testing::Key("s")));
}

TEST_F(a_node_with_a_lost_change, starts_no_removed_program_for_a_slave_that_is_still_catching_up) {
  meet("c", /*port=*/3, status_at(/*is_master=*/false, 3, {term_from(term_origin::promotion, 2, 8)}),
       {program_plan("removed")});
  EXPECT_EQ(node->take_steps(), "");
}

TEST_F(a_node_with_a_lost_change, starts_no_program_that_force_has_given_up_for_a_slave_of_the_earlier_term) {
  meet_successor(term_origin::decision);
  node->take_steps();
  boot_without_plans();
  meet("c", /*port=*/3, status_at(/*is_master=*/false, 9), {program_plan("s")});
  EXPECT_EQ(node->take_steps(), "");
}

TEST_F(a_node_with_a_lost_change, does_not_leave_its_grid_while_a_replica_that_the_master_never_met_has_the_data) {
  meet("c", /*port=*/3, status_at(/*is_master=*/true, 9, {term_from(term_origin::promotion, 2, 10)}),
       {program_plan("s")});
  for (int sent = 0; sent < 2; ++sent) node->receive(member_list{{{{"a", proxy_at(1)}}, {{"c", proxy_at(3)}}}});
  lose_replica();
  auto emptied = status_at(/*is_master=*/true, 1);
  emptied.log_position.database = uuid{{2}};
  emptied.replicas = {{"a", proxy_at(4)}, {"c", proxy_at(5)}};
  meet("a", /*port=*/4, emptied, {});
  EXPECT_EQ(node->core.view().database, own_database);
}

TEST(a_failed_installation, is_not_a_problem_for_ever_once_the_disk_works_again) {
  test_node node;
  node.failing_step = "install";
  node.assign(test_plan());
  EXPECT_EQ(node.reported().condition.install_failure, "cannot install");
  node.failing_step.clear();
  node.advance_time(31s);
  EXPECT_EQ(node.reported().condition.install_failure, "");
}

TEST(a_host_that_hangs, is_reported_as_a_failing_disk) {
  test_node node;
  node.connect(/*port=*/1);
  node.core.handle_message(node.link, assignment{.is_complete = true, .servers = {test_plan()}}, node.now);
  const auto unanswered = node.core.poll_ready(node.now).actions;
  node.advance_time(disk_timeout);
  EXPECT_TRUE(node.sent<report>(node.link).back().node.daemon.has_failing_disk());
  for (const auto& action : unanswered) node.core.handle_action_done({action.server, action.ticket}, node.now);
  node.turn();
  EXPECT_FALSE(node.sent<report>(node.link).back().node.daemon.has_failing_disk());
}

}  // namespace
}  // namespace muster::grid::node
