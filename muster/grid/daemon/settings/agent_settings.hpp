#pragma once

#include <map>
#include <optional>
#include <string>
#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

namespace muster::config {

/// What makes a node an agent.
struct agent_settings {
  std::string address{};
  std::map<std::string, std::string> meta{};
  http_settings http{};
  std::optional<http_settings> https{};
  std::string anonymous_right{};  ///< of callers on other machines
  bool requires_token{false};     ///< also of callers on this machine
  service_settings services{};
  std::string definitions_directory{};      ///< may be empty
  bool runs_scripts{false};                 ///< the files there may define checks that run one
  std::chrono::seconds output_kept_time{};  ///< of removed programs; 0: for ever

  friend bool operator==(const agent_settings&, const agent_settings&) = default;
};

/// Where programs on its machine reach the agent.
[[nodiscard]] std::string local_url_of(const agent_settings& agent);

/// Returns nothing unless Muster.Agent.Http.Endpoint is set.
[[nodiscard]] result<std::optional<agent_settings>> read_agent_settings(const property_map& properties);

}  // namespace muster::config
