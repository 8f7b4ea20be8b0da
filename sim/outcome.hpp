#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/trace.hpp"

namespace muster::sim {

/// The result of running a simulation with one random seed. All simulations use this type.
struct run_outcome {
  std::uint64_t seed{0};
  std::string violation;  ///< which guarantee was violated, and when; empty if none was
  std::string scenario;   ///< a description of the seed's scenario
  std::uint64_t trace_hash{0};
  std::uint64_t events{0};
  std::uint64_t work_done{0};  ///< counts useful work, such as requests answered
  duration virtual_time{};
  /// How often each `grid::replication::event_kind` (in sim/replicas) or `checker::situation` (in sim/peers) occurred,
  /// indexed by the enum's value. Tests check that each occurs with some seed.
  std::vector<std::uint64_t> events_of_kind;
  /// Why the checker has not demanded that the system heals without an operator. A literal, or empty.
  std::string_view waiver;
};

/// Fills in `out` from the other arguments when a run ends.
void finish_outcome(run_outcome& out, const std::string& violation, const scheduler& clock, trace& log);

}  // namespace muster::sim
