// The commands passed to `ask`, and the numbers that they return, are listed in muster_peer.hpp. A target with
// `times_stock` is a multiple of the rate of Erlang's pg.
#include <stdexcept>
#include <vector>

#include <fmt/format.h>

#include "bench/receptionist/measures.hpp"

namespace muster::bench {

namespace {

constexpr int remote_actor_count = 100;

double per_second(std::size_t count, std::int64_t elapsed_ns) {
  return static_cast<double>(count) / (static_cast<double>(elapsed_ns) / 1e9);
}

}  // namespace

void measure_reads(receptionist_context& env) {
  const row lookup{.measurement = "reads",
                   .label = "lookup of a key with 100 remote actors",
                   .unit = "1/s",
                   .targets = {at_least(20, times_stock)}};
  const row find{.measurement = "reads",
                 .label = "find by message, one at a time",
                 .unit = "1/s",
                 .targets = {at_least(3, times_stock)}};
  measure_interleaved(env, {lookup, find}, [&](side contender) {
    peer_group nodes{env, contender};
    auto& a = nodes[0];
    auto& b = nodes[1];
    b.ask("follow crowd");  // subscribes to the key "crowd"
    a.ask(fmt::format("spawn {}", remote_actor_count));
    a.ask("crowd crowd");  // the command `crowd` registers all actors under a key, here "crowd"
    b.ask(fmt::format("await crowd {}", remote_actor_count));
    const auto lookups = env.scaled(contender == side::pg ? 200'000 : 5'000'000);
    const auto finds = env.scaled(100'000);
    const auto lookup_reply = b.ask(fmt::format("lookup crowd {}", lookups));
    if (lookup_reply.at(1) != remote_actor_count) throw std::runtime_error{"a lookup has missed some members"};
    const auto find_reply = b.ask(fmt::format("find crowd {}", finds));
    return std::vector{per_second(lookups, lookup_reply.at(0)), per_second(finds, find_reply.at(0))};
  });
}

void measure_throughput(receptionist_context& env) {
  const auto count = env.scaled(100'000);
  for (const std::size_t node_count : {std::size_t{3}, std::size_t{1}}) {
    const row rate{.measurement = "throughput",
                   .label = fmt::format("register and deregister on {}, acknowledged, 64 outstanding (pg: "
                                        "synchronous)",
                                        node_count == 1 ? "a single node" : "one of three nodes"),
                   .unit = "1/s",
                   .targets = {at_least(3, times_stock)}};
    measure_interleaved(env, {rate}, [&](side contender) {
      peer_group nodes{env, contender, node_count};
      nodes[0].ask(fmt::format("churn {} 64", count / 10));  // to warm up
      const auto elapsed_ns = nodes[0].ask(fmt::format("churn {} 64", count)).at(0);
      return std::vector{per_second(2 * count, elapsed_ns)};  // `count` registrations and as many deregistrations
    });
  }
}

}  // namespace muster::bench
