#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <Ice/Ice.h>

#include "apps/commands/agent_client.hpp"
#include "muster/grid/ice/admin/admin_client.hpp"

namespace muster::apps {

/// Finds the registry that a command's options select, and logs in to it on demand.
class registry_login {
 public:
  registry_login(std::vector<std::pair<std::string, std::string>> properties,
                 ice::admin_client::purpose session_purpose, agent_client::need needs = agent_client::need::replica)
      : properties_{std::move(properties)}, purpose_{session_purpose}, needs_{needs} {}

  /// Returns the grid's address. The first call looks it up, and later calls return the same result.
  [[nodiscard]] const result<grid_address>& address();
  /// Logs in at the first call. If that fails, later calls return the same error.
  [[nodiscard]] const result<ice::admin_client>& client();

 private:
  [[nodiscard]] result<ice::admin_client> log_in();

  std::vector<std::pair<std::string, std::string>> properties_;
  ice::admin_client::purpose purpose_;
  agent_client::need needs_;
  std::optional<result<grid_address>> address_;
  Ice::CommunicatorHolder communicator_;
  std::optional<result<ice::admin_client>> client_;
};

}  // namespace muster::apps
