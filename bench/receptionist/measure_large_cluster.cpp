#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include <fmt/format.h>

#include "bench/receptionist/measures.hpp"

namespace muster::bench {

namespace {

using milliseconds = std::chrono::duration<double, std::milli>;

/// The median time in milliseconds from a registration until the last node's subscriber has it.
double median_spread_of_registration(peer_group& nodes) {
  constexpr std::size_t registration_count = 21;
  const auto last_arrival_ns = [&](int size) {
    std::int64_t last_ns = 0;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      last_ns = std::max(last_ns, nodes[i].ask(fmt::format("await spreading {}", size)).at(0));
    }
    return last_ns;
  };
  for (std::size_t i = 0; i < nodes.size(); ++i) nodes[i].ask("follow spreading");
  std::vector<double> samples;
  for (std::size_t i = 0; i < registration_count; ++i) {
    peer_process& origin = nodes[i * nodes.size() / registration_count];
    const auto start_ns = origin.ask("register spreading").at(0);
    samples.push_back(milliseconds{std::chrono::nanoseconds{last_arrival_ns(1) - start_ns}}.count());
    origin.ask("deregister spreading");
    (void)last_arrival_ns(0);
  }
  return median(samples);
}

template <typename Figure>
double mean_of_nodes(peer_group& nodes, Figure figure_of) {
  double sum = 0;
  for (std::size_t i = 0; i < nodes.size(); ++i) sum += static_cast<double>(figure_of(nodes[i].child()));
  return sum / static_cast<double>(nodes.size());
}

/// The processor time in milliseconds that a node uses in a second.
double idle_processor_time(peer_group& nodes, std::chrono::seconds window) {
  const auto used_so_far = [](const process& node) { return milliseconds{node.processor_time()}.count(); };
  // A node connects to the others as it probes them, so the first window is not idle yet.
  std::this_thread::sleep_for(window);  // tidy: allow, because idleness is what is measured
  const double before = mean_of_nodes(nodes, used_so_far);
  std::this_thread::sleep_for(window);  // tidy: allow, because idleness is what is measured
  return (mean_of_nodes(nodes, used_so_far) - before) / static_cast<double>(window.count());
}

void measure_cluster_of(receptionist_context& env, std::size_t size, const std::vector<target>& spread_targets) {
  const auto row_of = [&](std::string_view label, std::string unit, std::vector<target> targets = {}) {
    return row{.measurement = "large-cluster",
               .label = fmt::format("{} nodes: {}", size, label),
               .unit = std::move(unit),
               .targets = std::move(targets)};
  };
  const std::vector rows{row_of("from the start until all list the actors of all", "ms"),
                         row_of("until all know of a registration, p50", "ms", spread_targets),
                         row_of("processor time of an idle node in a second", "ms"), row_of("sockets of a node", "")};
  measure_interleaved(env, rows, [&](side contender) {
    const auto start = clock::now();
    peer_group nodes{env, contender, size, peer_group::all_at_once{}};
    const double forming_time = milliseconds{clock::now() - start}.count();
    return std::vector{forming_time, median_spread_of_registration(nodes),
                       idle_processor_time(nodes, std::chrono::seconds{env.quick ? 1 : 10}),
                       mean_of_nodes(nodes, [](const process& node) { return node.socket_count(); })};
  });
}

}  // namespace

void measure_large_cluster(receptionist_context& env) {
  if (!env.quick) measure_cluster_of(env, /*size=*/10, /*spread_targets=*/{});
  measure_cluster_of(env, env.scaled(100), {at_most(1, times_stock)});
}

}  // namespace muster::bench
