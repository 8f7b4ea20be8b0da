#pragma once

#include <functional>
#include <memory>
#include "muster/grid/registry/probes/check_runner.hpp"
#include "muster/grid/registry/services/instance_registry.hpp"

namespace muster::grid::registry::probes {

/// Runs a replica's health checks. It connects only to addresses that the policy against SSRF (`services::may_call`)
/// allows. The checks of dynamic adapters (`services::probe::is_of_adapter`) are exempt from that policy.
class service_prober final : public prober {
 public:
  explicit service_prober(const daemon::service_settings& settings) : settings_{settings} {}

  std::shared_ptr<const services::machine> own_machine() override;
  void run(const services::probe& wanted, std::function<void(services::probe_outcome)> done) override;

 private:
  const daemon::service_settings& settings_;
  check_runner runner_;
};

}  // namespace muster::grid::registry::probes
