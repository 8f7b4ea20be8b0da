#pragma once

#include <string>
#include <utility>

#include "muster/base/event.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/nodes/scenario.hpp"
#include "sim/trace.hpp"

namespace muster::sim::nodes {

/// The shared state of one simulation run: the clock, the randomness, the trace, and the first violation found.
struct run_state {
  const scenario& settings;
  sabotage defect;
  prng& random;
  trace& log;
  scheduler clock{};
  bool faults_have_ended{false};  ///< once set, delays are short and nothing fails by chance
  std::string violation{};        ///< describes the first check that failed

  /// A random time up to `delay_max`.
  [[nodiscard]] duration delay(duration delay_max);
  [[nodiscard]] bool fails_by_chance() { return !faults_have_ended && random.chance(settings.failure_percent, 100); }

  template <typename... Args>
  void log_line(std::string_view source, fmt::format_string<Args...> text, Args&&... args) {
    log.line(clock.now(), source, text, std::forward<Args>(args)...);
  }
  void log_events(std::string_view source, const std::vector<event>& events);

  template <typename... Args>
  void report_violation(fmt::format_string<Args...> text, Args&&... args) {
    if (violation.empty()) violation = fmt::format(text, std::forward<Args>(args)...);
  }
};

/// Schedules the *turns* of one simulated replica or node. In a turn, the replica or node carries out the effects of
/// its inputs, such as sending messages. As in the real program, several inputs can share one turn.
class turn_timer {
 public:
  turn_timer(scheduler& clock, task turn) : clock_{clock}, turn_{std::move(turn)} {}

  void wake_at(instant time);
  void wake() { wake_at(clock_.now()); }

 private:
  scheduler& clock_;
  task turn_;
  instant wake_time_{instant_never};
};

/// Returns an Ice proxy with the given port, as the address of a simulated replica or server process.
[[nodiscard]] grid::catalog::encoded_proxy proxy_at(std::int32_t port);

}  // namespace muster::sim::nodes
