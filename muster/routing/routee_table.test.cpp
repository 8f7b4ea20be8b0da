#include "muster/routing/routee_table.hpp"

#include <memory>
#include <vector>

#include <gtest/gtest.h>

namespace muster::routing {
namespace {

/// The table of node A, in a cluster with one other member, B. The table has just asked B for the actor.
///
/// The table also watches `node_actor`, which runs on every member. B ends this watch at once in two cases:
/// - B is an older build without path routers. Then it never answers the question.
/// - B refuses the watch because it has reached its limit on watches. Then it still answers.
class routees_of_one_peer : public ::testing::Test {
 protected:
  static std::shared_ptr<const cluster::member_snapshot> members_of(const actor_node& self, const actor_node& other) {
    auto snapshot = std::make_shared<cluster::member_snapshot>();
    snapshot->self = self;
    snapshot->phase = cluster::phase::joined;
    snapshot->members.push_back({.node = other, .address = "b", .meta = {}});
    return snapshot;
  }

  const actor_node peer{"B", node_incarnation{2}};
  const actor_address worker{peer, "/user/worker", actor_incarnation{7}};
  routee_table table{worker.path, /*role=*/"", members_of({"A", node_incarnation{1}}, peer)};
  const actor_address node_actor{table.poll_effects().watches.at(0).target};
};

TEST_F(routees_of_one_peer, omit_an_older_build_which_ends_the_watch_and_never_answers) {
  table.handle_watch_ended(node_actor);
  table.handle_retry();
  EXPECT_TRUE(table.routees().empty());
  EXPECT_TRUE(table.is_settled());
  EXPECT_TRUE(table.poll_effects().questions.empty());
}

TEST_F(routees_of_one_peer, include_a_peer_that_refuses_the_watch_and_then_answers) {
  table.handle_watch_ended(node_actor);
  table.handle_answer(worker);
  EXPECT_EQ(table.routees(), std::vector{worker});
}

TEST_F(routees_of_one_peer, include_a_peer_that_answers_and_then_refuses_the_watch) {
  table.handle_answer(worker);
  table.handle_watch_ended(node_actor);
  EXPECT_EQ(table.routees(), std::vector{worker});
}

}  // namespace
}  // namespace muster::routing
