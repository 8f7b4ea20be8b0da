// Tests the limits on registrations while a node moves its own to a new incarnation in several steps.

#include <gtest/gtest.h>

#include "muster/gossip/stable_hash.hpp"
#include "muster/gossip/test_network.hpp"

namespace muster::gossip::testing {
namespace {

class a_rejoining_node : public ::testing::Test {
 protected:
  /// Registers three keys on A, and stops after A has moved the first of them.
  void begin_to_rejoin() {
    net_.settings.slice_registrations_max = 1;
    net_.start("A");
    for (const auto* const key : {"a1", "a2", "a3"}) net_.add("A", key);
    ASSERT_TRUE(net_.gossip("A").reincarnate(incarnation{2}));
    ASSERT_TRUE(net_.gossip("A").has_slices());
  }
  void finish_rejoining() {
    while (net_.gossip("A").has_slices()) net_.gossip("A").do_slice(net_.now());
    for (const auto* const key : {"a1", "a2", "a3"}) EXPECT_EQ(net_.gossip("A").entry_count(key), 1U) << key;
  }

  network net_;
};

TEST_F(a_rejoining_node, lost_a_registration_when_it_had_made_a_new_one_at_its_own_limit) {
  net_.settings.registrations_per_origin_max = 3;
  begin_to_rejoin();
  const auto added = net_.gossip("A").add("a4", some_entry("/user/a4"));
  finish_rejoining();
  ASSERT_FALSE(added);
  EXPECT_EQ(added.error().code, errc::limit_exceeded);
}

TEST_F(a_rejoining_node, lost_a_registration_when_a_peer_had_filled_the_cluster) {
  net_.settings.registrations_per_origin_max = 3;
  net_.settings.registrations_max = 3;
  begin_to_rejoin();
  const auto peer = make_origin("B", 1);
  const registration other{shared_text{"b1"}, some_entry("/user/b1")};
  const summary after{version{1}, /*count=*/1, hash_of("b1", other.entry)};
  const update news{/*hops=*/0,
                    {{peer, /*is_snapshot=*/false, version{0}, {{other, /*removes=*/false}}, after, /*remaining=*/0}}};
  net_.gossip("A").handle_member_up(peer, net_.now());
  net_.gossip("A").handle_message(peer, news, net_.now());
  finish_rejoining();
  EXPECT_EQ(net_.gossip("A").registration_count(), 3U);
}

}  // namespace
}  // namespace muster::gossip::testing
