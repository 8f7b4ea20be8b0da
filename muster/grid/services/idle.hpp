#pragma once

#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/node/protocol/condition.hpp"
#include "muster/grid/services/view.hpp"

namespace muster::grid::services {

/// Whether the server's activation mode is `manual`, the default. Defined in sources.cpp.
[[nodiscard]] bool has_manual_activation(const catalog::descriptor::server_entry& server);

/// Whether the server has crashed or failed to start, as opposed to having been stopped.
[[nodiscard]] inline bool has_last_run_failed(const node::protocol::server_condition& condition) noexcept {
  return condition.last_failure.time_ms != 0 && condition.last_failure.time_ms >= condition.started_at_ms;
}

}  // namespace muster::grid::services
