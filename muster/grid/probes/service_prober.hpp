#pragma once

#include <functional>
#include <memory>
#include <optional>
#include "muster/grid/http/port_checker.hpp"
#include "muster/grid/registry/instance_registry.hpp"

namespace muster::probes {

/// Runs the master's checks with an `os::port_checker`, whose thread starts with the first.
class service_prober final : public registry::prober {
 public:
  explicit service_prober(const config::service_settings& settings) : settings_{settings} {}

  std::shared_ptr<const services::machine> own_machine() override;
  void run(const services::probe& wanted, std::function<void(services::probe_outcome)> done) override;

 private:
  const config::service_settings& settings_;
  std::shared_ptr<const services::machine> machine_;
  instant machine_expires_{};
  std::optional<os::port_checker> checker_;
};

}  // namespace muster::probes
