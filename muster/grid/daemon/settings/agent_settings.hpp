#pragma once

#include <map>
#include <optional>
#include <string>
#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

namespace muster::grid::daemon {

/// The additional settings of a node that runs as an agent.
struct agent_settings {
  std::string address{};
  std::string bound_address{};  ///< the local address at which calls to `address` arrive
  std::map<std::string, std::string> meta{};
  http_settings http{};
  std::optional<http_settings> https{};
  std::string anonymous_right{};  ///< the access level of callers on other machines that have no token
  bool requires_token{false};     ///< even callers on this machine need a token
  bool runs_programs{false};      ///< programs can be deployed on this machine
  service_settings services{};
  std::string definitions_directory{};      ///< the directory of service definition files; may be empty
  bool runs_scripts{false};                 ///< service definition files may define script checks
  std::chrono::seconds output_kept_time{};  ///< how long a removed program's output is kept; 0 means forever

  /// `address` if it stands for another local address, as behind NAT, and otherwise an empty string.
  [[nodiscard]] std::string advertised_address() const { return address != bound_address ? address : ""; }

  friend bool operator==(const agent_settings&, const agent_settings&) = default;
};

/// The URL at which programs on the same machine reach the agent.
[[nodiscard]] std::string local_url_of(const agent_settings& agent);

/// Reads the agent's settings. Returns nothing if Muster.Agent.Http.Endpoint is not set, because the node is then not
/// an agent.
[[nodiscard]] result<std::optional<agent_settings>> read_agent_settings(const config::property_map& properties);

}  // namespace muster::grid::daemon
