#include "muster/cluster/driver/frame_receiver.hpp"

#include <gtest/gtest.h>

#include "muster/cluster/wire/frame.hpp"

namespace muster::cluster {
namespace {

TEST(frame_receiver, slows_only_the_frames_of_actors_and_does_so_before_it_must_drop_any) {
  const auto state = std::make_shared<node_state>();
  state->inbox.set_limits({.bytes_max = 1000});
  const auto pauses_after = [&](channel layer) {
    return frame_receiver{state, nullptr}.wants_pause_after(encode_frame({.layer = layer, .name = "a"}, {}));
  };
  EXPECT_FALSE(pauses_after(channel::actors));
  const counted_bytes waiting = state->inbox.reserve(100);
  EXPECT_TRUE(pauses_after(channel::actors));
  EXPECT_FALSE(pauses_after(channel::membership));
}

}  // namespace
}  // namespace muster::cluster
