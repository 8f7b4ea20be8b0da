#include <vector>

#include <fmt/format.h>

#include "bench/receptionist/followed_keys.hpp"
#include "bench/receptionist/measures.hpp"

namespace muster::bench {

namespace {

constexpr std::size_t sampled_key_count = 100;

// Kills one node, and returns the milliseconds until a survivor lists none of the victim's registrations as reachable.
// The survivor subscribes to a sample of the keys. When those have no actors left, it polls the other keys.
double time_node_loss(receptionist_context& env, side contender, std::size_t count) {
  peer_group nodes{env, contender};
  auto& victim = nodes[2];
  auto& survivor = nodes[1];
  // muster_peer.hpp describes these commands. "lost-" is the prefix of the keys.
  victim.ask(fmt::format("fill lost- {}", count));
  survivor.ask(fmt::format("sample lost- {} {}", count, sampled_key_count));
  survivor.send_line(fmt::format("gone lost- {}", count));
  const auto start_ns = now_ns();
  victim.child().kill();
  return static_cast<double>(survivor.read_answer().at(0) - start_ns) / 1e6;
}

}  // namespace

void measure_loss(receptionist_context& env) {
  for (const std::size_t count : {std::size_t{10}, env.scaled(200'000)}) {
    // The target with `times_stock` is a multiple of the time that Erlang's pg takes.
    const row line{.measurement = "loss",
                   .label = fmt::format("kill -9 of a node with {} registrations → all gone at a remote node", count),
                   .unit = "ms",
                   .targets = {at_most(2, times_stock), at_most(1'000, absolute)}};
    measure_interleaved(env, {line},
                        [&](side contender) { return std::vector{time_node_loss(env, contender, count)}; });
  }
}

}  // namespace muster::bench
