#pragma once

#include <atomic>
#include <chrono>
#include <deque>

#include "bench/interleaved.hpp"
#include "bench/poll_until.hpp"
#include "bench/receptionist/muster_node.hpp"
#include "bench/receptionist/sides.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/node.hpp"

namespace muster::bench {

/// A cluster whose nodes all run in this process and talk over loopback. Its actors count their messages in `received`.
struct counting_cluster {
  explicit counting_cluster(std::size_t size) {
    std::vector<std::string> seeds;
    while (nodes.size() < size) {
      nodes.emplace_back(muster_node_options{fmt::format("n{}", nodes.size()), "tcp -h 127.0.0.1", seeds});
      seeds = {nodes.front().node()->address()};
    }
    for (muster_node& member : nodes) member.await_members(size);
  }

  actor_ref<work> spawn_counter(std::size_t node_index, std::string_view name) {
    return nodes[node_index].system().spawn<work>(name, [this](work) { ++received; });
  }

  /// Returns the mean nanoseconds per handled message. It waits after each burst of messages until all are handled, so
  /// that no queue overflows.
  template <typename Destination>
  double time_messages(const Destination& destination, std::size_t bursts) {
    constexpr std::size_t burst_size = 5000;
    const auto start_time = std::chrono::steady_clock::now();
    for (std::size_t burst = 0; burst < bursts; ++burst) {
      received = 0;
      for (std::size_t i = 0; i < burst_size; ++i) destination.tell(work{i});
      poll_until([&] { return received == burst_size; });
    }
    const std::chrono::duration<double, std::nano> elapsed = std::chrono::steady_clock::now() - start_time;
    return elapsed.count() / static_cast<double>(bursts * burst_size);
  }

  /// Adds a row that compares the time of a message to `destination` with that of a message to `direct`. The times for
  /// `direct` go into `row::constant`, the baseline column that the table calls "limit".
  template <typename Destination>
  void compare(receptionist_context& env, row line, const Destination& destination, const actor_ref<work>& direct) {
    line.targets = {at_most(1.2, times_constant)};
    line.remark = "limit: a message sent directly to an actor's ref";
    time_messages(direct, /*bursts=*/1);  // to warm up
    interleaved(env.rounds, 2, [&](std::size_t candidate) {
      if (candidate == 0) return line.muster.push_back(time_messages(destination, /*bursts=*/env.scaled(20)));
      line.constant.push_back(time_messages(direct, /*bursts=*/env.scaled(20)));
    });
    env.rows.push_back(std::move(line));
  }

  /// Returns how many frames with actor messages all nodes together have sent.
  [[nodiscard]] std::uint64_t message_frames() const {
    std::uint64_t sum = 0;
    for (const muster_node& member : nodes) {
      member.node()->inspect([&](const cluster::node_core& core) { sum += core.counters().actors.sent; }).get();
    }
    return sum;
  }

  std::atomic<std::size_t> received{0};
  std::deque<muster_node> nodes;
};

}  // namespace muster::bench
