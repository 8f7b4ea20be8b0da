#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "apps/daemons/agent_command_line.hpp"
#include "apps/daemons/first_contact.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/node_settings.hpp"

namespace muster::apps {

/// The options of `muster agent`, checked and with their defaults filled in.
struct agent_plan {
  struct server_address {
    std::string host{};
    std::uint16_t port{0};

    friend bool operator==(const server_address&, const server_address&) = default;
  };

  agent_options options{};                ///< `name`, `bind` and `client` are set, and paths are absolute
  std::vector<server_address> servers{};  ///< from --join
  bool is_beyond_loopback{false};
  bool may_run_programs{true};   ///< false if the certificate forbids programs
  bool starts_as_master{false};  ///< set by the caller of `plan_agent`, because it depends on the stored data
  std::string name_warning{};

  /// Whether the agent uses the network with --insecure. Any host could then pose as a replica and tell the agent to
  /// run programs.
  [[nodiscard]] bool trusts_network() const noexcept { return options.is_insecure && is_beyond_loopback; }
};

/// Checks the options and fills in their defaults. It reads the certificate and this machine's addresses, but changes
/// nothing. With --dev, the caller must set the data directory. Fails if the options are invalid or unsafe. The error
/// is `unavailable` if a --join host cannot be resolved or has no route.
[[nodiscard]] result<agent_plan> plan_agent(const agent_command_line& line);

/// Fails with `unavailable` while the machine lacks an address at which the agent is to listen.
[[nodiscard]] result<void> check_addresses(const agent_plan& plan);

/// Whether the route to the server agents now uses a local address other than the plan's `bind`. It may block.
[[nodiscard]] bool has_moved(const agent_plan& plan);

/// Sets `plan.is_beyond_loopback` if a `given` property uses a non-loopback address. Fails if the options do not allow
/// such an address.
[[nodiscard]] result<void> consider_properties(agent_plan& plan, const config::property_map& given);

/// Translates the plan into properties. Some values depend on the properties that the user has `given`.
[[nodiscard]] config::property_map properties_of(const agent_plan& plan, const config::property_map& given);

/// Returns the agent's startup banner: whether it has joined, where it listens, whom it trusts, and what to try next.
[[nodiscard]] std::string greeting_of(const agent_plan& plan, const grid::daemon::node_settings& settings,
                                      const first_contact& contact);

}  // namespace muster::apps
