#include "muster/grid/registry/replica/application_problems.hpp"

#include <algorithm>

namespace muster::grid::registry {

void application_problems::log_new(const catalog::state& current, event_log& log) {
  if (last_applications_.is_same_as(current.applications())) return;
  for (const auto& application : current.applications()) {
    const auto* before = last_applications_.find(application.id());
    // Log each new problem of the application, including names that conflict with those of another application.
    for (const auto& problem : application.owned->problems) {
      if (before != nullptr && std::ranges::count(before->owned->problems, problem) != 0) continue;
      log.write(event{severity::warning, "application_invalid"}
                    .with("application", application.id())
                    .with("message", problem));
    }
  }
  last_applications_ = current.applications();
}

}  // namespace muster::grid::registry
