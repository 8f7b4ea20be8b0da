#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "bench/interleaved.hpp"
#include "bench/receptionist/measures.hpp"

namespace muster::bench {

namespace {

constexpr int warm_up_count = 100;
constexpr double ns_per_ms = 1e6;
constexpr double ns_per_us = 1e3;

std::vector<double> p50_and_p99(const std::vector<double>& samples) {
  return {quantile(samples, 0.5), quantile(samples, 0.99)};
}

// Measures the time from a registration on the first node until the subscriber has the listing. Each registration is
// withdrawn before the next one.
std::vector<double> one_change_at_a_time(receptionist_context& env, side contender, std::size_t subscriber_node,
                                         const std::vector<std::string>& muster_options = {}) {
  peer_group nodes{env, contender, /*count=*/3,
                   contender == side::muster ? muster_options : std::vector<std::string>{}};
  auto& a = nodes[0];
  auto& b = nodes[subscriber_node];
  b.ask("follow one-change-key-0");
  std::vector<double> samples;
  const int count = static_cast<int>(env.scaled(1'000));
  for (int i = -warm_up_count; i < count; ++i) {
    b.send_line("await one-change-key-0 1");
    const auto start_ns = a.ask("register one-change-key-0").at(0);
    const auto arrival_ns = b.read_answer().at(0);
    if (i >= 0) samples.push_back(static_cast<double>(arrival_ns - start_ns) / ns_per_us);
    a.ask("deregister one-change-key-0");
    b.ask("await one-change-key-0 0");
  }
  return p50_and_p99(samples);
}

// Measures the time that one frame takes between two processes that run only the cluster transport.
std::vector<double> raw_one_way(receptionist_context& env) {
  const auto folder = env.folder.make("raw");
  peer_process a{"raw a", {env.own_program, "--raw-peer"}, folder / "a.log"};
  peer_process b{"raw b", {env.own_program, "--raw-peer"}, folder / "b.log"};
  const auto send_command = "send " + b.ask_text("address");
  std::vector<double> samples;
  const int count = static_cast<int>(env.scaled(1'000));
  for (int i = -warm_up_count; i < count; ++i) {
    b.send_line(fmt::format("await {}", i + warm_up_count + 1));
    const auto start_ns = a.ask(send_command).at(0);
    const auto arrival_ns = b.read_answer().at(0);
    if (i >= 0) samples.push_back(static_cast<double>(arrival_ns - start_ns) / ns_per_us);
  }
  return p50_and_p99(samples);
}

std::vector<row> variant_rows(std::string_view variant) {
  std::vector<row> rows;
  for (const auto* percentile : {"p50", "p99"}) {
    rows.push_back({.measurement = "one-change",
                    .label = fmt::format("register → listing with {}, {}", variant, percentile),
                    .unit = "µs"});
  }
  return rows;
}

}  // namespace

void measure_one_change(receptionist_context& env) {
  std::vector<row> rows;
  for (const auto* percentile : {"p50", "p99"}) {
    rows.push_back({.measurement = "one-change",
                    .label = fmt::format("register → listing at a remote subscriber, {}", percentile),
                    .unit = "µs",
                    .targets = {at_most(0.9, times_stock), at_most(3, times_constant)}});
  }
  // The transport alone is a second baseline (`row::constant`). Its runs alternate with those of pg and Muster.
  interleaved(env.rounds, env.sides.size() + 1, [&](std::size_t n) {
    const bool is_raw = n == env.sides.size();
    const auto samples = is_raw ? raw_one_way(env) : one_change_at_a_time(env, env.sides[n], /*subscriber_node=*/1);
    for (std::size_t i = 0; i < rows.size(); ++i) {
      (is_raw ? rows[i].constant : column_of(rows[i], env.sides[n])).push_back(samples[i]);
    }
  });
  for (auto& line : rows) env.rows.push_back(std::move(line));

  // Both Muster and pg send a change to the second node before the third, so also measure a subscriber on the third.
  measure_interleaved(env, variant_rows("the subscriber on the third node"),
                      [&](side contender) { return one_change_at_a_time(env, contender, /*subscriber_node=*/2); });
  measure_interleaved(env, variant_rows("Muster's `spin` at 1 ms"), [&](side contender) {
    return one_change_at_a_time(env, contender, /*subscriber_node=*/1, {"--spin"});
  });
}

void measure_first_message(receptionist_context& env) {
  row first{.measurement = "first-message",
            .label = "a newcomer's first message to a node that is not its seed",
            .unit = "µs",
            .targets = {at_most(1, times_constant)},
            .remark = "limit: a known peer's message and one round trip"};
  row later{.measurement = "first-message", .label = "a known peer's message", .unit = "µs"};
  for (int i = 0; i < env.rounds; ++i) {
    peer_group nodes{env, side::muster};
    nodes[2].ask("clock");  // registers the actor that the newcomer will send its messages to
    const auto times = nodes.add_node(env).ask("first");  // returns first_ns, later_ns, round_trip_ns
    first.muster.push_back(static_cast<double>(times.at(0)) / ns_per_us);
    first.constant.push_back(static_cast<double>(times.at(1) + times.at(2)) / ns_per_us);
    later.muster.push_back(static_cast<double>(times.at(1)) / ns_per_us);
  }
  env.rows.insert(env.rows.end(), {first, later});
}

void measure_many_changes(receptionist_context& env) {
  const auto count = env.scaled(100'000);
  const auto last_key = fmt::format("fill-{:011}", count - 1);
  const row remote{.measurement = "many-changes",
                   .label = fmt::format("{} registrations under different keys → all visible at a remote node", count),
                   .unit = "ms",
                   .targets = {at_most(0.5, times_stock)}};
  const row local{.measurement = "many-changes",
                  .label = fmt::format("{} registrations under different keys, acknowledged on their node", count),
                  .unit = "ms"};
  measure_interleaved(env, {remote, local}, [&](side contender) {
    peer_group nodes{env, contender};
    auto& a = nodes[0];
    auto& b = nodes[1];
    b.ask("follow " + last_key);
    b.send_line(fmt::format("await {} 1", last_key));
    const auto times = a.ask(fmt::format("fill fill- {}", count));  // returns start_ns, end_ns
    const auto arrival_ns = b.read_answer().at(0);
    // A node's changes become visible in the order in which it made them, so all are visible when the last one is.
    const auto visible_count = b.ask(fmt::format("count fill- {}", count)).at(0);
    if (visible_count != static_cast<std::int64_t>(count)) {
      throw std::runtime_error{fmt::format("{}: the last key was visible before {} others", to_text(contender),
                                           static_cast<std::int64_t>(count) - visible_count)};
    }
    return std::vector{static_cast<double>(arrival_ns - times.at(0)) / ns_per_ms,
                       static_cast<double>(times.at(1) - times.at(0)) / ns_per_ms};
  });
}

}  // namespace muster::bench
