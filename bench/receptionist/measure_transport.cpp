#include <filesystem>
#include <iterator>
#include <vector>

#include <fmt/format.h>

#include "bench/receptionist/measures.hpp"

namespace muster::bench {
namespace {

double thread_count_of(peer_process& node) {
  const std::filesystem::directory_iterator threads{fmt::format("/proc/{}/task", node.child().pid())};
  return static_cast<double>(std::distance(begin(threads), end(threads)));
}

}  // namespace

void measure_remote_messages(receptionist_context& env) {
  const row round_trip{.measurement = "remote-messages",
                       .label = "round trip between actors of two processes, mean",
                       .unit = "µs",
                       .targets = {at_most(0.8, times_stock)}};
  const row stream{.measurement = "remote-messages",
                   .label = "small messages to another process",
                   .unit = "1/s",
                   .targets = {at_least(2, times_stock)}};
  measure_interleaved(env, {round_trip, stream}, [&](side contender) {
    peer_group nodes{env, contender, /*count=*/2};
    nodes[1].ask("echo");
    const auto ns_per_message = [&](std::size_t bursts, std::size_t size, std::size_t unanswered_max) {
      const auto total_ns = nodes[0].ask(fmt::format("bursts {} {} {}", bursts, size, unanswered_max)).at(0);
      return static_cast<double>(total_ns) / static_cast<double>(bursts * size);
    };
    (void)ns_per_message(1'000, 1, 1);  // warms up
    return std::vector{ns_per_message(env.scaled(10'000), 1, 1) / 1e3, 1e9 / ns_per_message(env.scaled(500), 1'000, 4)};
  });
}

void measure_threads(receptionist_context& env) {
  peer_group without_cluster{env, side::muster, /*count=*/1};
  peer_group nodes{env, side::muster};
  env.rows.push_back({.measurement = "threads",
                      .label = "threads of an idle node beyond its pool",
                      .unit = "threads",
                      .muster = {thread_count_of(nodes[0]) - thread_count_of(without_cluster[0])},
                      .targets = {at_most(1, absolute)}});
}

}  // namespace muster::bench
