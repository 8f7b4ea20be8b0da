#include "sim/nodes/scenario.hpp"

#include <initializer_list>

#include <fmt/format.h>

#include "muster/base/duration_text.hpp"

namespace muster::sim::nodes {

std::string_view to_string(sabotage defect) noexcept {
  switch (defect) {
    case sabotage::none: return "none";
    case sabotage::loses_reports: return "loses_reports";
    case sabotage::loses_plans: return "loses_plans";
    case sabotage::removes_dropped: return "removes_dropped";
    case sabotage::overlooks_leftovers: return "overlooks_leftovers";
    case sabotage::loses_records: return "loses_records";
    case sabotage::loses_notifications: return "loses_notifications";
    case sabotage::loses_answers: return "loses_answers";
    case sabotage::waits_for_files: return "waits_for_files";
  }
  return "unknown";
}

scenario scenario::from_seed(prng& random, bool is_long) {
  using namespace std::chrono_literals;
  const auto one_of = [&](std::initializer_list<duration> choices) {
    return choices.begin()[random.below(choices.size())];
  };
  scenario out;
  out.replicas = 1 + random.below(3);
  out.nodes = 1 + random.below(3);
  out.servers = 1 + random.below(6);
  out.session_timeout = one_of({3s, 10s, 30s});
  out.network_delay_max = one_of({1ms, 20ms, 800ms});
  out.host_delay_max = one_of({1ms, 50ms, 600ms});
  out.slave_lag_max = one_of({2ms, 100ms, 4s});
  out.disable_on_failure = one_of({0s, 0s, 3s});
  out.failure_percent = 10 * random.below(3);
  out.call_interval = one_of({100ms, 400ms, 1500ms});
  out.fault_interval = one_of({700ms, 2s, 6s});
  out.fault_phase = one_of({10s, 30s}) * (is_long ? 6 : 1);
  for (unsigned kind = 0; kind <= static_cast<unsigned>(fault::files_hang); ++kind) {
    if (random.chance(1, 2)) out.faults.push_back(static_cast<fault>(kind));
  }
  return out;
}

std::string scenario::describe() const {
  return fmt::format(
      "{} replicas, {} nodes, {} servers, session timeout {}, messages take up to {}, {} kinds of faults for {}",
      replicas, nodes, servers, to_duration_text(session_timeout), to_duration_text(network_delay_max), faults.size(),
      to_duration_text(fault_phase));
}

}  // namespace muster::sim::nodes
