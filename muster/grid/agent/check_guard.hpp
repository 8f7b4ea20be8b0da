#pragma once

#include <string>
#include <vector>
#include "muster/grid/daemon/settings/agent_settings.hpp"
#include "muster/grid/registry/probes/check_runner.hpp"

namespace muster::grid::agent {

/// Keeps an agent's health checks from connecting to forbidden addresses, such as the arbiter or a cloud's metadata
/// service. The settings must outlive this object and the guards that it returns.
class check_guard {
 public:
  check_guard(const daemon::agent_settings& settings, std::vector<std::string> arbiter_urls);

  /// Returns the guard that approves each connection of a check.
  [[nodiscard]] registry::probes::address_guard guard_for(const catalog::check_origin& origin) const;
  /// Records in the edit's health checks whether a local caller registered them, and fails if one of them targets a
  /// forbidden IP address. A host name is not resolved here; its addresses are verified each time the check runs.
  [[nodiscard]] result<void> admit(catalog::service_edit& wanted, bool is_from_own_machine) const;

 private:
  const daemon::agent_settings& settings_;
  std::vector<std::string> arbiter_urls_;
};

}  // namespace muster::grid::agent
