#include "muster/grid/services/call_policy.hpp"

#include <algorithm>

namespace muster::services {

bool machine::has(const config::ip_address& address) const {
  return address.is_loopback() || std::ranges::count(addresses, address) != 0;
}

catalog::check_origin origin_of(std::string_view caller, const machine& own) {
  const auto address = config::parse_ip_address(caller);
  return {std::string{caller}, address && own.has(*address) ? own.name : ""};
}

result<void> may_call(const config::ip_address& target, const catalog::check_origin& origin, const machine& own,
                      const config::service_settings& settings) {
  const bool shares_machine = !origin.machine.empty() && origin.machine == own.name;
  if (target.is_loopback() && !shares_machine) {
    return fail(errc::permission_denied,
                "the master runs the checks, and is not on the caller's machine, so it cannot reach the loopback "
                "address {}; give the instance's own address, or use a TTL",
                to_text(target));
  }
  const bool is_caller = target == config::parse_ip_address(origin.address) || (shares_machine && own.has(target));
  if ((is_caller && settings.checks_callers) || is_in_any(settings.check_networks, target)) return {};
  return fail(errc::permission_denied,
              "the master may not call {}; add its network to Muster.Registry.Services.CheckNetworks, or use a TTL",
              to_text(target));
}

}  // namespace muster::services
