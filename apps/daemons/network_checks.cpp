#include "apps/daemons/network_checks.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <set>
#include <thread>
#include <utility>

#include "apps/subcommands.hpp"
#include "muster/grid/daemon/own_program.hpp"
#include "muster/grid/daemon/service_notify.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/net/cluster_address.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/host_addresses.hpp"
#include "muster/os/signals.hpp"

namespace muster::apps {
namespace {

using host_need = configured_host::need;

result<void> check_own_host(const configured_host& own, const config::property_map& properties) {
  if (own.needs == host_need::nothing) return {};
  if (own.needs == host_need::any_network) {
    const auto network = os::read_local_network();
    // Do not wait if no external interface is connected: the machine may stay offline.
    if (!network.has_carrier || !network.external.empty()) return {};
    return fail(errc::unavailable, "{}: this machine has no address to publish to other machines", own.setting);
  }
  const auto found = os::resolve_host(own.host);
  const auto addresses = found.usable();
  if (!addresses) return fail(errc::unavailable, "{}: {}", own.setting, addresses.error().message);
  // Ice resolves the names of its endpoints itself, so their last addresses do not help.
  if (own.needs == host_need::all_addresses && !found.is_confirmed) {
    return fail(errc::unavailable, "{}: the name servers have not confirmed the host name '{}'", own.setting, own.host);
  }
  if (own.needs == host_need::one_address && std::ranges::any_of(*addresses, os::may_be_own_address)) return {};
  for (const auto& address : *addresses) {
    const auto* family = address.contains(':') ? "Ice.IPv6" : "Ice.IPv4";
    const bool is_disabled = own.needs == host_need::all_addresses && config::value_of(properties, family) == "0";
    // Do not wait for ::1. If it is missing, the machine has no IPv6 at all.
    if (is_disabled || address == "::1" || os::may_be_own_address(address)) continue;
    return fail(errc::unavailable, "{}: this machine does not have the address {}", own.setting, address);
  }
  return {};
}

}  // namespace

std::vector<configured_host> own_hosts_of(const config::property_map& properties, daemon_parts parts) {
  std::vector<configured_host> out;
  const auto value = [&](const std::string& property) { return config::value_of(properties, property); };
  const auto add = [&](const std::string& property, const std::string& host, host_need needs) {
    if (!net::is_wildcard(host)) out.push_back({property, host, needs});
  };
  const auto add_endpoints = [&](const std::string& property, host_need needs) {
    for (const auto& one :
         grid::daemon::resolved_endpoints(properties, net::expand_host_and_port(value(property), "tcp"))) {
      add(property, one.host.value_or(""), needs);
    }
  };
  const auto add_adapter = [&](const std::string& adapter) {
    add_endpoints(adapter + ".Endpoints", host_need::all_addresses);
    add_endpoints(adapter + ".PublishedEndpoints", host_need::nothing);
    add(adapter + ".PublishedHost", value(adapter + ".PublishedHost"), host_need::nothing);
  };
  if (parts.has_registry) {
    add_adapter("IceGrid.Registry.Internal");
    if (out.empty()) out.push_back({"IceGrid.Registry.Internal.Endpoints", "0.0.0.0", host_need::any_network});
    for (const std::string adapter : {"Client", "Server", "SessionManager", "AdminSessionManager"}) {
      add_adapter("IceGrid.Registry." + adapter);
    }
    for (const auto* property : {"Muster.Registry.Http.Endpoint", "Muster.Registry.Dns.Endpoint", "cluster.listen"}) {
      add_endpoints(property, host_need::one_address);
    }
  }
  if (parts.has_agent) {
    for (const auto* server : {"Http", "Https", "Dns"}) {
      add_endpoints(fmt::format("Muster.Agent.{}.Endpoint", server), host_need::one_address);
    }
    add("Muster.Agent.Address", value("Muster.Agent.Address"), host_need::nothing);
  }
  add_adapter("Ice.Admin");
  return out;
}

result<void> check_own_hosts(const std::vector<configured_host>& hosts, const config::property_map& properties) {
  for (const auto& own : hosts) {
    if (own.needs == host_need::nothing || os::is_well_formed_host(own.host)) continue;
    return fail(errc::invalid_argument, "{}: '{}' is not a valid host name", own.setting, own.host);
  }
  for (const auto& own : hosts) {
    if (own.needs != host_need::nothing) os::prefetch_host(own.host);
  }
  for (const auto& own : hosts) {
    if (auto usable = check_own_host(own, properties); !usable) return usable;
  }
  return {};
}

result<void> await_network(std::string_view program, const std::function<result<void>()>& check) {
  // Wait longer than StartLimitIntervalSec of muster-registry@.service, so that restarts caused by a late network never
  // reach systemd's start limit.
  constexpr std::chrono::minutes wait_max{2};
  const auto must_wait = [](const result<void>& found) { return !found && found.error().code == errc::unavailable; };
  auto outcome = check();
  if (!must_wait(outcome) || grid::daemon::own_program::has_predecessor()) return outcome;
  // Handle SIGINT and SIGTERM on a separate thread that exits the process. A DNS lookup cannot be interrupted, and the
  // first process of a container has no default action for these signals.
  os::block_signals({SIGINT, SIGTERM});
  const auto listener = os::signal_listener::start({SIGINT, SIGTERM}, [](int /*signal*/) { std::_Exit(0); });
  const auto deadline = os::now() + wait_max;
  for (std::string cause; listener && must_wait(outcome) && os::now() < deadline; outcome = check()) {
    if (cause != outcome.error().message) {
      cause = outcome.error().message;
      print_error(program, fmt::format("{}; waiting up to {} minutes for the network", cause, wait_max.count()));
      grid::daemon::notify_waiting(cause, /*counts_as_started=*/false);
    }
    std::this_thread::sleep_for(std::chrono::milliseconds{250});  // tidy: allow, because DNS can only be polled
  }
  return outcome;
}

loopback_name_check::loopback_name_check(const std::vector<configured_host>& hosts, event_log& log) {
  log_->with([&](event_log*& target) { target = &log; });
  std::set<std::string> seen;
  for (const auto& one : hosts) {
    if (!os::is_network_name(one.host) || !seen.insert(one.host).second) continue;
    resolver_.look_up(one.host, [one, shared_log = log_](const result<std::vector<std::string>>& addresses) {
      const auto warning = addresses ? os::loopback_warning(one.host, *addresses) : std::nullopt;
      shared_log->with([&](event_log* target) {
        if (!warning || target == nullptr) return;
        target->write(event{severity::warning, "configuration_warning"}.with("message", one.setting + ": " + *warning));
      });
    });
  }
}

loopback_name_check::~loopback_name_check() {
  log_->with([](event_log*& target) { target = nullptr; });
}

}  // namespace muster::apps
