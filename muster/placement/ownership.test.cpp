#include "muster/placement/ownership.hpp"

#include <gtest/gtest.h>

#include "muster/message/test_content.hpp"
#include "tests/support/golden.hpp"

namespace muster::placement {
namespace {

const std::vector<actor_node> five_nodes{{"A", node_incarnation{1}},
                                         {"B", node_incarnation{2}},
                                         {"C", node_incarnation{3}},
                                         {"D", node_incarnation{4}},
                                         {"E", node_incarnation{5}}};

/// The slots (groups of entities) that `five_nodes[host]` gets when it shares them with the first `count` nodes.
/// It may be one of those nodes itself.
slot_set share_among(std::size_t count, std::size_t host) {
  return share_of(layout::entities, five_nodes[host], std::span{five_nodes}.first(count));
}

TEST(slots, are_spread_evenly_and_move_only_to_a_new_host) {
  slot_set assigned = share_among(/*count=*/5, /*host=*/4);
  for (std::size_t host = 0; host < 4; ++host) {
    const slot_set share = share_among(/*count=*/5, host);
    EXPECT_NEAR(static_cast<double>(share.count()), 205, 30);  // a fifth of the 1,024 slots
    EXPECT_EQ(share, share_among(/*count=*/4, host) & ~share_among(/*count=*/5, /*host=*/4));
    EXPECT_TRUE((assigned & share).none());
    assigned |= share;
  }
  EXPECT_TRUE(assigned.all());
}

TEST(slots, are_the_same_in_every_build) {
  EXPECT_EQ(slot_of(layout::entities, "4711"), 594U);
  EXPECT_EQ((share_among(/*count=*/2, /*host=*/0) >> 992).to_ulong(), 2899504015U);  // the last 32 slots
}

TEST(a_status, has_the_golden_bytes) {
  const status sample{five_nodes[0],
                      /*version=*/2,
                      /*confirmed=*/3,
                      /*wants_answer=*/true,
                      {/*is_host=*/true, /*members_hash=*/4, /*claimed=*/slot_set{5}.set(64), /*open=*/slot_set{1}}};
  const bytes content = tests::golden("placement-1").at("status");
  EXPECT_EQ(tests::as_hex(message::testing::encode_message(sample)), tests::as_hex(content));
  EXPECT_EQ(message::testing::decode_message<status>(content), sample);
}

TEST(a_status, with_pinned_keys_has_the_golden_bytes) {
  const status sample{five_nodes[0],
                      /*version=*/2,
                      /*confirmed=*/3,
                      /*wants_answer=*/true,
                      {.is_host = true,
                       .members_hash = 4,
                       .claimed = slot_set{4},
                       .yielded = slot_set{4},
                       .pinned = {{2, 0}, {1026, 3}},
                       .needs_actors = true}};
  const bytes content = tests::golden("placement-2").at("status");
  EXPECT_EQ(tests::as_hex(message::testing::encode_message(sample)), tests::as_hex(content));
  EXPECT_EQ(message::testing::decode_message<status>(content), sample);
}

TEST(a_status, of_a_host_that_takes_backlogs_has_the_golden_bytes) {
  const status sample{five_nodes[0],
                      /*version=*/2,
                      /*confirmed=*/3,
                      /*wants_answer=*/true,
                      {.is_host = true, .members_hash = 4, .takes_backlogs = true}};
  const bytes content = tests::golden("placement-3").at("status");
  EXPECT_EQ(tests::as_hex(message::testing::encode_message(sample)), tests::as_hex(content));
  EXPECT_EQ(message::testing::decode_message<status>(content), sample);
}

TEST(a_status, with_a_ballot_has_the_golden_bytes) {
  const host_ballot ballot{.is_candidate = true,
                           .lease_time = std::chrono::seconds{5},
                           .first_incarnation = node_incarnation{1},
                           .sets = {{6, {five_nodes[0], five_nodes[1]}}, {7, {five_nodes[0]}}},
                           .gone = {five_nodes[1]}};
  const status sample{.from = five_nodes[0],
                      .version = 2,
                      .confirmed = 3,
                      .announced = {.members_hash = 4, .ballot = ballot},
                      .sent_at = instant{duration{8}},
                      .echo = instant{duration{9}}};
  const bytes content = tests::golden("placement-4").at("status");
  EXPECT_EQ(tests::as_hex(message::testing::encode_message(sample)), tests::as_hex(content));
  EXPECT_EQ(message::testing::decode_message<status>(content), sample);
}

/// Node A wants to run the singleton, and needs node B to confirm that claim. B claims nothing itself.
class a_claim : public ::testing::Test {
 protected:
  a_claim() {
    set_members(a_, /*self=*/0, /*count=*/2);
    set_members(b_, /*self=*/1, /*count=*/2);
    a_.handle_lease(/*has_new_lease=*/true);
    a_.set_offer(ownership::offer::always);
  }
  static void set_members(ownership& core, std::size_t self, std::size_t count,
                          const std::set<actor_node>& silenced = {}) {
    cluster::member_snapshot snapshot;
    snapshot.self = five_nodes[self];
    for (std::size_t i = 0; i < count; ++i) snapshot.members.emplace_back().node = five_nodes[i];
    core.handle_members(snapshot, silenced);
  }
  bool claim_succeeds() {
    for (int round = 0; round < 5; ++round) {
      a_.handle_retry();
      for (const auto& [to, sent] : a_.poll_effects().statuses) b_.handle_status(sent);
      for (const auto& [to, sent] : b_.poll_effects().statuses) {
        if (to == five_nodes[0]) a_.handle_status(sent);
      }
    }
    return a_.poll_effects().current.local.any();
  }

  ownership a_{layout::singleton};
  ownership b_{layout::singleton};
};

TEST_F(a_claim, waits_while_a_peer_knows_more_members) {
  set_members(b_, /*self=*/1, /*count=*/3);
  EXPECT_FALSE(claim_succeeds());
  set_members(b_, /*self=*/1, /*count=*/2);
  EXPECT_TRUE(claim_succeeds());
}

TEST_F(a_claim, needs_no_review_for_a_heartbeat_without_news) {
  ASSERT_TRUE(claim_succeeds());
  const std::uint64_t version = a_.renew_status();
  status heartbeat{.from = five_nodes[1], .version = 100, .confirmed = version};
  EXPECT_FALSE(a_.is_repetition(heartbeat));
  a_.handle_status(heartbeat);
  EXPECT_TRUE(a_.is_repetition(heartbeat));
  heartbeat.wants_answer = true;
  EXPECT_FALSE(a_.is_repetition(heartbeat));
  heartbeat.wants_answer = false;
  heartbeat.confirmed = a_.renew_status();
  EXPECT_FALSE(a_.is_repetition(heartbeat)) << "it is the first to confirm this version";
}

TEST_F(a_claim, stays_for_a_pinned_key_and_is_yielded_only_when_the_peers_know_that_key) {
  ASSERT_TRUE(claim_succeeds());
  a_.set_offer(ownership::offer::none);
  ASSERT_FALSE(claim_succeeds());
  a_.handle_pinned({{.hash = 0}});
  const auto announced = [this] {
    a_.handle_status({five_nodes[1], /*version=*/100, /*confirmed=*/0, /*wants_answer=*/true});
    return a_.poll_effects().statuses.at(0).second.announced;
  };
  EXPECT_TRUE(announced().claimed[0] && !announced().yielded[0]);
  EXPECT_FALSE(a_.may_change_pinned());
  a_.handle_status({five_nodes[1], /*version=*/100, /*confirmed=*/1000});
  (void)a_.poll_effects();
  EXPECT_TRUE(announced().claimed[0] && announced().yielded[0]);
}

TEST_F(a_claim, of_pinned_keys_is_left_to_the_slots_owner_by_a_node_that_hears_of_it_late) {
  const announcement keeping{.claimed = slot_set{1}, .pinned = {{0, /*needed_depth=*/1}}};
  announcement yielding = keeping;
  yielding.yielded = keeping.claimed;
  const auto routed_keys = [](ownership& core) { return core.poll_effects().current.pinned.at(0).second.size(); };
  b_.handle_status({.from = five_nodes[0], .version = 1, .announced = keeping});
  b_.handle_status({.from = five_nodes[0], .version = 2, .announced = yielding});
  EXPECT_EQ(routed_keys(b_), 1U);
  a_.handle_status({.from = five_nodes[1], .version = 2, .announced = yielding});
  EXPECT_EQ(routed_keys(a_), 0U);
}

TEST_F(a_claim, is_not_confirmed_by_a_peer_that_may_take_over_the_work_of_the_claimer) {
  // B has *silenced* A: it cannot reach A, and assumes that A has stopped its actors.
  set_members(b_, /*self=*/1, /*count=*/2, /*silenced=*/{five_nodes[0]});
  EXPECT_FALSE(claim_succeeds());
}

TEST_F(a_claim, under_a_new_lease_needs_confirmation_even_from_a_member_that_did_not_know_the_singleton) {
  a_.handle_absent(five_nodes[1]);  // B does not know this singleton, so A needs no confirmation from B
  ASSERT_TRUE(a_.poll_effects().current.local.any());
  a_.handle_lease(/*has_new_lease=*/true);  // A's right to run actors is replaced, so A must claim the singleton again
  a_.handle_stopped(a_.poll_effects().stopping);
  EXPECT_FALSE(a_.poll_effects().current.local.any());
  EXPECT_TRUE(claim_succeeds());
}

/// Node A has all slots, with eight batches of entities, and gives them up.
class a_large_handoff : public ::testing::Test {
 protected:
  a_large_handoff() {
    cluster::member_snapshot snapshot;
    snapshot.self = snapshot.members.emplace_back().node = five_nodes[0];
    core_.handle_members(snapshot, /*silenced=*/{});
    core_.handle_lease(/*has_new_lease=*/true);
    core_.set_offer(ownership::offer::always);
    EXPECT_TRUE(core_.poll_effects().current.local.all());
    core_.set_actor_count(8 * ownership::batch_actors);
    core_.set_offer(ownership::offer::none);
  }
  std::size_t stopping_count() { return core_.poll_effects().stopping.count(); }

  static constexpr std::size_t batch_slots = slots_max / 8 + 1;
  ownership core_{layout::entities};
};

TEST_F(a_large_handoff, does_not_make_the_asks_to_all_entities_wait_at_once) {
  std::size_t batch_count = 0;
  for (; core_.has_local_slots() && batch_count < slots_max; ++batch_count) {
    EXPECT_LE(stopping_count(), batch_slots);
    const ownership::effects effects = core_.poll_effects();
    EXPECT_LE(effects.stopping.count(), batch_slots) << "the next batch waits for this one";
    core_.handle_stopped(effects.stopping);
    core_.set_actor_count(effects.current.local.count() * 8 * ownership::batch_actors / slots_max);
  }
  EXPECT_EQ(batch_count, 8U);
}

TEST_F(a_large_handoff, is_not_held_up_by_slow_entities_or_when_it_must_hurry) {
  EXPECT_EQ(stopping_count(), batch_slots);
  core_.allow_next_batch();
  EXPECT_EQ(stopping_count(), 2 * batch_slots);
  core_.set_actor_count(0);
  EXPECT_EQ(stopping_count(), slots_max);
}

}  // namespace
}  // namespace muster::placement
