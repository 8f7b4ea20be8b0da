#include "sim/peers/scale.hpp"

#include <malloc.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "muster/cluster/core/node_core.hpp"
#include "muster/membership/member_pool.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/peers/network.hpp"
#include "sim/peers/scenario.hpp"
#include "sim/plot.hpp"

namespace muster::sim::peers {

using cluster::member_event_kind;
using cluster::node_core;
using cluster::ready;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

namespace {

constexpr duration sample_interval = milliseconds{100};
constexpr std::size_t seed_count = 3;

double in_seconds(duration value) { return std::chrono::duration<double>(value).count(); }

std::size_t heap_bytes_in_use() {
  const auto info = ::mallinfo2();
  return info.uordblks + info.hblkhd;
}

/// Simulates many nodes, and counts their membership events and traffic. The clocks and the network have no faults.
class large_cluster final : private network::receiver {
 public:
  explicit large_cluster(const scale_options& settings)
      : random_{settings.seed},
        net_{{.hosts = settings.nodes + 1, .keeps_order = false, .disconnects_reported_percent = 0},
             clock_,
             random_,
             *this},
        nodes_(settings.nodes + 1) {  // one extra node joins later
    settings_.membership.pool = &pool_;
    settings_.known_nodes = &known_nodes_;
    for (node_index i = 0; i < seed_count; ++i) settings_.seeds.push_back(address_of(i));
    settings_.cluster = "site";
  }

  /// Totals over all nodes.
  struct totals {
    std::uint64_t up{0};
    std::uint64_t departed{0};
    std::uint64_t lost{0};          ///< reports that a dead node is unreachable
    std::uint64_t false_alarms{0};  ///< reports that a running node is unreachable
    std::uint64_t registrations_seen{0};
    std::uint64_t frames{0};
    std::uint64_t bytes{0};
  };

  [[nodiscard]] scheduler& clock() noexcept { return clock_; }
  [[nodiscard]] const totals& counts() const noexcept { return counts_; }
  [[nodiscard]] const cluster::options& settings() const noexcept { return settings_; }

  void start_later(node_index index, duration delay) {
    clock_.after(delay, [this, index] { start(index); });
  }
  void leave(node_index index) {
    nodes_[index].core->handle_leave(clock_.now());
    apply_effects(index);
  }
  void power_off(node_index index) {
    nodes_[index].core.reset();
    net_.process_ended(index, /*host_answers=*/false);
  }
  void add(node_index index, std::string_view key) {
    const auto added = nodes_[index].core->add(
        key, {gossip::shared_text{"/user/service"}, /*incarnation=*/1, gossip::shared_text{"sim.message"}});
    MUSTER_INVARIANT(added && *added, "a node has room for one registration");
    apply_effects(index);
  }
  void reset_traffic() {
    for (machine& item : nodes_) item.bytes = 0;
  }
  /// Whether no node has membership updates left to send.
  [[nodiscard]] bool is_gossip_over() const {
    return std::ranges::all_of(
        nodes_, [](const machine& item) { return !item.core || item.core->membership_status().pending_updates == 0; });
  }
  [[nodiscard]] std::uint64_t bytes_of_busiest() const {
    return std::ranges::max_element(nodes_, {}, &machine::bytes)->bytes;
  }

 private:
  struct machine {
    std::unique_ptr<prng> random;
    std::unique_ptr<node_core> core;
    instant next_tick{instant_never};
    std::uint64_t bytes{0};
  };

  void start(node_index index) {
    machine& host = nodes_[index];
    host.random = std::make_unique<prng>(random_());
    cluster::options settings = settings_;
    settings.name = name_of(index);
    const auto elapsed_ms = std::chrono::duration_cast<milliseconds>(clock_.now().time_since_epoch()).count();
    auto core = node_core::make(std::move(settings), address_of(index),
                                /*wall_clock_ms=*/1'767'225'600'000 + static_cast<std::uint64_t>(elapsed_ms),
                                *host.random, clock_.now());
    MUSTER_INVARIANT(core, "the options of the scale run are valid");
    host.core = *std::move(core);
    net_.process_started(index);
    apply_effects(index);
  }

  void deliver(node_index index, const cluster::shared_frame& frame) override {
    if (!nodes_[index].core) return;
    nodes_[index].core->handle_frame(*frame, /*authenticated_name=*/{}, clock_.now());
    apply_effects(index);
  }
  void connection_lost(node_index, node_index) override {}
  void connection_refused(node_index, node_index) override {}

  void apply_effects(node_index index) {
    machine& host = nodes_[index];
    const ready effects = host.core->poll_ready(clock_.now());
    for (const auto& frame : effects.frames) {
      host.bytes += frame.content->size();
      counts_.bytes += frame.content->size();
      ++counts_.frames;
      net_.send(index, index_of_address(frame.address), frame.channel, frame.content);
    }
    // A node that has left reports all its peers as removed; do not count those events.
    if (host.core->phase() != cluster::phase::ended) {
      for (const auto& event : effects.events) count(event);
    }
    for (const auto& change : effects.registrations.changes) counts_.registrations_seen += change.vanished ? 0 : 1;
    schedule_tick(index);
  }

  void count(const cluster::member_event& event) {
    switch (event.kind) {
      case member_event_kind::up: ++counts_.up; return;
      case member_event_kind::left:
      case member_event_kind::removed: ++counts_.departed; return;
      case member_event_kind::reachable: return;
      case member_event_kind::unreachable:
        (nodes_[index_of_address(event.address)].core ? counts_.false_alarms : counts_.lost) += 1;
        return;
    }
  }

  void schedule_tick(node_index index) {
    machine& host = nodes_[index];
    const instant due = host.core->next_deadline();
    if (due == instant_never || due >= host.next_tick) return;
    host.next_tick = due;
    clock_.at(due, [this, index, due] {
      machine& due_host = nodes_[index];
      if (due_host.next_tick != due) return;
      due_host.next_tick = instant_never;
      if (!due_host.core) return;
      due_host.core->handle_tick(clock_.now());
      apply_effects(index);
    });
  }

  prng random_;
  scheduler clock_;
  network net_;
  membership::member_pool pool_;
  cluster::known_node_pool known_nodes_;
  cluster::options settings_;
  std::vector<machine> nodes_;
  totals counts_;
};

/// Calls `make_change`, then runs until `counter` has risen by `expected` or `timeout` has passed. If
/// `expected` is 0, it runs until the timeout.
scale_phase measure_spread(large_cluster& simulated, std::string label, const std::function<void()>& make_change,
                           std::uint64_t large_cluster::totals::* counter, std::uint64_t expected, duration timeout) {
  scale_phase out;
  out.label = std::move(label);
  const large_cluster::totals before = simulated.counts();
  const instant start_time = simulated.clock().now();
  instant next_sample = start_time;
  const auto progress = [&] { return simulated.counts().*counter - before.*counter; };
  const auto add_sample = [&](instant sample_time) {
    const double share = expected == 0 ? 0 : static_cast<double>(progress()) / static_cast<double>(expected);
    out.spread.push_back({in_seconds(sample_time - start_time), std::min(share, 1.0)});
  };
  make_change();
  while ((expected == 0 || progress() < expected) && simulated.clock().now() - start_time < timeout &&
         simulated.clock().run_one()) {
    for (; simulated.clock().now() >= next_sample; next_sample += sample_interval) add_sample(next_sample);
  }
  add_sample(simulated.clock().now());
  out.has_converged = expected == 0 || progress() >= expected;
  out.elapsed = simulated.clock().now() - start_time;
  out.frames = simulated.counts().frames - before.frames;
  out.bytes = simulated.counts().bytes - before.bytes;
  out.false_alarms = simulated.counts().false_alarms - before.false_alarms;
  out.bytes_of_busiest = simulated.bytes_of_busiest();
  simulated.reset_traffic();
  return out;
}

/// Measures the idle traffic.
scale_phase measure_idle(large_cluster& simulated, duration length) {
  scale_phase out = measure_spread(simulated, "nothing", [] {}, &large_cluster::totals::up, /*expected=*/0, length);
  out.has_change = false;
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
      measure_spread(simulated, "all join within 1 s", all_join, &totals::up, nodes * (nodes - 1), minutes{5}));
  // Wait until the gossip about the joins has ended.
  static_cast<void>(measure_idle(simulated, seconds{30}));
  while (!simulated.is_gossip_over() && simulated.clock().now() - instant{} < minutes{10}) {
    static_cast<void>(measure_idle(simulated, seconds{1}));
  }
  out.quiet_after = simulated.clock().now() - instant{};
  out.heap_bytes = heap_bytes_in_use() - heap_before;
  out.phases.push_back(measure_idle(simulated, seconds{10}));

  const auto add_phase = [&](std::string label, const std::function<void()>& make_change,
                             std::uint64_t totals::* counter, std::uint64_t expected) {
    out.phases.push_back(measure_spread(simulated, std::move(label), make_change, counter, expected, minutes{2}));
    static_cast<void>(measure_idle(simulated, seconds{10}));
  };
  add_phase("one registers", [&] { simulated.add(nodes / 2, "one-service"); }, &totals::registrations_seen, nodes);
  // The extra node has the index `nodes`. It reports each other node as up, and each of them reports it.
  add_phase("one joins", [&] { simulated.start_later(nodes, duration{}); }, &totals::up, 2 * nodes);
  add_phase("one leaves", [&] { simulated.leave(nodes); }, &totals::departed, nodes);
  const std::uint64_t lost_count = nodes / 10;
  const auto lose_a_tenth = [&] {
    for (node_index i = 0; i < lost_count; ++i) simulated.power_off(nodes - 1 - i * 10);
  };
  add_phase("a tenth is lost", lose_a_tenth, &totals::lost, lost_count * (nodes - lost_count));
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
      report.nodes, report.heap_per_node_pair(), static_cast<double>(report.heap_bytes) / nodes / 1e6, report.events,
      in_seconds(report.quiet_after));
  for (const scale_phase& phase : report.phases) {
    const std::string elapsed_text =
        phase.has_change ? fmt::format("{}{:.2f} s", phase.has_converged ? "" : "not in ", in_seconds(phase.elapsed))
                         : fmt::format("({:.0f} s)", in_seconds(phase.elapsed));
    const std::string rounds =
        phase.has_change ? fmt::format("{:.0f}", in_seconds(phase.elapsed) / in_seconds(report.round)) : "";
    out +=
        fmt::format("| {} | {} | {} | {:.1f} | {} | {} | {} |\n", phase.label, elapsed_text, rounds,
                    static_cast<double>(phase.frames) / nodes, byte_size_text(static_cast<double>(phase.bytes) / nodes),
                    byte_size_text(static_cast<double>(phase.bytes_of_busiest)), phase.false_alarms);
  }
  return out;
}

std::string plot_spread(const std::vector<scale_report>& reports) {
  std::vector<plot_line> lines;
  for (const scale_report& report : reports) {
    for (const scale_phase& phase : report.phases) {
      if (!phase.has_change) continue;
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
