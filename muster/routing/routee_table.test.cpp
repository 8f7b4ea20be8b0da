#include "muster/routing/routee_table.hpp"

#include <memory>
#include <vector>

#include <gtest/gtest.h>

namespace muster::routing {
namespace {

/// The table of node A, in a cluster with one other member, B. The table has just asked B for the actor.
///
/// The table also watches `node_actor_`, which runs on every member. B ends this watch at once in two cases:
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

  const actor_node peer_{"B", node_incarnation{2}};
  const actor_address worker_{peer_, "/user/worker", actor_incarnation{7}};
  routee_table table_{worker_.path, /*role=*/"", members_of({"A", node_incarnation{1}}, peer_)};
  const actor_address node_actor_{table_.poll_effects().watches.at(0).target};
};

TEST_F(routees_of_one_peer, omit_an_older_build_which_ends_the_watch_and_never_answers) {
  table_.handle_watch_ended(node_actor_);
  table_.handle_retry();
  EXPECT_TRUE(table_.routees().empty());
  EXPECT_TRUE(table_.is_settled());
  EXPECT_TRUE(table_.poll_effects().questions.empty());
}

TEST_F(routees_of_one_peer, include_a_peer_that_refuses_the_watch_and_then_answers) {
  table_.handle_watch_ended(node_actor_);
  table_.handle_answer(worker_);
  EXPECT_EQ(table_.routees(), std::vector{worker_});
}

TEST_F(routees_of_one_peer, include_a_peer_that_refuses_the_watch_although_the_first_question_is_lost) {
  table_.handle_watch_ended(node_actor_);
  std::size_t questions = 0;
  for (int i = 0; i < 8 && table_.wants_retry(); ++i) {
    table_.handle_retry();
    questions += table_.poll_effects().questions.size();
  }
  EXPECT_EQ(questions, 2U);
  table_.handle_answer(worker_);
  EXPECT_EQ(table_.routees(), std::vector{worker_});
  EXPECT_FALSE(table_.wants_retry());
}

TEST_F(routees_of_one_peer, include_a_peer_that_answers_and_then_refuses_the_watch) {
  table_.handle_answer(worker_);
  table_.handle_watch_ended(node_actor_);
  EXPECT_EQ(table_.routees(), std::vector{worker_});
}

}  // namespace
}  // namespace muster::routing
