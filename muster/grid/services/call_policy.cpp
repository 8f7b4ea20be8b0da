#include "muster/grid/services/call_policy.hpp"

#include <algorithm>
#include <array>
#include "muster/base/url.hpp"

namespace muster::grid::services {
namespace {

/// Whether the address is link-local. Cloud metadata services hand out credentials at such addresses. AWS uses
/// fd00:ec2::/32 for this purpose in IPv6, so that network is included.
bool is_link_local(const config::ip_address& address) {
  static const std::array networks{config::parse_ip_network("169.254.0.0/16").value(),
                                   config::parse_ip_network("fe80::/10").value(),
                                   config::parse_ip_network("fd00:ec2::/32").value()};
  return is_in_any(networks, address);
}

/// Rejects the metadata addresses of two cloud providers. These addresses lie inside 100.64.0.0/10, a network that an
/// operator may allow as a whole.
result<void> check_not_metadata(const config::ip_address& address) {
  static const std::array addresses{config::parse_ip_address("100.100.100.200").value(),
                                    config::parse_ip_address("100.96.0.96").value()};
  if (std::ranges::count(addresses, address) == 0) return {};
  return fail(errc::permission_denied, "a check may not call {}, the address of a cloud provider's metadata service",
              to_text(address));
}

/// Whether a connection to `target` and `port` could reach the arbiter at `url`. A machine has many addresses and
/// names, so usually only the port is compared. Ports 80 and 443 are too common for that, so for them the address must
/// match too, if the URL has an IP address.
bool is_arbiter_at(const std::string& url, const config::ip_address& target, std::uint16_t port) {
  const auto parts = split_url(url);
  if (!parts) return false;
  const auto authority = split_authority(parts->authority);
  if (authority.port.value_or(parts->has_tls ? "443" : "80") != std::to_string(port)) return false;
  const auto address = config::parse_ip_address(authority.host);
  const bool is_web_port = port == 80 || port == 443;
  return !is_web_port || !address || *address == target || (address->is_loopback() && target.is_loopback());
}

}  // namespace

bool machine::has(const config::ip_address& address) const {
  return address.is_loopback() || std::ranges::count(addresses, address) != 0;
}

catalog::check_origin origin_of(std::string_view caller, const machine& own) {
  const auto address = config::parse_ip_address(caller);
  return {std::string{caller}, address && own.has(*address) ? own.name : ""};
}

result<void> may_call(const config::ip_address& target, const catalog::check_origin& origin, const machine& own,
                      const daemon::service_settings& settings) {
  if (auto allowed = check_not_metadata(target); !allowed) return allowed;
  const bool shares_machine = !origin.machine.empty() && origin.machine == own.name;
  if (target.is_loopback() && !shares_machine) {
    return fail(errc::permission_denied,
                "no replica runs on the caller's machine, so none can reach its loopback address {}; register at an "
                "agent or a replica there, give the instance's own address, or use a TTL check",
                to_text(target));
  }
  const bool is_caller = target == config::parse_ip_address(origin.address) || (shares_machine && own.has(target));
  if ((is_caller && settings.checks_callers) || is_in_any(settings.check_networks, target)) return {};
  return fail(errc::permission_denied,
              "the master may not call {} for a health check; add that address's network to "
              "Muster.Registry.Services.CheckNetworks, or use a TTL check",
              to_text(target));
}

result<void> agent_may_call(const config::ip_address& target, std::uint16_t port, const catalog::check_origin& origin,
                            const machine& own, const daemon::service_settings& settings,
                            const forbidden_targets& forbidden) {
  if (auto allowed = check_not_metadata(target); !allowed) return allowed;
  if (is_link_local(target)) {
    return fail(errc::permission_denied,
                "a check may not call the link-local address {}; use another address of the instance, or a TTL check",
                to_text(target));
  }
  if (std::ranges::any_of(forbidden.arbiter_urls, [&](const auto& url) { return is_arbiter_at(url, target, port); })) {
    return fail(errc::permission_denied,
                "a check may not call port {}, where the arbiter listens; use another port, or a TTL check", port);
  }
  if (own.has(target)) {
    if (!origin.machine.empty()) return {};
    if (target.is_loopback() || std::ranges::count(forbidden.own_ports, port) != 0) {
      return fail(errc::permission_denied,
                  "only a caller on the agent's machine may register a check of {}; give the instance's own address",
                  catalog::authority_of(to_text(target), port));
    }
  }
  if (is_in_any(settings.check_networks, target)) return {};
  return fail(errc::permission_denied,
              "the agent may not call {} for a health check; add that address's network to "
              "Muster.Agent.Services.CheckNetworks, or use a TTL check",
              to_text(target));
}

}  // namespace muster::grid::services
