#include "muster/routing/path_router.hpp"

#include <gtest/gtest.h>

#include "muster/cluster/wire/path_messages.hpp"
#include "muster/routing/test_routing.hpp"
#include "tests/support/golden.hpp"

namespace muster::routing::testing {
namespace {

const well_known_path<text_message> worker_path{"/user/worker"};
using text_router = path_router<text_message>;

class path_routing : public routing_test {
 protected:
  text_router router_on(const std::string& name, std::string role = {},
                        text_router::choice strategy = text_router::round_robin()) {
    return {cluster.system(name), cluster.at(name).handle, worker_path, std::move(role), std::move(strategy)};
  }
  probe<text_message>& worker_on(const std::string& name) { return nodes.actor(name, "worker"); }
  void start_workers(std::size_t count) {
    nodes.start_all(count);
    for (const std::string& name : cluster.running()) worker_on(name);
  }
  /// Runs until the routees are on exactly these nodes, such as "AC".
  bool settles_on(const text_router& workers, std::string_view expected) {
    return cluster.run_until(
        [&] {
          const auto current = workers.routees();
          std::string names;
          for (const auto& routee : current.view()) names += routee.address().node.name;
          return current.is_settled && names == expected;
        },
        seconds{30});
  }
};

TEST_F(path_routing, reaches_every_member_immediately_and_without_a_registration) {
  nodes.start_all(3);
  const std::vector probes{&worker_on("A"), &worker_on("B"), &worker_on("C")};
  const auto workers = router_on("A");
  for (int i = 0; i < 6; ++i) workers.tell({"in turn"});
  ASSERT_TRUE(settles_on(workers, "ABC"));
  EXPECT_EQ(workers.broadcast({"all"}), 3U);
  cluster.run(seconds{1});
  for (const auto* worker : probes) EXPECT_EQ(texts(*worker), (strings{"in turn", "in turn", "all"}));
  EXPECT_TRUE(cluster.view_of("A").rows.empty());
}

TEST_F(path_routing, with_a_role_neither_asks_nor_chooses_members_without_that_role) {
  start_workers(2);
  cluster.settings.roles = {"web", "heavy"};
  nodes.start("C", {"A"});
  worker_on("C");
  EXPECT_TRUE(settles_on(router_on("A", "heavy"), "C"));
  EXPECT_EQ(frames_to("B"), 0U);
}

TEST_F(path_routing, a_member_without_the_actor_answers_once_and_gets_no_more_frames) {
  nodes.start_all(3);
  const auto& worker = worker_on("C");
  const auto workers = router_on("A");
  ASSERT_TRUE(settles_on(workers, "C"));
  cluster.run(seconds{1});
  const std::size_t before = frames_to("B");
  for (int i = 0; i < 10; ++i) workers.tell({"job"});
  cluster.run(minutes{1});
  EXPECT_EQ(worker.messages().size(), 10U);
  EXPECT_EQ(frames_to("B"), before);
  EXPECT_EQ(cluster.inspect("B", [](const cluster::node_core& core) { return core.counters().actors.sent; }), 1U);
  EXPECT_EQ(dead_letters_of("A"), 0U);
}

TEST_F(path_routing, follows_actors_that_start_and_stop_though_frames_are_lost) {
  nodes.start_all(2);
  cluster.network.link_faults.lost_percent = 20;
  const auto workers = router_on("A");
  for (const char* name : {"A", "B", "B", "B", "A", "B", "B", "B"}) {
    ASSERT_TRUE(settles_on(workers, ""));
    const auto worker = worker_on(name).ref();
    ASSERT_TRUE(settles_on(workers, name));
    EXPECT_EQ(workers.pick({}).address(), worker.address());
    cluster.system(name).stop(worker);
  }
}

TEST_F(path_routing, does_not_choose_a_newcomer_before_it_has_the_actor) {
  start_workers(1);
  const auto workers = router_on("A");
  nodes.start("B", {"A"});
  EXPECT_FALSE(cluster.run_until([&] { return workers.routees().view().size() != 1; }, seconds{2}));
  worker_on("B");
  EXPECT_TRUE(settles_on(workers, "AB"));
}

TEST_F(path_routing, loses_no_message_when_a_member_leaves_and_does_not_delay_the_leave) {
  nodes.start_all(2);
  const std::vector probes{&worker_on("A"), &worker_on("B")};
  const auto workers = router_on("A");
  const auto router_on_b = router_on("B");
  // B becomes idle and has no registrations. When it leaves, it must still wait for the messages on their way to it.
  cluster.run(seconds{5});
  cluster.network.link_faults.delay_min = cluster.network.link_faults.delay_max = std::chrono::milliseconds{10};
  cluster.system("B").begin_shutdown();
  for (int i = 0; i < 1000; ++i) {
    workers.tell({"job"});
    cluster.run(std::chrono::microseconds{500});
  }
  EXPECT_TRUE(cluster.system("B").has_stopped());
  EXPECT_EQ(probes[0]->messages().size() + probes[1]->messages().size(), 1000U);
  EXPECT_FALSE(router_on_b.pick({}));
}

TEST_F(path_routing, skips_members_that_are_partitioned_or_killed_until_they_return) {
  start_workers(3);
  const auto workers = router_on("A");
  for (const duration split_duration : {seconds{0}, seconds{30}}) {  // shorter and longer than the removal timeout
    cluster.split({"C"});
    EXPECT_TRUE(settles_on(workers, "AB"));
    cluster.run(split_duration);
    cluster.network.heal_all();
    EXPECT_TRUE(settles_on(workers, "ABC"));
  }
  nodes.kill("B");
  EXPECT_TRUE(settles_on(workers, "AC"));
}

TEST_F(path_routing, has_no_routees_without_a_majority_and_resumes_when_the_node_joins_again) {
  cluster.settings.membership.keep_majority = true;
  cluster.settings.membership.majority_delay = seconds{3};
  start_workers(3);
  const auto earlier_router = router_on("C");
  cluster.split({"C"});
  EXPECT_TRUE(settles_on(earlier_router, ""));
  cluster.run(seconds{30});
  const auto later_router = router_on("C");
  cluster.run(seconds{1});
  cluster.network.heal_all();
  cluster.join_again("C", {"A"});
  EXPECT_TRUE(settles_on(earlier_router, "ABC"));
  EXPECT_TRUE(settles_on(later_router, "ABC"));
}

TEST_F(path_routing, chooses_by_hash_identically_on_all_nodes_and_can_choose_by_load) {
  start_workers(3);
  const auto by_text = text_router::by_hash([](const text_message& job) { return job.text; });
  const auto settled_router = router_on("A", {}, by_text);
  ASSERT_TRUE(settles_on(settled_router, "ABC"));
  const auto fresh_router = router_on("B", {}, by_text);
  std::set<actor_node> picked_nodes;
  for (int key = 0; key < 50; ++key) {
    const text_message job{std::to_string(key)};
    EXPECT_EQ(*picked_nodes.insert(settled_router.pick(job).address().node).first,
              fresh_router.pick(job).address().node);
  }
  EXPECT_EQ(picked_nodes.size(), 3U);
  const auto busy_pick = settled_router.pick_least_in_flight();  // holds a token that counts as a message in flight
  for (int i = 0; i < 5; ++i) EXPECT_NE(settled_router.pick_least_in_flight().first, busy_pick.first);
}

TEST_F(path_routing, does_not_flood_a_member_with_frames_at_the_limit_on_watches) {
  // The router needs two watches on B. When one is refused, it asks B again whether B has the actor.
  cluster.settings.watches_per_node_max = 1;
  start_workers(2);
  const auto workers = router_on("A");
  cluster.run(seconds{5});
  EXPECT_LT(frames_to("B"), 50U);
}

TEST_F(path_routing, does_not_skip_a_member_forever_after_the_limit_on_watches_was_reached) {
  cluster.settings.watches_per_node_max = 2;
  start_workers(2);
  const auto watcher =
      cluster.system("A").spawn<any_ref>("watcher", [](auto& self, const any_ref& target) { self.watch(target); });
  for (const char* name : {"x", "y"}) watcher.tell(cluster.remote_ref_to("A", nodes.actor("B", name).ref()));
  cluster.run(seconds{1});
  const auto workers = router_on("A");
  cluster.run(seconds{1});
  ASSERT_EQ(workers.routees().view().size(), 1U) << "the watcher uses up the watches between A and B";

  cluster.system("A").stop(watcher);
  EXPECT_TRUE(settles_on(workers, "AB"));
}

TEST_F(path_routing, removes_its_actor_and_its_watches_when_destroyed) {
  start_workers(2);
  const std::size_t actors_before = cluster.system("A").actor_count();
  ASSERT_TRUE(settles_on(router_on("A"), "AB"));
  cluster.run(seconds{1});
  EXPECT_EQ(cluster.system("A").actor_count(), actors_before);
  const std::size_t before = frames_to("A");
  cluster.system("B").stop(cluster.system("B").find(worker_path.text()));
  cluster.run(seconds{1});
  EXPECT_EQ(frames_to("A"), before);
}

TEST_F(path_routing, destroying_routers_just_before_shutdown_makes_no_dead_letter) {
  start_workers(2);
  std::vector<text_router> routers;
  while (routers.size() < 50) routers.push_back(router_on("A"));
  cluster.run(seconds{1});
  routers.clear();
  cluster.system("A").begin_shutdown();
  cluster.run(seconds{5});
  EXPECT_EQ(dead_letters_of("A"), 0U);
}

TEST_F(path_routing, reports_missing_routees_and_invalid_arguments) {
  nodes.start_all(1);
  const auto workers = router_on("A", "heavy");
  EXPECT_EQ(workers.try_tell({}).error().message,
            "no reachable member with the role 'heavy' has an actor at /user/worker");
  workers.tell({});
  EXPECT_EQ(dead_letters_of("A"), 1U);
  for (const char* path : {"worker", "/user/", "/user/a//b", "/user/a b", "/system/cluster/node"}) {
    EXPECT_THROW(text_router(cluster.system("A"), cluster.at("A").handle, well_known_path<text_message>{path}), refused)
        << path;
  }
  EXPECT_THROW(router_on("A", "a,b"), refused);
  EXPECT_THROW(text_router(cluster.system("A"), nullptr, worker_path), refused);
}

template <typename Message>
void expect_golden_content(const Message& sample) {
  byte_writer out;
  cluster::path_codec<Message>::write(sample, out);
  EXPECT_EQ(std::move(out).take(), tests::golden("paths-1").at(std::string{Message::message_name}));
}

TEST(path_messages, keep_their_names_and_bytes) {
  expect_golden_content(cluster::path_question{{{"A", node_incarnation{7}}, "/r", actor_incarnation{3}}});
  expect_golden_content(cluster::path_answer{{{"B", node_incarnation{9}}, "/w", cluster::no_actor}});
}

}  // namespace
}  // namespace muster::routing::testing
