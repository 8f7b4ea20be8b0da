#include "muster/cluster/core/peer_table.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace muster::cluster {
namespace {

using std::chrono::seconds;

membership::member_ptr member_of(const std::string& name, std::uint64_t incarnation_number) {
  return membership::make_member(name, membership::incarnation{incarnation_number}, "at-" + name, {});
}

TEST(peer_table, finds_members_by_name_and_by_incarnation) {
  peer_table table;
  table.add(make_known_node(member_of("a", 7)));
  ASSERT_NE(table.find("a"), nullptr);
  EXPECT_EQ(table.find("a")->address(), "at-a");
  EXPECT_EQ(table.find("a")->origin, gossip::make_origin("a", 7));
  EXPECT_EQ(table.find(actor_node{"a", node_incarnation{8}}), nullptr);
  EXPECT_EQ(table.find("b"), nullptr);
}

TEST(peer_table, clears_the_state_of_a_removed_peer) {
  peer_table table;
  table.add(make_known_node(member_of("a", 7)));
  table.set_reachable("a", /*is_reachable=*/false);
  table.set_stale("a", instant{seconds{3}});
  EXPECT_EQ(table.take("a")->node.name, "a");
  EXPECT_TRUE(table.empty());
  table.add(make_known_node(member_of("a", 8)));
  EXPECT_TRUE(table.is_reachable("a"));
  EXPECT_FALSE(table.is_stale("a"));
  EXPECT_EQ(table.next_stale_deadline(), instant_never);
}

TEST(peer_table, lists_the_stale_peers_whose_deadline_has_passed) {
  peer_table table;
  for (const auto* const name : {"a", "b", "c"}) table.add(make_known_node(member_of(name, 1)));
  table.set_stale("a", instant{seconds{3}});
  table.set_stale("b", instant{seconds{5}});
  table.set_stale("c", instant{seconds{2}});
  table.clear_stale("c");
  EXPECT_EQ(table.next_stale_deadline(), instant{seconds{3}});
  EXPECT_EQ(table.overdue_stale(instant{seconds{4}}), (std::vector<std::string>{"a"}));
  EXPECT_EQ(table.overdue_stale(instant{seconds{5}}), (std::vector<std::string>{"a", "b"}));
}

TEST(known_node_pool, shares_one_object_per_member) {
  known_node_pool pool;
  auto member = member_of("a", 1);
  auto first = pool.share(member);
  EXPECT_EQ(pool.share(member), first);
  first.reset();
  member = member_of("b", 2);  // if the pool did not keep "a" alive, "b" could reuse its memory address
  EXPECT_EQ(pool.share(member)->node.name, "b");
}

}  // namespace
}  // namespace muster::cluster
