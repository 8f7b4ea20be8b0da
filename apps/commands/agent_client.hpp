#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "apps/commands/peer_watch.hpp"
#include "apps/common/configuration.hpp"
#include "muster/curl/http_client.hpp"
#include "muster/grid/front_end/api/messages.hpp"

namespace muster::apps {

/// The HTTP client with which a command calls `/api/v1/` at an agent or a replica. It is thread-safe.
class agent_client {
 public:
  /// What the agent reports about its grid and the caller when a command connects: the answer of `/api/v1/caller`.
  struct greeting {
    std::string replica;
    std::string master;  ///< the master's name; empty if there is no master
    std::string locator;
    std::string authority_file;
    bool is_admin{false};
    bool requires_roles{false};
  };

  /// Whether a command needs a replica, or only the agent.
  enum class need : std::uint8_t {
    replica,
    only_agent,  ///< the agent need not reach a replica; without one, the greeting is empty
    /// Only the agent is needed, and the command authenticates only with the token files in a server agent's data
    /// directory.
    local_token,
  };

  /// Finds the agent's address and the credentials (docs/reference/formats.md#how-a-command-finds-the-grid), and
  /// fetches the `greeting` from it.
  [[nodiscard]] static result<agent_client> connect(const config::property_map& properties, need needs = need::replica);

  /// Sends the request, and waits for the answer while the agent works; see `peer_watch`. Once the credentials are
  /// rejected, each call fails with `permission_denied`, and sends nothing.
  [[nodiscard]] result<grid::front_end::api::response> call(const grid::front_end::api::request& asked) const;
  [[nodiscard]] const greeting& peer() const noexcept { return peer_; }
  [[nodiscard]] bool has_only_root_token() const noexcept { return !root_token_.empty(); }
  /// Adds the locator, the login and the CA file for a session over Ice. An existing login or CA file is kept.
  [[nodiscard]] result<config::property_map> complete_for_ice(config::property_map properties) const;

 private:
  agent_client() = default;

  [[nodiscard]] result<grid::front_end::api::response> greet();
  [[nodiscard]] curl::http_call call_for(const grid::front_end::api::request& asked) const;
  [[nodiscard]] result<curl::http_response> await_answer(const grid::front_end::api::request& asked) const;
  [[nodiscard]] result<grid::front_end::api::response> send(const grid::front_end::api::request& asked) const;
  [[nodiscard]] bool has_credentials() const noexcept { return !token_.empty() || !login_.empty(); }

  std::string url_;
  std::string authority_file_;
  std::string token_;
  std::string root_token_;  ///< the content of the file `root-token`; read only if there is no other token and no login
  std::string login_;       ///< `user:password` in Base64; takes precedence over the token
  greeting peer_;
  std::shared_ptr<peer_watch> watch_;
  std::shared_ptr<std::atomic<bool>> is_rejected_{std::make_shared<std::atomic<bool>>(false)};
};

/// Fails if the answer of `/api/v1/caller` shows that the replica or its master runs a release before `oldest_peer`.
[[nodiscard]] result<void> check_grid_release(const grid::front_end::api::response& greeting);

/// Where a command finds the grid.
struct grid_address {
  config::property_map properties;
  std::optional<agent_client> agent;  ///< absent if the command is configured to use Ice
  property_arguments arguments{};     ///< the part of `properties` that is on the command line
  command_timeouts timeouts{};

  /// Returns the agent if applications can be changed through it. Returns null if the change must use Ice: the user has
  /// named a locator or a replica, or the user is not an administrator at the agent but
  /// may be one at the registry.
  [[nodiscard]] const agent_client* agent_for_changes() const;
  /// Warns of options that have an effect only over Ice. Call it once the command has decided to use only the agent.
  void warn_of_options_for_ice() const;
  [[nodiscard]] result<config::property_map> for_ice() const {
    return agent ? agent->complete_for_ice(properties) : properties;
  }
};

/// Whether the user has given a locator, or a configuration file without `--agent`. If so, the command never falls back
/// to the local agent, even if the locator is empty or missing, because that agent may belong to another grid.
[[nodiscard]] bool is_configured_for_ice(const property_arguments& arguments, const config::property_map& properties);

/// Loads a command's properties, and connects to the agent unless they are configured for Ice.
[[nodiscard]] result<grid_address> find_grid(std::string_view program, const property_arguments& arguments,
                                             agent_client::need needs = agent_client::need::replica);

}  // namespace muster::apps
