#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>
#include "muster/config/ip_network.hpp"
#include "muster/grid/daemon/settings/host_port.hpp"
#include "muster/grid/daemon/settings/machine_position.hpp"

namespace muster::grid::daemon {

class value_reader;

struct dns_settings {
  std::string host{};  ///< the DNS server's address; empty if DNS is off
  std::uint16_t port{};
  std::string domain{};  ///< in lower case, without the last dot; `consul` is always answered too
  std::vector<config::ip_network> networks{};
  std::uint32_t ttl_s{};

  friend bool operator==(const dns_settings&, const dns_settings&) = default;
};

struct service_settings {
  std::string datacenter{"dc1"};  ///< in lower case
  bool checks_callers{true};      ///< the master may run a check against the address that registered it
  std::vector<config::ip_network> check_networks{};
  std::chrono::seconds remove_after_min{};
  std::chrono::seconds adapter_check_interval{};  ///< if zero, dynamic adapters are not checked
  /// How long an adapter that fails its checks stays withdrawn before it is removed; zero means forever.
  std::chrono::seconds adapter_remove_after{};
  dns_settings dns{};
  bool is_exclusive{false};  ///< keep self-registered instances out of the services that applications deploy
  bool accepts_agents{false};
  bool requires_token{false};                    ///< the agent in this replica's process requires tokens
  std::chrono::seconds agent_remove_after{600};  ///< how long a silent agent stays listed
  /// Pause the removal of instances while most checks get no answer. Off in an agent, whose checks are local.
  bool pauses_removal{true};
  std::chrono::seconds agent_forget_after{3600};  ///< how long a lost agent is reported as a problem
  machine_position position{};                    ///< the machine's location; set only for an agent
  bool has_remote_callers{false};                 ///< the process answers HTTP or DNS beyond loopback

  friend bool operator==(const service_settings&, const service_settings&) = default;
};

[[nodiscard]] result<service_settings> read_service_settings(value_reader& reader);
/// Like `read_service_settings`, but reads an agent's properties.
[[nodiscard]] result<service_settings> read_agent_service_settings(value_reader& reader);

}  // namespace muster::grid::daemon
