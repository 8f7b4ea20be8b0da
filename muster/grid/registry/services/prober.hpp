#pragma once

#include <functional>
#include <memory>
#include "muster/grid/services/call_policy.hpp"
#include "muster/grid/services/probe.hpp"

namespace muster::grid::registry {

/// Runs a replica's HTTP, TCP and gRPC health checks. It is called on the strand, and must not block.
class prober {
 public:
  prober() = default;
  prober(const prober&) = delete;
  prober& operator=(const prober&) = delete;
  virtual ~prober() = default;

  [[nodiscard]] virtual std::shared_ptr<const services::machine> own_machine() = 0;
  /// Runs one probe. Unless `wanted.is_of_adapter` is set, it connects only to addresses that `services::may_call`
  /// allows. Calls `done` once, on any thread.
  virtual void run(const services::probe& wanted, std::function<void(services::probe_outcome)> done) = 0;
};

}  // namespace muster::grid::registry
