#include "sim/nodes/run_state.hpp"

#include <algorithm>

#include "muster/locator/test_proxies.hpp"

namespace muster::sim::nodes {

duration run_state::delay(duration longest) {
  if (is_fault_free) longest = std::min<duration>(longest, std::chrono::milliseconds{2});
  return duration{static_cast<duration::rep>(random.below(static_cast<std::uint64_t>(longest.count())))};
}

void run_state::log_events(std::string_view source, const std::vector<event>& events) {
  for (const auto& line : events) {
    std::string values;
    for (const auto& field : line.fields) values.append(" ").append(field.value);
    log_line(source, "!! {}{}", line.name, values);
  }
}

void turn_timer::wake_at(instant when) {
  if (when >= due_) return;
  due_ = when;
  clock_.at(when, [this, when] {
    if (due_ != when) return;
    due_ = instant_never;
    turn_();
  });
}

catalog::encoded_proxy proxy_at(std::int32_t port) { return locator::testing::dummy({port}); }

}  // namespace muster::sim::nodes
