#pragma once

#include <string>
#include <string_view>
#include <vector>
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/daemon/settings/service_settings.hpp"

/// Decides which addresses the master and the agents may connect to for health checks. Without these rules, a caller
/// could register a check to reach an address that it cannot reach itself (SSRF).
namespace muster::grid::services {

/// The machine on which this replica runs.
struct machine {
  std::string name{};
  std::vector<config::ip_address> addresses{};

  [[nodiscard]] bool has(const config::ip_address& address) const;
};

/// Describes where a health check was registered from: the caller's IP address, plus this machine's name if the caller
/// is local. `caller` is empty if the address is unknown.
[[nodiscard]] catalog::check_origin origin_of(std::string_view caller, const machine& own);

/// Checks that a replica may connect to `target` for a check. Fails with `permission_denied` and the reason.
[[nodiscard]] result<void> may_call(const config::ip_address& target, const catalog::check_origin& origin,
                                    const machine& own, const daemon::service_settings& settings);

/// The targets that an agent's health checks must not connect to. The arbiter is forbidden even if a caller on the
/// agent's machine has registered the check.
struct forbidden_targets {
  std::vector<std::string> arbiter_urls{};
  /// The agent's own HTTP ports. A health check that called them would get the rights of a local caller, so only a
  /// local caller may register one.
  std::vector<std::uint16_t> own_ports{};
};

/// Checks that an agent may connect to `target` and `port` for a health check. `origin.machine` is set if that health
/// check was registered from the agent's own machine.
[[nodiscard]] result<void> agent_may_call(const config::ip_address& target, std::uint16_t port,
                                          const catalog::check_origin& origin, const machine& own,
                                          const daemon::service_settings& settings, const forbidden_targets& forbidden);

}  // namespace muster::grid::services
