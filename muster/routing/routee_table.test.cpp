#include "muster/routing/routee_table.hpp"

#include <memory>
#include <vector>

#include <gtest/gtest.h>

namespace muster::routing {
namespace {

/// The table of node A, in a cluster with one other member, B. The table has just asked B for the actor.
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
};

TEST_F(routees_of_one_peer, include_a_peer_that_answers_although_the_first_question_is_lost) {
  EXPECT_EQ(table_.poll_effects().questions.size(), 1U);
  ASSERT_TRUE(table_.wants_retry());
  table_.handle_retry();
  EXPECT_EQ(table_.poll_effects().questions.size(), 1U);
  table_.handle_answer(worker_);
  EXPECT_EQ(table_.routees(), std::vector{worker_});
  EXPECT_FALSE(table_.wants_retry());
}

TEST_F(routees_of_one_peer, include_a_peer_that_refuses_the_watch_once_it_has_answered_a_retry) {
  table_.handle_answer(worker_);
  table_.handle_watch_ended(table_.poll_effects().watches.at(0).target);
  table_.handle_answer(worker_);
  EXPECT_TRUE(table_.poll_effects().watches.empty()) << "questions and watches must not alternate in a tight loop";
  table_.handle_retry();
  table_.handle_answer(worker_);
  EXPECT_EQ(table_.routees(), std::vector{worker_});
}

}  // namespace
}  // namespace muster::routing
