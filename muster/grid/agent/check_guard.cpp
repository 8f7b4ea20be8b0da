#include "muster/grid/agent/check_guard.hpp"

#include <utility>
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/registry/probes/own_machine.hpp"
#include "muster/grid/services/edits.hpp"

namespace muster::grid::agent {

check_guard::check_guard(const daemon::agent_settings& settings, std::vector<std::string> arbiter_urls)
    : settings_{settings}, arbiter_urls_{std::move(arbiter_urls)} {}

registry::probes::address_guard check_guard::guard_for(const catalog::check_origin& origin) const {
  services::forbidden_targets forbidden{arbiter_urls_, {settings_.http.port}};
  if (settings_.https) forbidden.own_ports.push_back(settings_.https->port);
  return [&rules = settings_.services, origin, forbidden = std::move(forbidden)](const config::ip_address& address,
                                                                                 std::uint16_t port) {
    return services::agent_may_call(address, port, origin, *registry::probes::own_machine(), rules, forbidden);
  };
}

result<void> check_guard::admit(catalog::service_edit& wanted, bool is_from_own_machine) const {
  const auto checks = services::checks_in(wanted);
  for (auto* check : checks) check->origin.machine = is_from_own_machine ? "localhost" : "";
  for (const auto* check : checks) {
    const auto target = target_of(*check);
    const auto address = target ? config::parse_ip_address(target->host) : std::nullopt;
    if (!address) continue;
    if (auto allowed = guard_for(check->origin)(*address, target->port); !allowed) return allowed;
  }
  return {};
}

}  // namespace muster::grid::agent
