#include "muster/cluster/test_cluster.hpp"
#include "muster/gossip/message_codec.hpp"
#include "muster/membership/message_codec.hpp"

namespace muster::cluster::testing {
namespace {

TEST(node, answers_a_probe_while_64_mib_of_messages_wait) {
  test_cluster c;
  c.settings.arrived_bytes_max = std::size_t{80} * 1024 * 1024;
  c.start_all(2);
  bytes probe;
  c.network.on_send = [&](const std::string& from, const std::string&, channel, const bytes& frame) {
    const auto read = decode_frame(frame);
    if (from != "at-B" || !read || read->header.layer != channel::membership) return;
    const auto message = membership::decode(read->payload);
    if (message && std::holds_alternative<membership::ping>(message->body)) probe = frame;
  };
  ASSERT_TRUE(c.run_until([&] { return !probe.empty(); }, seconds{5}));
  c.run(milliseconds{50});
  const auto b = c.at("B").handle->self();
  const auto flood = [&](channel layer, std::uint64_t number) {
    bytes payload = layer == channel::gossip ? gossip::encode(gossip::root{number}) : bytes{};
    if (layer == channel::actors) {
      payload = encode({.to = c.at("A").handle->self().incarnation.value(),
                        .sequence = number,
                        .message = tell{{"/user/nobody", 1}, "test.word", bytes(std::size_t{32} * 1024)}});
    }
    c.network.inject(
        "at-A",
        encode_frame(
            {.layer = layer, .cluster = cluster_key("shop"), .name = b.name, .incarnation = b.incarnation.value()},
            payload),
        "B");
  };
  constexpr std::uint64_t frames = 2048;
  for (std::uint64_t i = 1; i <= frames; ++i) {
    flood(channel::actors, i);
    flood(channel::gossip, i);
  }
  c.network.inject("at-A", probe, "B");
  std::size_t answers = 0;
  c.network.on_send = [&](const std::string& from, const std::string& to, channel on, const bytes&) {
    answers += from == "at-A" && to == "at-B" && on == channel::membership ? 1U : 0U;
  };
  std::size_t turns = 0;
  while (answers == 0 && turns < 100 && c.executor->step()) ++turns;
  EXPECT_LE(turns, 2U) << "the whole flood takes more than " << 2 * frames / 64 << " turns";
  EXPECT_EQ(answers, 1U);
  c.run(seconds{1});
  const auto counted = c.inspect("A", [](const node_core& n) { return n.counters(); });
  EXPECT_GE(counted.frames_received, 2 * frames) << "no frame of the flood is lost";
  EXPECT_TRUE(c.all_joined());
}

TEST(node, does_not_drop_incoming_frames_silently) {
  test_cluster c;
  c.settings.arrived_bytes_max = c.settings.frame_bytes_max;
  c.start_all(2);
  for (int burst = 0; burst < 3; ++burst) {
    // The first frame fills the queue.
    for (int i = 0; i < 3; ++i) c.network.inject("at-A", bytes(c.settings.arrived_bytes_max), "B");
    c.run(seconds{1});
  }
  EXPECT_EQ(c.at("A").log.values("frames_dropped", "count"), (std::vector<std::string>{"2"}));
  c.run(seconds{30});
  EXPECT_EQ(c.at("A").log.values("frames_dropped", "count"), (std::vector<std::string>{"2", "4"}));
}

TEST(node, does_not_drop_a_frame_of_the_largest_allowed_size_while_the_queue_is_empty) {
  test_cluster c;
  c.settings.arrived_bytes_max = c.settings.frame_bytes_max;
  c.start_all(2);
  const auto b = c.at("B").handle->self();
  const auto received = [&] { return c.inspect("A", [](const node_core& n) { return n.counters().bytes_received; }); };
  const auto before = received();
  const bytes content(c.settings.frame_bytes_max - 1024);
  const bytes payload = encode({.to = c.at("A").handle->self().incarnation.value(),
                                .sequence = 1,
                                .message = tell{{"/user/nobody", 1}, "test.word", content}});
  const frame_header header{
      .layer = channel::actors, .cluster = cluster_key("shop"), .name = b.name, .incarnation = b.incarnation.value()};
  c.network.inject("at-A", encode_frame(header, payload), "B");
  c.run(seconds{1});
  EXPECT_GT(received() - before, content.size());
  EXPECT_TRUE(c.at("A").log.values("frames_dropped", "count").empty());
}

TEST(node, does_not_drop_a_large_membership_frame_while_the_urgent_queue_is_empty) {
  test_cluster c;
  c.settings.frame_bytes_max = frame_limit_min;
  c.settings.arrived_bytes_max = frame_limit_min;
  c.start_all(1);
  c.run(seconds{1});
  // The frame is larger than the urgent queue's share. It is malformed, so the node counts it when it arrives.
  bytes frame(c.settings.membership.message_bytes_max);
  frame.at(1) = static_cast<std::uint8_t>(channel::membership);
  c.network.inject("at-A", frame, "B");
  c.run(seconds{1});
  EXPECT_EQ(c.inspect("A", [](const node_core& n) { return n.counters().malformed; }), 1U);
  EXPECT_TRUE(c.at("A").log.values("frames_dropped", "count").empty());
}

}  // namespace
}  // namespace muster::cluster::testing
