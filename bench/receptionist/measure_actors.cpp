#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "bench/interleaved.hpp"
#include "bench/receptionist/measures.hpp"

namespace muster::bench {
namespace {

struct comparison_with_caf {
  std::string_view label;
  std::string_view command;
  std::size_t count;
  double ratio_min;
};

struct crowd {
  std::string_view label;
  std::string_view command;
  bool is_remote{false};
};

double ns_per_item(peer_process& node, std::string_view command, std::size_t count) {
  return static_cast<double>(node.ask(fmt::format("{} {}", command, count)).at(0)) / static_cast<double>(count);
}

}  // namespace

void measure_local_actors(receptionist_context& env) {
  for (const auto& entry : {comparison_with_caf{"spawning a million actors", "start-actors", 1'000'000, 1.5},
                            comparison_with_caf{"local ping-pong, round trips", "ping-pong", 500'000, 2},
                            comparison_with_caf{"local `ask`, one at a time", "local-asks", 300'000, 2}}) {
    row line{.measurement = "local-actors",
             .label = std::string{entry.label},
             .unit = "1/s",
             .targets = {at_least(entry.ratio_min, times_constant)},
             .remark = "limit: CAF"};
    const auto rate_of = [&](peer_process& node) {
      return 1e9 / ns_per_item(node, entry.command, env.scaled(entry.count));
    };
    interleaved(env.rounds, env.caf_program.empty() ? 1 : 2, [&](std::size_t n) {
      if (n == 0) return line.muster.push_back(rate_of(peer_group{env, side::muster, /*count=*/1}[0]));
      peer_process caf{"caf", {env.caf_program}, env.folder.make("caf") / "log"};
      line.constant.push_back(rate_of(caf));
    });
    env.rows.push_back(std::move(line));
  }
}

void measure_growth(receptionist_context& env) {
  const std::size_t many = env.scaled(200'000);
  const std::size_t few = many / 10;
  for (const auto& entry : {crowd{"open ask", "open-asks local"},
                            crowd{"open ask to another process", "open-asks remote", /*is_remote=*/true},
                            crowd{"child", "children"}, crowd{"watcher", "watchers local"},
                            crowd{"watcher of an actor in another process", "watchers remote", /*is_remote=*/true},
                            crowd{"timer", "timers"}}) {
    // The target leaves room for the processor's caches, which hold the few but not the many.
    row line{.measurement = "growth",
             .label = fmt::format("time per {}, with {}", entry.label, many),
             .unit = "ns",
             .targets = {at_most(2, times_constant)},
             .remark = fmt::format("limit: the same with {}", few)};
    interleaved(env.rounds, 2, [&](std::size_t n) {
      peer_group nodes{env, side::muster, /*count=*/entry.is_remote ? 2U : 1U};
      if (entry.is_remote) nodes[1].ask("holder");
      (n == 0 ? line.muster : line.constant).push_back(ns_per_item(nodes[0], entry.command, n == 0 ? many : few));
    });
    env.rows.push_back(std::move(line));
  }
}

}  // namespace muster::bench
