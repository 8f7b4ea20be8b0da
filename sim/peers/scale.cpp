#include "sim/peers/scale.hpp"

#include <malloc.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "muster/cluster/node_core.hpp"
#include "muster/membership/member_pool.hpp"
#include "sim/peers/network.hpp"
#include "sim/peers/scenario.hpp"
#include "sim/plot.hpp"
#include "sim/scheduler.hpp"

namespace muster::sim::peers {

using cluster::member_event_kind;
using cluster::node_core;
using cluster::ready;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

namespace {

constexpr duration sampled_every = milliseconds{100};
constexpr std::size_t seeds = 3;

double in_seconds(duration value) { return std::chrono::duration<double>(value).count(); }

std::size_t heap_bytes_in_use() {
  const auto all = ::mallinfo2();
  return all.uordblks + all.hblkhd;
}

/// A cluster of many nodes that counts their events and traffic. It has no workload, clock drift or network faults.
class large_cluster final : private network::receiver {
 public:
  explicit large_cluster(const scale_options& settings)
      : random_{settings.seed},
        net_{{.nodes = settings.nodes + 1, .keeps_order = false, .ends_noticed_percent = 0}, clock_, random_, *this},
        nodes_(settings.nodes + 1) {
    settings_.membership.pool = &pool_;
    settings_.known_nodes = &known_nodes_;
    for (node_index i = 0; i < seeds; ++i) settings_.seeds.push_back(address_of(i));
    settings_.cluster = "site";
  }

  /// Totals over all nodes.
  struct totals {
    std::uint64_t up{0};
    std::uint64_t gone{0};
    std::uint64_t lost{0};  ///< dead nodes reported as unreachable
    std::uint64_t false_alarms{0};
    std::uint64_t shown{0};
    std::uint64_t frames{0};
    std::uint64_t bytes{0};
  };

  [[nodiscard]] scheduler& clock() noexcept { return clock_; }
  [[nodiscard]] const totals& counted() const noexcept { return counted_; }
  [[nodiscard]] const cluster::options& settings() const noexcept { return settings_; }

  void start_later(node_index index, duration delay) {
    clock_.after(delay, [this, index] { start(index); });
  }
  void leave(node_index index) {
    nodes_[index].core->handle_leave(clock_.now());
    pump(index);
  }
  void lose(node_index index) {
    nodes_[index].core.reset();
    net_.process_ended(index, false);
  }
  void add(node_index index, std::string_view key) {
    const auto added =
        nodes_[index].core->add(key, {gossip::shared_text{"/user/service"}, 1, gossip::shared_text{"sim.message"}});
    MUSTER_INVARIANT(added && *added, "a node has room for one registration");
    pump(index);
  }
  void forget_traffic() {
    for (machine& item : nodes_) item.bytes = 0;
  }
  /// Whether no node has membership news left to send.
  [[nodiscard]] bool is_quiet() const {
    return std::ranges::all_of(
        nodes_, [](const machine& item) { return !item.core || item.core->membership_status().pending_news == 0; });
  }
  [[nodiscard]] std::uint64_t bytes_of_busiest() const {
    return std::ranges::max_element(nodes_, {}, &machine::bytes)->bytes;
  }

 private:
  struct machine {
    std::unique_ptr<prng> random;
    std::unique_ptr<node_core> core;
    instant tick_planned{instant_never};
    std::uint64_t bytes{0};
  };

  void start(node_index index) {
    machine& here = nodes_[index];
    here.random = std::make_unique<prng>(random_());
    cluster::options settings = settings_;
    settings.name = name_of(index);
    const auto wall_clock = std::chrono::duration_cast<milliseconds>(clock_.now().time_since_epoch()).count();
    auto made = node_core::make(std::move(settings), address_of(index),
                                1'767'225'600'000 + static_cast<std::uint64_t>(wall_clock), *here.random, clock_.now());
    MUSTER_INVARIANT(made, "the options of the scale run are valid");
    here.core = *std::move(made);
    net_.process_started(index);
    pump(index);
  }

  void deliver(node_index at, const cluster::shared_frame& frame) override {
    if (!nodes_[at].core) return;
    nodes_[at].core->handle_frame(*frame, {}, clock_.now());
    pump(at);
  }
  void connection_lost(node_index, node_index) override {}
  void connection_refused(node_index, node_index) override {}

  void pump(node_index at) {
    machine& here = nodes_[at];
    const ready effects = here.core->poll_ready(clock_.now());
    for (const auto& item : effects.frames) {
      here.bytes += item.content->size();
      counted_.bytes += item.content->size();
      ++counted_.frames;
      net_.send(at, index_of_address(item.address), item.channel, item.content);
    }
    // A node that has left reports all its peers as removed; do not count those events.
    if (here.core->phase() != cluster::phase::ended) {
      for (const auto& item : effects.events) count(item);
    }
    for (const auto& item : effects.news.changes) counted_.shown += item.vanished ? 0 : 1;
    plan_tick(at);
  }

  void count(const cluster::member_event& event) {
    switch (event.kind) {
      case member_event_kind::up: ++counted_.up; return;
      case member_event_kind::left:
      case member_event_kind::removed: ++counted_.gone; return;
      case member_event_kind::reachable: return;
      case member_event_kind::unreachable:
        (nodes_[index_of_address(event.address)].core ? counted_.false_alarms : counted_.lost) += 1;
        return;
    }
  }

  void plan_tick(node_index at) {
    machine& here = nodes_[at];
    const instant due = here.core->next_deadline();
    if (due == instant_never || due >= here.tick_planned) return;
    here.tick_planned = due;
    clock_.at(due, [this, at, due] {
      machine& ticking = nodes_[at];
      if (ticking.tick_planned != due) return;
      ticking.tick_planned = instant_never;
      if (!ticking.core) return;
      ticking.core->handle_tick(clock_.now());
      pump(at);
    });
  }

  prng random_;
  scheduler clock_;
  network net_;
  membership::member_pool pool_;
  cluster::known_node_pool known_nodes_;
  cluster::options settings_;
  std::vector<machine> nodes_;
  totals counted_;
};

/// Calls `make_change`, then runs until `counter` has risen by `expected` or `bound` has passed.
scale_phase spread(large_cluster& simulated, std::string text, const std::function<void()>& make_change,
                   std::uint64_t large_cluster::totals::*counter, std::uint64_t expected, duration bound) {
  scale_phase out;
  out.label = std::move(text);
  const large_cluster::totals before = simulated.counted();
  const instant began = simulated.clock().now();
  instant sample = began;
  const auto so_far = [&] { return simulated.counted().*counter - before.*counter; };
  const auto note = [&](instant at) {
    const double share = expected == 0 ? 0 : static_cast<double>(so_far()) / static_cast<double>(expected);
    out.spread.push_back({in_seconds(at - began), std::min(share, 1.0)});
  };
  make_change();
  while ((expected == 0 || so_far() < expected) && simulated.clock().now() - began < bound &&
         simulated.clock().run_one()) {
    for (; simulated.clock().now() >= sample; sample += sampled_every) note(sample);
  }
  note(simulated.clock().now());
  out.has_converged = expected == 0 || so_far() >= expected;
  out.elapsed = simulated.clock().now() - began;
  out.frames = simulated.counted().frames - before.frames;
  out.bytes = simulated.counted().bytes - before.bytes;
  out.false_alarms = simulated.counted().false_alarms - before.false_alarms;
  out.bytes_of_busiest = simulated.bytes_of_busiest();
  simulated.forget_traffic();
  return out;
}

/// Measures the idle traffic.
scale_phase rest(large_cluster& simulated, duration lasts) {
  scale_phase out = spread(
      simulated, "nothing", [] {}, &large_cluster::totals::up, 0, lasts);
  out.spreads = false;
  out.spread.clear();
  return out;
}

}  // namespace

scale_report run_scale(const scale_options& settings) {
  const std::uint64_t nodes = settings.nodes;
  scale_report out;
  out.nodes = settings.nodes;
  const std::size_t heap_before = heap_bytes_in_use();
  large_cluster simulated{settings};
  out.round = simulated.settings().membership.gossip_interval;

  using totals = large_cluster::totals;
  const auto all_join = [&] {
    prng random{settings.seed + 1};
    for (node_index i = 0; i < nodes; ++i) {
      simulated.start_later(i, milliseconds{static_cast<std::int64_t>(random.below(1000))});
    }
  };
  out.phases.push_back(
      spread(simulated, "all join within 1 s", all_join, &totals::up, nodes * (nodes - 1), minutes{5}));
  // Wait until the gossip about the joins has ended.
  static_cast<void>(rest(simulated, seconds{30}));
  while (!simulated.is_quiet() && simulated.clock().now() - instant{} < minutes{10}) {
    static_cast<void>(rest(simulated, seconds{1}));
  }
  out.quiet_after = simulated.clock().now() - instant{};
  out.heap_bytes = heap_bytes_in_use() - heap_before;
  out.phases.push_back(rest(simulated, seconds{10}));

  const auto then = [&](std::string text, const std::function<void()>& make_change, std::uint64_t totals::*counter,
                        std::uint64_t expected) {
    out.phases.push_back(spread(simulated, std::move(text), make_change, counter, expected, minutes{2}));
    static_cast<void>(rest(simulated, seconds{10}));
  };
  then(
      "one registers", [&] { simulated.add(nodes / 2, "one-service"); }, &totals::shown, nodes);
  then(
      "one joins", [&] { simulated.start_later(nodes, duration{}); }, &totals::up, 2 * nodes);
  then(
      "one leaves", [&] { simulated.leave(nodes); }, &totals::gone, nodes);
  const std::uint64_t lost = nodes / 10;
  const auto lose_a_tenth = [&] {
    for (node_index i = 0; i < lost; ++i) simulated.lose(nodes - 1 - i * 10);
  };
  then("a tenth is lost", lose_a_tenth, &totals::lost, lost * (nodes - lost));
  out.events = simulated.clock().events_run();
  return out;
}

// --- reports ---

namespace {

std::string byte_size_text(double bytes) {
  if (bytes < 10'000) return fmt::format("{:.0f} B", bytes);
  if (bytes < 10'000'000) return fmt::format("{:.1f} kB", bytes / 1000);
  return fmt::format("{:.1f} MB", bytes / 1'000'000);
}

}  // namespace

std::string markdown_table(const scale_report& report) {
  const auto nodes = static_cast<double>(report.nodes);
  std::string out = fmt::format(
      "{} nodes; {:.0f} bytes of memory per node and member, {:.1f} MB per node; {} events; the gossip about the "
      "joins ended after {:.0f} s\n\n"
      "| what happens | until all know | rounds | messages per node | bytes per node | busiest node | false alarms |\n"
      "| --- | --- | --- | --- | --- | --- | --- |\n",
      report.nodes, report.bytes_per_node_pair(), static_cast<double>(report.heap_bytes) / nodes / 1e6, report.events,
      in_seconds(report.quiet_after));
  for (const scale_phase& phase : report.phases) {
    const std::string until =
        phase.spreads ? fmt::format("{}{:.2f} s", phase.has_converged ? "" : "not in ", in_seconds(phase.elapsed))
                      : fmt::format("({:.0f} s)", in_seconds(phase.elapsed));
    const std::string rounds =
        phase.spreads ? fmt::format("{:.0f}", in_seconds(phase.elapsed) / in_seconds(report.round)) : "";
    out +=
        fmt::format("| {} | {} | {} | {:.1f} | {} | {} | {} |\n", phase.label, until, rounds,
                    static_cast<double>(phase.frames) / nodes, byte_size_text(static_cast<double>(phase.bytes) / nodes),
                    byte_size_text(static_cast<double>(phase.bytes_of_busiest)), phase.false_alarms);
  }
  return out;
}

std::string plot_spread(const std::vector<scale_report>& all) {
  std::vector<plot_line> lines;
  for (const scale_report& report : all) {
    for (const scale_phase& phase : report.phases) {
      if (!phase.spreads) continue;
      plot_line line{fmt::format("{} of {} nodes", phase.label, report.nodes), {}};
      for (const spread_point& point : phase.spread) line.points.emplace_back(point.seconds, point.share * 100);
      lines.push_back(std::move(line));
    }
  }
  return to_svg({.title = "How news spread in a cluster, in virtual time",
                 .x_label = "seconds since it happened",
                 .y_label = "% of nodes informed",
                 .y_max = 100},
                lines);
}

}  // namespace muster::sim::peers
