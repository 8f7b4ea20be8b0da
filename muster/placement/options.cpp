#include "muster/placement/options.hpp"

#include <utility>

namespace muster::placement {

result<void> validate(const placement_options& options) {
  const std::pair<const char*, bool> checks[]{{"members_min", options.members_min != 0U},
                                              {"waiting_max", options.waiting_max > 0},
                                              {"waiting_bytes_max", options.waiting_bytes_max > 0},
                                              {"waiting_timeout", options.waiting_timeout > duration{0}},
                                              {"handover_timeout", options.handover_timeout > duration{0}},
                                              {"idle_timeout", options.idle_timeout > duration{0}},
                                              {"entities_max", options.entities_max > 0}};
  for (const auto& [name, is_valid] : checks) {
    if (!is_valid) return fail(errc::invalid_argument, "placement_options::{} must be above 0", name);
  }
  return {};
}

}  // namespace muster::placement
