#include <gmock/gmock.h>

#include "muster/cluster/driver/frame_receiver.hpp"
#include "muster/placement/test_hosts.hpp"

/// Healthy nodes serve, and a node that does not says why.
namespace muster::placement::testing {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class with_keep_majority : public hosts {
 protected:
  with_keep_majority() {
    nodes_.settings.membership.keep_majority = true;
    seeds_ = {"A", "B", "C"};
  }
  bool serves(const std::string& name) {
    const auto snapshot = nodes_.at(name).handle->members();
    return snapshot->serves && snapshot->phase == cluster::phase::joined;
  }
  bool has_ended(const std::string& name) { return nodes_.at(name).handle->members()->phase == cluster::phase::ended; }
  bool is_answered(const std::string& sender) {
    singletons_.at(sender).tell({++last_number_});
    return nodes_.run_until([&] { return std::ranges::count(singleton_history_.numbers, last_number_) == 1; },
                            seconds{10});
  }
  void partitioned_until_forced_out(const std::string& name) {
    nodes_.split({name});
    ASSERT_TRUE(nodes_.run_until([&] { return has_ended(name); }, seconds{30}));
  }

  std::int32_t last_number_{0};
};

TEST_F(with_keep_majority, the_survivor_serves_again_when_a_machine_vanishes_just_after_a_restart) {
  start_hosts({"A", "B", "C"});
  nodes_.run(seconds{10});
  nodes_.leave("A");
  nodes_.run(seconds{1});
  nodes_.kill("A");
  start_sender("A");
  host("A");
  nodes_.run(seconds{1});
  nodes_.network.vanish("at-B");
  nodes_.kill("B");
  nodes_.run(seconds{30});
  EXPECT_TRUE(serves("A") && serves("C"));
  EXPECT_TRUE(is_answered("A") && is_answered("C"));
}

TEST_F(with_keep_majority, a_newcomer_is_not_forced_out_by_members_that_have_ended) {
  start_hosts({"A", "B", "C"});
  nodes_.run(seconds{10});
  nodes_.kill("A");
  start_sender("D");
  nodes_.run(seconds{2});
  nodes_.leave("B");
  nodes_.leave("C");
  nodes_.run(seconds{20});
  EXPECT_FALSE(has_ended("D")) << nodes_.at("D").why_ended;
}

TEST_F(with_keep_majority, the_last_snapshot_of_a_node_that_was_forced_out_does_not_say_that_it_serves) {
  start_hosts({"A", "B", "C"});
  partitioned_until_forced_out("C");
  EXPECT_FALSE(nodes_.at("C").handle->members()->serves);
  nodes_.network.heal_all();
  nodes_.run(seconds{30});
  EXPECT_TRUE(has_ended("C"));
  EXPECT_THAT(nodes_.at("C").log.values("not_hosting", "why"),
              Contains(HasSubstr("this node had to leave the cluster: 2 of 3")));
}

class with_rejoin : public with_keep_majority {
 protected:
  with_rejoin() { nodes_.settings.rejoin = true; }
};

TEST_F(with_rejoin, a_node_that_was_forced_out_serves_again_once_the_network_has_healed) {
  start_hosts({"A", "B", "C"});
  partitioned_until_forced_out("A");
  nodes_.run(seconds{20});
  EXPECT_FALSE(serves("A"));
  nodes_.network.heal_all();
  ASSERT_TRUE(nodes_.run_until([&] { return nodes_.all_joined() && serves("A"); }, seconds{60}));
  EXPECT_TRUE(is_answered("A"));
  EXPECT_EQ(singleton_history_.concurrent_max, 1U);
}

TEST_F(with_rejoin, a_node_waits_longer_after_each_attempt_that_fails) {
  start_hosts({"A", "B", "C"});
  partitioned_until_forced_out("C");
  nodes_.run(milliseconds{10});
  const auto squatter = nodes_.network.make_transport("at-C");
  ASSERT_TRUE(
      squatter->start(std::make_shared<cluster::frame_receiver>(std::make_shared<cluster::node_state>(), nullptr)));
  nodes_.run(seconds{20});
  EXPECT_EQ(nodes_.at("C").log.values("rejoin_failed", "why").size(), 5U);  // after 0.5, 1.5, 3.5, 7.5 and 15.5 s
  squatter->stop();
  nodes_.network.heal_all();
  EXPECT_TRUE(nodes_.run_until([&] { return nodes_.all_joined() && serves("C"); }, seconds{60}));
}

TEST_F(with_rejoin, a_node_that_is_asked_to_leave_stays_out) {
  start_hosts({"A", "B", "C"});
  partitioned_until_forced_out("C");
  nodes_.leave("C");
  nodes_.leave("B");
  nodes_.network.heal_all();
  nodes_.run(seconds{60});
  EXPECT_TRUE(has_ended("B") && has_ended("C"));
}

TEST_F(with_rejoin, a_node_does_not_take_its_name_back_from_another_process) {
  start_hosts({"A", "B", "C"});
  partitioned_until_forced_out("C");
  actor_system other{"shop", {.runs_on = nodes_.executor, .log = nullptr}};
  cluster::options settings = nodes_.settings;
  settings.name = "C";
  settings.seeds = {"at-A"};
  settings.rejoin = false;
  const auto successor = cluster::join(
      other, settings,
      {.over = nodes_.network.make_transport("elsewhere", "C"), .wall_clock_ms = nodes_.wall_clock_ms(), .seed = 7});
  nodes_.run(seconds{5});
  const actor_node identity = successor->self();
  nodes_.network.heal_all();
  nodes_.run(seconds{120});
  EXPECT_TRUE(has_ended("C"));
  EXPECT_FALSE(nodes_.at("C").handle->members()->will_rejoin);
  EXPECT_EQ(successor->members()->phase, cluster::phase::joined);
  EXPECT_NE(nodes_.at("A").handle->members()->find(identity), nullptr);
}

using a_node_that_hosts_nothing = hosts;

TEST_F(a_node_that_hosts_nothing, warns_once_that_no_seed_answers) {
  seeds_ = {"nowhere"};
  start_hosts({"A"});
  nodes_.run(seconds{30});
  EXPECT_THAT(nodes_.at("A").log.values("not_hosting", "why"),
              ElementsAre(HasSubstr("no seed has answered"), HasSubstr("no seed has answered")));
}

TEST_F(a_node_that_hosts_nothing, warns_that_there_are_too_few_members) {
  options_.members_min = 3;
  start_hosts({"A", "B"});
  EXPECT_THAT(nodes_.at("A").log.values("not_hosting", "why"), Contains(HasSubstr("2 of the 3 members")));
}

TEST_F(a_node_that_hosts_nothing, warns_when_messages_wait_because_no_member_has_called_host) {
  start_sender("A");
  nodes_.run(seconds{10});
  EXPECT_THAT(nodes_.at("A").log.values("not_hosting", "why"), IsEmpty());
  singletons_.at("A").tell({});
  nodes_.run(seconds{10});
  EXPECT_THAT(nodes_.at("A").log.values("not_hosting", "why"), ElementsAre(HasSubstr("has called host")));
}

struct failing_at_start final : actor<note> {
  explicit failing_at_start(std::size_t* attempts) {
    ++*attempts;
    throw std::runtime_error{"no database"};
  }
  void receive(context&, note) override {}
};

using a_singleton_whose_constructor_throws = hosts;

TEST_F(a_singleton_whose_constructor_throws, moves_to_another_node) {
  std::size_t attempts = 0;
  start_sender("A");
  singletons_.at("A").host<failing_at_start>(&attempts);
  start_hosts({"B"});
  ASSERT_TRUE(nodes_.run_until([&] { return singleton_history_.running_on == names{"B"}; }, seconds{10}));
  EXPECT_THAT(nodes_.at("A").log.values("not_hosting", "why"), Contains(HasSubstr("failed to start here 3 times")));
  const std::size_t attempts_before = attempts;
  nodes_.run(seconds{30});
  EXPECT_EQ(attempts, attempts_before);
  nodes_.leave("B");
  EXPECT_TRUE(nodes_.run_until([&] { return attempts > attempts_before; }, seconds{10})) << "the last host tries again";
}

using a_broken_link = hosts;

TEST_F(a_broken_link, makes_messages_for_the_singleton_wait_and_not_vanish) {
  start_hosts({"A", "B", "C"});
  nodes_.network.cut("at-A", "at-B");
  ASSERT_TRUE(nodes_.run_until([&] { return !nodes_.at("B").log.values("link_broken", "to").empty(); }, seconds{10}));
  EXPECT_THAT(nodes_.at("B").handle->metrics(), HasSubstr("muster_cluster_members{state=\"link_broken\"} 1\n"));
  const auto sent = stream({singletons_.at("B").ref()}, [] {});
  EXPECT_THAT(singleton_history_.numbers, IsEmpty());
  const auto direct = services("B").lookup(note_key).refs;
  ASSERT_EQ(direct.size(), 1U);
  EXPECT_EQ(direct[0].try_tell({}).error().code, errc::unavailable);
  nodes_.network.heal_all();
  nodes_.run(seconds{3});
  EXPECT_EQ(singleton_history_.numbers, sent);
  EXPECT_EQ(dead_letters_of("B"), 0U);
  EXPECT_THAT(nodes_.at("B").log.values("link_restored", "to"), ElementsAre("A"));
}

using the_metrics = hosts;

TEST_F(the_metrics, count_members_hosted_actors_waiting_messages_and_moves) {
  start_hosts({"A", "B"});
  const entities<note> unhosted{nodes_.system("B"), nodes_.at("B").handle, "idle"};
  unhosted.tell("x", {});
  carts_.at("B").tell("1", {});
  carts_.at("B").tell("2", {});
  const auto on_a = services("B").lookup(note_key).refs[0];
  nodes_.kill("A");
  nodes_.run(seconds{1});
  on_a.tell({});
  carts_.at("B").tell("1", {});
  carts_.at("B").tell("2", {});
  nodes_.run(seconds{1});
  const std::string text = nodes_.at("B").handle->metrics();
  for (const char* line :
       {R"(members{state="reachable"} 1)", R"(members{state="unreachable"} 1)", "serves 1",
        R"(registrations{origin="self"} 1)", R"(queued_bytes{direction="out"} 0)",
        R"(hosted_actors{kind="singleton",name="notes"} 1)", R"(hosted_actors{kind="entities",name="cart"} 2)",
        R"(waiting_messages{kind="entities",name="idle"} 1)",
        R"(moves_total{kind="singleton",name="notes",direction="in"} 1)"}) {
    EXPECT_THAT(text, HasSubstr(fmt::format("\nmuster_cluster_{}\n", line)));
  }
  EXPECT_THAT(text, ::testing::ContainsRegex("dead_letters_total.reason=\"unreachable\". [1-9]"));
}

}  // namespace
}  // namespace muster::placement::testing
