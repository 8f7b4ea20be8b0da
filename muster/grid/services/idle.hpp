#pragma once

#include <string_view>

#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/node/protocol/condition.hpp"
#include "muster/grid/services/view.hpp"

namespace muster::services {

/// The `verdict::reason` of an idle instance whose server starts only when a client requests it. Do not reword it:
/// replicas send this text to agents, which may run another release and match it exactly (in `is_starting`).
inline constexpr std::string_view on_demand_reason = "its server starts on demand";

/// Whether the instance is idle only until its server has finished a start or a restart.
[[nodiscard]] inline bool is_starting(const instance& one) noexcept {
  return one.verdict.is_idle && one.verdict.reason != on_demand_reason;
}

/// Whether the server's activation mode is `manual`, the default. Defined in sources.cpp.
[[nodiscard]] bool has_manual_activation(const descriptor::server_entry& server);

/// Whether the server has crashed or failed to start, as opposed to having been stopped.
[[nodiscard]] inline bool has_last_run_failed(const node_protocol::server_condition& condition) noexcept {
  return condition.last_failure.time_ms != 0 && condition.last_failure.time_ms >= condition.started_at_ms;
}

}  // namespace muster::services
