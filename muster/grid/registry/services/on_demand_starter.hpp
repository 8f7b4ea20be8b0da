#pragma once

#include <map>
#include <string>
#include <utility>
#include "muster/base/event.hpp"
#include "muster/base/executor.hpp"
#include "muster/grid/registry/nodes/node_registry.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/services/wake.hpp"

namespace muster::grid::registry {

/// Starts one server of an idle on-demand service. It needs no master. All replicas choose the same server, so callers
/// that wait at different replicas share one start.
class on_demand_starter {
 public:
  on_demand_starter(executor& strand, state_source current, node_registry& nodes, event_log& log)
      : strand_{strand}, current_{std::move(current)}, nodes_{nodes}, log_{log} {}

  /// Requests the start of a server. There is no reply: the caller watches the service view, and repeats the request
  /// while it waits. Any thread may call it.
  void wake(services::wake_request wanted);

 private:
  void start_one(const services::wake_request& wanted);

  executor& strand_;
  const state_source current_;
  node_registry& nodes_;
  event_log& log_;
  /// When each server's start request was answered, or `instant_never` while it is pending. Entries expire after 1 s.
  std::map<std::string, instant> asked_at_;
};

}  // namespace muster::grid::registry
