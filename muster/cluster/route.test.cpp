#include "muster/cluster/route.hpp"

#include <gtest/gtest.h>

#include "muster/cluster/frame.hpp"

namespace muster::cluster {
namespace {

TEST(frame_receiver, slows_only_the_frames_of_actors_and_does_so_before_it_must_drop_any) {
  const auto state = std::make_shared<node_state>();
  state->arrived_bytes_max = 1000;
  const auto pauses_after = [&](channel layer) {
    return frame_receiver{state, nullptr}.wants_pause_after(encode_frame({.layer = layer, .name = "a"}, {}));
  };
  EXPECT_FALSE(pauses_after(channel::actors));
  *state->arrived_bytes = 100;
  EXPECT_TRUE(pauses_after(channel::actors));
  EXPECT_FALSE(pauses_after(channel::membership));
}

TEST(frame_receiver, does_not_queue_empty_frames_without_a_bound) {
  const auto state = std::make_shared<node_state>();
  state->arrived_bytes_max = 800;
  *state->arrived_bytes = 700;
  frame_receiver{state, nullptr}.handle_frame({}, "");
  EXPECT_EQ(state->counts.dropped_frames, 1U);
}

}  // namespace
}  // namespace muster::cluster
