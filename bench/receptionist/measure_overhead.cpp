// A row compares Muster with up to two baselines. `row::stock` holds the samples of Erlang's `pg`. `row::constant`
// holds those of a yardstick that each measurement chooses; the table calls this column "limit". The target
// `at_most(0.5, times_stock)` means at most half of `pg`'s figure, and `times_constant` refers to the yardstick.

#include <chrono>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "bench/interleaved.hpp"
#include "bench/receptionist/measures.hpp"
#include "bench/receptionist/outside_sender.hpp"

namespace muster::bench {

namespace {

using namespace std::chrono_literals;

// Returns the bytes that the node sends per second, in all frames and in gossip alone. The gossip interval is one
// second, so these are also the bytes per gossip round.
std::vector<double> traffic_of(peer_process& node, std::chrono::seconds window) {
  const auto before = node.ask("traffic");
  std::this_thread::sleep_for(window);  // tidy: allow, because idle traffic is measured
  const auto after = node.ask("traffic");
  const auto rate = [&](std::size_t n) {
    return static_cast<double>(after.at(n) - before.at(n)) / static_cast<double>(window.count());
  };
  return {rate(1), rate(2)};  // the answer to `traffic` is: frames, bytes, gossip bytes
}

double bytes_per_registration(std::int64_t before, std::int64_t after, std::size_t count) {
  return static_cast<double>(after - before) / static_cast<double>(count);
}

struct memory_sample {
  std::int64_t resident;
  std::int64_t in_use;
};

memory_sample memory_of(peer_process& node) {
  node.ask("settle");  // releases free heap memory
  const auto in_use = node.ask("heap").at(0);
  return {static_cast<std::int64_t>(node.child().memory().anonymous_bytes), in_use};
}

}  // namespace

void measure_idle_traffic(receptionist_context& env) {
  const auto window = env.quick ? 2s : 20s;
  const auto small_count = std::size_t{1'000};
  const auto large_count = env.scaled(100'000);
  std::vector<row> rows;
  for (const auto* scope : {"all frames", "gossip alone"}) {
    rows.push_back(
        {.measurement = "idle",
         .label = fmt::format("idle traffic per node and second with {} registrations, {}", large_count, scope),
         .unit = "bytes",
         .targets = {at_most(500, absolute), at_most(1.15, times_constant)},
         .remark = fmt::format("limit: the same with {} registrations", small_count)});
  }
  interleaved(env.rounds, 2, [&](std::size_t n) {
    peer_group nodes{env, side::muster};
    const auto count = n == 0 ? large_count : small_count;
    nodes[0].ask(fmt::format("fill idle- {}", count));
    // The command `sample` waits until the registrations have arrived.
    for (std::size_t i = 1; i < nodes.size(); ++i) nodes[i].ask(fmt::format("sample idle- {} 1", count));
    const auto rates = traffic_of(nodes[1], window);
    for (std::size_t i = 0; i < rows.size(); ++i) (n == 0 ? rows[i].muster : rows[i].constant).push_back(rates.at(i));
  });
  for (auto& line : rows) env.rows.push_back(std::move(line));
}

void measure_memory(receptionist_context& env) {
  const auto count = env.scaled(100'000);
  for (const bool has_actor_per_key : {false, true}) {
    const auto* layout = has_actor_per_key ? "one actor per key" : "one actor for all keys";
    std::vector<row> rows;
    for (const auto* location : {"local", "remote"}) {
      rows.push_back({.measurement = "memory",
                      .label = fmt::format("memory per registration, {}, {}: resident", location, layout),
                      .unit = "bytes",
                      .targets = {at_most(0.5, times_stock)}});
      rows.push_back({.measurement = "memory",
                      .label = fmt::format("memory per registration, {}, {}: allocated", location, layout),
                      .unit = "bytes"});
    }
    measure_interleaved(env, rows, [&](side contender) {
      peer_group nodes{env, contender};
      auto& a = nodes[0];
      auto& b = nodes[1];
      // Spawn the actors first, so that their own memory is not counted.
      if (has_actor_per_key) a.ask(fmt::format("spawn {}", count));
      const auto a_before = memory_of(a);
      const auto b_before = memory_of(b);
      a.ask(fmt::format("fill memory- {}", count));
      b.ask(fmt::format("sample memory- {} 1", count));
      const auto a_after = memory_of(a);
      const auto b_after = memory_of(b);
      return std::vector{bytes_per_registration(a_before.resident, a_after.resident, count),
                         bytes_per_registration(a_before.in_use, a_after.in_use, count),
                         bytes_per_registration(b_before.resident, b_after.resident, count),
                         bytes_per_registration(b_before.in_use, b_after.in_use, count)};
    });
  }
}

void measure_messages(receptionist_context& env) {
  for (const std::size_t threads : {std::size_t{1}, std::size_t{2}}) {
    row line{.measurement = "messages",
             .label = fmt::format("tell, from outside the actor system to an actor, {} thread{}", threads,
                                  threads == 1 ? "" : "s"),
             .unit = "messages/s",
             .targets = {at_least(0.7, times_constant)}};
    interleaved(env.rounds, 2, [&](std::size_t n) {
      n == 0 ? line.muster.push_back(tell_from_outside(threads)) : line.constant.push_back(post_from_outside(threads));
    });
    env.rows.push_back(std::move(line));
  }
}

}  // namespace muster::bench
