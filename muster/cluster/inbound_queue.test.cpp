#include "muster/cluster/test_cluster.hpp"
#include "muster/gossip/message_codec.hpp"
#include "muster/membership/message_codec.hpp"

namespace muster::cluster::testing {
namespace {

TEST(node, answers_a_probe_while_64_mib_of_messages_wait) {
  test_cluster cluster;
  cluster.settings.arrived_bytes_max = std::size_t{80} * 1024 * 1024;
  cluster.start_all(2);
  bytes ping_frame;
  cluster.network.on_send = [&](const std::string& from, const std::string&, channel, const bytes& frame) {
    const auto decoded = decode_frame(frame);
    if (from != "at-B" || !decoded || decoded->header.layer != channel::membership) return;
    const auto message = membership::decode(decoded->payload);
    if (message && std::holds_alternative<membership::ping>(message->body)) ping_frame = frame;
  };
  ASSERT_TRUE(cluster.run_until([&] { return !ping_frame.empty(); }, seconds{5}));
  cluster.run(milliseconds{50});
  const auto b = cluster.at("B").handle->self();
  const auto inject_frame = [&](channel layer, std::uint64_t number) {
    bytes payload = layer == channel::gossip ? gossip::encode(gossip::root{number}) : bytes{};
    if (layer == channel::actors) {
      payload = encode({.to = cluster.at("A").handle->self().incarnation.value(),
                        .sequence = number,
                        .message = tell{{"/user/nobody", 1}, "test.word", bytes(std::size_t{32} * 1024)}});
    }
    cluster.network.inject(
        "at-A",
        encode_frame(
            {.layer = layer, .cluster = cluster_key("shop"), .name = b.name, .incarnation = b.incarnation.value()},
            payload),
        /*authenticated_name=*/"B");
  };
  constexpr std::uint64_t frame_count = 2048;
  for (std::uint64_t i = 1; i <= frame_count; ++i) {
    inject_frame(channel::actors, i);
    inject_frame(channel::gossip, i);
  }
  cluster.network.inject("at-A", ping_frame, /*authenticated_name=*/"B");
  std::size_t answers = 0;
  cluster.network.on_send = [&](const std::string& from, const std::string& to, channel channel, const bytes&) {
    answers += from == "at-A" && to == "at-B" && channel == channel::membership ? 1U : 0U;
  };
  // Each step runs one turn, in which an actor handles at most 64 messages (`batch_max`).
  std::size_t turns = 0;
  while (answers == 0 && turns < 100 && cluster.executor->step()) ++turns;
  EXPECT_LE(turns, 2U) << "the ping must overtake the flood, which needs at least " << 2 * frame_count / 64 << " turns";
  EXPECT_EQ(answers, 1U);
  cluster.run(seconds{1});
  const auto counters = cluster.inspect("A", [](const node_core& core) { return core.counters(); });
  EXPECT_GE(counters.frames_received, 2 * frame_count) << "no frame of the flood is lost";
  EXPECT_TRUE(cluster.all_joined());
}

TEST(node, does_not_drop_incoming_frames_silently) {
  test_cluster cluster;
  cluster.settings.arrived_bytes_max = cluster.settings.frame_bytes_max;
  cluster.start_all(2);
  for (int burst = 0; burst < 3; ++burst) {
    // The first frame fills the queue, so the other two are dropped.
    for (int i = 0; i < 3; ++i) cluster.network.inject("at-A", bytes(cluster.settings.arrived_bytes_max), "B");
    cluster.run(seconds{1});
  }
  EXPECT_EQ(cluster.at("A").log.values("frames_dropped", "count"), (std::vector<std::string>{"2"}));
  cluster.run(seconds{30});  // drops are logged at most every 10 s
  EXPECT_EQ(cluster.at("A").log.values("frames_dropped", "count"), (std::vector<std::string>{"2", "4"}));
}

TEST(node, does_not_drop_a_frame_of_the_largest_allowed_size_while_the_queue_is_empty) {
  test_cluster cluster;
  cluster.settings.arrived_bytes_max = cluster.settings.frame_bytes_max;
  cluster.start_all(2);
  const auto b = cluster.at("B").handle->self();
  const auto bytes_received = [&] {
    return cluster.inspect("A", [](const node_core& core) { return core.counters().bytes_received; });
  };
  const auto before = bytes_received();
  const bytes content(cluster.settings.frame_bytes_max - 1024);
  const bytes payload = encode({.to = cluster.at("A").handle->self().incarnation.value(),
                                .sequence = 1,
                                .message = tell{{"/user/nobody", 1}, "test.word", content}});
  const frame_header header{
      .layer = channel::actors, .cluster = cluster_key("shop"), .name = b.name, .incarnation = b.incarnation.value()};
  cluster.network.inject("at-A", encode_frame(header, payload), "B");
  cluster.run(seconds{1});
  EXPECT_GT(bytes_received() - before, content.size());
  EXPECT_TRUE(cluster.at("A").log.values("frames_dropped", "count").empty());
}

TEST(node, does_not_drop_a_large_membership_frame_while_the_urgent_queue_is_empty) {
  test_cluster cluster;
  cluster.settings.frame_bytes_max = frame_bytes_least;
  cluster.settings.arrived_bytes_max = frame_bytes_least;
  cluster.start_all(1);
  cluster.run(seconds{1});
  // Membership frames wait in the urgent queue, which gets an eighth of `arrived_bytes_max`. The frame below exceeds
  // that share. It is also malformed, so the counter `malformed` rises if the queue has accepted it.
  bytes frame(cluster.settings.membership.message_bytes_max);
  frame.at(1) = static_cast<std::uint8_t>(channel::membership);  // `frame_header::layer`
  cluster.network.inject("at-A", frame, "B");
  cluster.run(seconds{1});
  EXPECT_EQ(cluster.inspect("A", [](const node_core& core) { return core.counters().malformed; }), 1U);
  EXPECT_TRUE(cluster.at("A").log.values("frames_dropped", "count").empty());
}

}  // namespace
}  // namespace muster::cluster::testing
