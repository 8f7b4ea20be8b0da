#include "muster/cluster/messaging/node_inbox.hpp"

#include <gtest/gtest.h>

#include "muster/actor/test_system.hpp"
#include "muster/cluster/wire/frame.hpp"

namespace muster::cluster {
namespace {

/// An inbox whose actor records the kind of each message. That actor runs only in `actors.run()`.
struct node_inbox_test : ::testing::Test {
  static constexpr std::size_t bytes_max = 80'000;
  static constexpr std::size_t urgent_frame_bytes_max = 20'000;

  node_inbox_test() {
    inbox.set_limits({.bytes_max = bytes_max, .urgent_frame_bytes_max = urgent_frame_bytes_max});
    inbox.open(actors.system.spawn<node_message>("node", [this](const node_message& message) {
      wake_ups += std::holds_alternative<node_input::wake_up>(message) ? 1 : 0;
      frames += std::holds_alternative<node_input::frame_received>(message) ? 1 : 0;
      gossip_frames += std::holds_alternative<node_input::gossip_received>(message) ? 1 : 0;
    }));
  }

  void add(channel layer, std::size_t payload_bytes) {
    inbox.add_frame(encode_frame({.layer = layer, .name = "a"}, bytes(payload_bytes)), "");
  }

  int wake_ups{0};
  int frames{0};
  int gossip_frames{0};
  muster::testing::test_system actors;
  node_inbox inbox;
};

TEST_F(node_inbox_test, asks_for_backpressure_before_it_must_drop_a_frame) {
  EXPECT_FALSE(inbox.wants_backpressure());
  add(channel::actors, bytes_max / 10);
  EXPECT_TRUE(inbox.wants_backpressure());
  EXPECT_TRUE(inbox.has_room());
  actors.run();
  EXPECT_FALSE(inbox.wants_backpressure());
  EXPECT_EQ(inbox.mailbox_bytes(), 0U);
}

TEST_F(node_inbox_test, does_not_queue_empty_frames_without_a_bound) {
  for (std::size_t i = 0; i < bytes_max / 8; ++i) inbox.add_frame({}, "");
  EXPECT_LE(inbox.mailbox_bytes(), bytes_max);
  EXPECT_GT(inbox.take_dropped_frames(), 0U);
  EXPECT_EQ(inbox.dropped_frames(), 0U);
}

TEST_F(node_inbox_test, accepts_a_ping_while_other_frames_are_dropped) {
  add(channel::actors, bytes_max);
  add(channel::actors, 1);
  EXPECT_EQ(inbox.dropped_frames(), 1U);
  add(channel::membership, 1);
  EXPECT_EQ(inbox.dropped_frames(), 1U);
  EXPECT_EQ(inbox.take_urgent().size(), 1U);
}

TEST_F(node_inbox_test, limits_the_urgent_inputs_but_accepts_any_first_one) {
  add(channel::membership, bytes_max / 8 + 1);
  add(channel::membership, 1);
  EXPECT_EQ(inbox.dropped_frames(), 1U);
  EXPECT_EQ(inbox.take_urgent().size(), 1U);
  add(channel::membership, 1);
  EXPECT_EQ(inbox.take_urgent().size(), 1U);
}

TEST_F(node_inbox_test, lets_a_large_membership_frame_wait_in_the_mailbox) {
  add(channel::membership, urgent_frame_bytes_max);
  EXPECT_FALSE(inbox.has_urgent());
  actors.run();
  EXPECT_EQ(frames, 1);
}

TEST_F(node_inbox_test, wakes_the_node_once_for_all_urgent_inputs_that_it_takes_together) {
  add(channel::membership, 1);
  add(channel::membership, 1);
  EXPECT_EQ(inbox.take_urgent().size(), 2U);
  add(channel::membership, 1);
  actors.run();
  EXPECT_EQ(wake_ups, 2);
}

TEST_F(node_inbox_test, does_not_let_gossip_overtake_an_urgent_input) {
  add(channel::gossip, 1);
  add(channel::membership, 1);
  add(channel::gossip, 1);
  actors.run();
  EXPECT_EQ(gossip_frames, 1);
  EXPECT_EQ(frames, 1);
}

TEST_F(node_inbox_test, runs_the_callback_of_a_message_that_it_rejects) {
  EXPECT_TRUE(inbox.close());
  bool has_run = false;
  inbox.tell_with_callback<node_input::leave>([&] { has_run = true; });
  EXPECT_TRUE(has_run);
}

}  // namespace
}  // namespace muster::cluster
