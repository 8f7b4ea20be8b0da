#include "bench/receptionist/counting_cluster.hpp"
#include "bench/receptionist/measures.hpp"
#include "muster/message/codec.hpp"
#include "muster/routing/path_router.hpp"
#include "muster/routing/topic.hpp"

namespace muster::bench {

void measure_path_router(receptionist_context& env) {
  counting_cluster group{2};
  group.spawn_counter(/*node_index=*/1, "counter");
  const path_router<work> counters{group.nodes[0].system(), group.nodes[0].node(),
                                   well_known_path<work>{"/user/counter"}};
  poll_until([&] { return counters.routees().is_settled; });
  // Times messages through the router against messages sent directly to the counter, whose ref `pick` returns.
  group.compare(
      env, {.measurement = "path-router", .label = "a message to another node through a path router", .unit = "ns"},
      counters, counters.pick({}));
}

void measure_topic(receptionist_context& env) {
  constexpr std::size_t hosts = 4;
  constexpr std::size_t subscribers = 1000;
  counting_cluster group{hosts + 1};
  for (std::size_t i = 0; i < subscribers; ++i) {
    const auto subscribed =
        topic<work>{group.nodes[i % hosts].services(), "news"}.subscribe(group.spawn_counter(i % hosts, ""));
    if (!subscribed) throw refused{subscribed.error()};
  }
  const topic<work> news{group.nodes.back().services(), "news"};
  poll_until([&] { return news.node_count() == hosts; });
  const std::size_t count = env.scaled(1000);
  const std::uint64_t before = group.message_frames();
  for (std::size_t i = 0; i < count; ++i) news.publish({i});
  poll_until([&] { return group.received == count * subscribers; });
  // The target is a fixed number, not a ratio to a baseline: each message takes at most one frame per subscribing node.
  env.rows.push_back({.measurement = "topic",
                      .label = "a message to 1,000 subscribers on four other nodes",
                      .unit = "frames",
                      .muster = {static_cast<double>(group.message_frames() - before) / static_cast<double>(count)},
                      .targets = {at_most(hosts, absolute)}});
}

}  // namespace muster::bench
