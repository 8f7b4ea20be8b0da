#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"

namespace muster::sim::peers {

struct scale_options {
  std::size_t nodes{1000};
  std::uint64_t seed{1};
};

/// How far a change had spread at some time.
struct spread_point {
  double seconds{0};
  double share{0};  ///< how far the change has spread, from 0 to 1
};

/// Measures an idle period, or how one change (such as a join) reaches all nodes.
struct scale_phase {
  std::string label;
  bool has_change{true};     ///< false for an idle period
  bool has_converged{true};  ///< whether all nodes learned of the change within the time limit
  duration elapsed{};
  std::uint64_t frames{0};  ///< sent by all nodes during the phase
  std::uint64_t bytes{0};
  std::uint64_t bytes_of_busiest{0};  ///< the most bytes sent by one node
  std::uint64_t false_alarms{0};      ///< how often a running node was declared unreachable
  std::vector<spread_point> spread;
};

struct scale_report {
  std::size_t nodes{0};
  duration round{};           ///< the interval of the membership gossip
  std::size_t heap_bytes{0};  ///< used by all nodes together, once all have joined
  duration quiet_after{};     ///< from the start of the run until the gossip about the initial joins was over
  std::uint64_t events{0};    ///< run by the simulation's scheduler
  std::vector<scale_phase> phases;

  [[nodiscard]] double heap_per_node_pair() const noexcept {
    return static_cast<double>(heap_bytes) / static_cast<double>(nodes) / static_cast<double>(nodes);
  }
};

/// Runs many nodes (`cluster::node_core`) on a lossless network, in virtual time. First all nodes join within one
/// second. Then an actor registers, a node joins, and that node leaves. Finally a tenth of the nodes lose power.
[[nodiscard]] scale_report run_scale(const scale_options& settings);

/// A Markdown table with one row per phase.
[[nodiscard]] std::string markdown_table(const scale_report& report);
/// Plots how the changes spread, as SVG.
[[nodiscard]] std::string plot_spread(const std::vector<scale_report>& reports);

}  // namespace muster::sim::peers
