#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "muster/base/event.hpp"
#include "muster/base/prng.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/links.hpp"
#include "sim/trace.hpp"
#include "sim/whole_grid/run.hpp"

namespace muster::sim::whole_grid {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// The servers come first. The spare machine runs only a copy of a replica.
inline constexpr auto machine_names = std::to_array<std::string_view>({"a", "b", "c", "d", "e", "f", "spare"});
inline constexpr node_index server_count = 3;
inline constexpr node_index agent_count = 6;
inline constexpr node_index spare = agent_count;

/// What all parts of one run share.
struct run_state {
  run_state(std::uint64_t seed, const seed_options& options)
      : defect{static_cast<sabotage>(options.defect)},
        has_arbiter{seed % 3 == 0},
        has_roles{seed % 4 == 0},
        has_releases{seed % 5 == 0},
        is_plain{(seed % 7 == 2 || seed % 7 == 3) && !has_arbiter && !has_roles},
        has_same_lines{has_arbiter || (!is_plain && seed % 11 < 6)},
        is_ordinary{has_only_ordinary_faults(seed)},
        random{seed},
        log{options.trace} {}

  const sabotage defect;
  const bool has_arbiter;
  const bool has_roles;
  const bool has_releases;
  /// The machines are configured as `muster registry` and `muster node`: the name `Master` gives a replica its role,
  /// and nodes store no plans.
  const bool is_plain;
  /// All servers have the same command line. Otherwise the first one has no --join, and creates a grid when it is
  /// empty.
  const bool has_same_lines;
  const bool is_ordinary;  ///< see `has_only_ordinary_faults`
  prng random;
  trace log;
  scheduler clock{};
  bool probes_ports{false};  ///< the replicas call each other's ports, as `grid::ice::reachability_watch` does
  bool is_over{false};
  std::string violation{};  ///< the first

  [[nodiscard]] instant now() const noexcept { return clock.now(); }
  [[nodiscard]] std::int64_t wall_clock_ms() const noexcept {
    return 1'000'000 + now().time_since_epoch() / milliseconds{1};
  }
  [[nodiscard]] duration up_to(duration limit) {
    return duration{static_cast<duration::rep>(random.below(static_cast<std::uint64_t>(limit.count())))};
  }
  /// Runs one event. Returns false once the run is over.
  bool step() { return !is_over && clock.run_one(); }

  template <typename... Args>
  void say(std::string_view source, fmt::format_string<Args...> text, Args&&... args) {
    log.line(now(), source, text, std::forward<Args>(args)...);
  }
  template <typename... Args>
  void report_violation(fmt::format_string<Args...> text, Args&&... args) {
    if (!std::exchange(is_over, true)) violation = fmt::format(text, std::forward<Args>(args)...);
  }
};

/// Writes the events of a machine's daemon to the trace.
class machine_log final : public event_log {
 public:
  machine_log(run_state& run, std::string_view machine) : run_{run}, machine_{machine} {}

  [[nodiscard]] bool wants(severity level) const noexcept override { return level >= severity::info; }
  void write(const event& entry) override {
    std::string text{entry.name};
    for (const auto& [key, value] : entry.fields) text += ' ' + value;
    run_.say(machine_, "!! {}", text);
  }

 private:
  run_state& run_;
  std::string_view machine_;
};

}  // namespace muster::sim::whole_grid
