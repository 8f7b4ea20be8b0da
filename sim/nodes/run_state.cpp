#include "sim/nodes/run_state.hpp"

#include <algorithm>

#include "muster/grid/locator/test_proxies.hpp"

namespace muster::sim::nodes {

duration run_state::delay(duration delay_max) {
  if (faults_have_ended) delay_max = std::min<duration>(delay_max, std::chrono::milliseconds{2});
  return duration{static_cast<duration::rep>(random.below(static_cast<std::uint64_t>(delay_max.count())))};
}

void run_state::log_events(std::string_view source, const std::vector<event>& events) {
  for (const auto& entry : events) {
    std::string values;
    for (const auto& field : entry.fields) values.append(" ").append(field.value);
    log_line(source, "!! {}{}", entry.name, values);
  }
}

void turn_timer::wake_at(instant time) {
  if (time >= wake_time_) return;
  wake_time_ = time;
  clock_.at(time, [this, time] {
    if (wake_time_ != time) return;
    wake_time_ = instant_never;
    turn_();
  });
}

grid::catalog::encoded_proxy proxy_at(std::int32_t port) { return grid::locator::testing::dummy({port}); }

}  // namespace muster::sim::nodes
