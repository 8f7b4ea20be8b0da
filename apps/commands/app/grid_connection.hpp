#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/commands/app/app_command_line.hpp"
#include "apps/commands/operate/api_client.hpp"

namespace muster::apps::app {

/// The connection through which `muster app` calls a grid. All calls block. The const functions are thread-safe.
class grid_connection {
 public:
  virtual ~grid_connection() = default;

  /// Returns the applications, the oldest first. If `only` names one, the registry may omit the others.
  [[nodiscard]] virtual result<std::vector<IceGrid::ApplicationInfo>> applications(const std::string& only) = 0;
  /// Returns the names of the nodes that the registry has seen. Call `applications` first.
  [[nodiscard]] virtual result<std::vector<std::string>> seen_nodes() const = 0;
  [[nodiscard]] virtual result<IceGrid::ApplicationDescriptor> default_templates() const = 0;
  /// Whether the server is known to be inactive. An unknown state counts as false.
  [[nodiscard]] virtual bool is_inactive(const std::string& server) const = 0;
  /// Returns the server's process id, or 0 if it has no process or the id is unknown.
  [[nodiscard]] virtual int pid_of(const std::string& server) const = 0;
  /// Adds, replaces or removes an application, with the options of `line`. `rollout_id` may be empty.
  [[nodiscard]] virtual result<void> send(const grid::catalog::change& change, const app_command_line& line,
                                          const std::string& rollout_id) const = 0;
  /// Sends a request to `/api/v1/`. Fails with `incompatible` if the registry is IceGrid.
  [[nodiscard]] virtual result<grid::front_end::api::response> call(
      const grid::front_end::api::request& asked) const = 0;

  [[nodiscard]] result<boost::json::value> call_route(const std::string& method,
                                                      std::initializer_list<std::string_view> path,
                                                      const operate::pairs& parameters = {}) const {
    return operate::call_route(std::bind_front(&grid_connection::call, this), method, path, parameters);
  }

 protected:
  /// Implements `send` by posting the change to `/api/v1/changes`.
  [[nodiscard]] result<void> send_by_route(const grid::catalog::change& change, const app_command_line& line,
                                           const std::string& rollout_id) const;
};

/// Reads the part of a list that concerns the application `name`. Reads the whole list if the name is empty, or if the
/// replica refuses the selection, as one of 0.9.0 does.
[[nodiscard]] result<boost::json::value> read_for_application(const operate::route_caller& call, std::string_view list,
                                                              const std::string& name);

/// Converts the options --delay, --stable, --allow-down and --force to query parameters.
[[nodiscard]] operate::pairs rollout_parameters(const app_command_line& line);

/// Returns a connection that uses the HTTP API. If it is for writing, its reads go to the master, except that
/// `applications` reads from the agent's replica. The agent must outlive the connection.
[[nodiscard]] std::unique_ptr<grid_connection> connect_by_http(const agent_client& agent,
                                                               grid::ice::admin_client::purpose purpose);
/// Returns a connection that uses `IceGrid::Admin`, so it works with IceGrid too. The login must outlive the
/// connection.
[[nodiscard]] std::unique_ptr<grid_connection> connect_by_ice(registry_login& login);

}  // namespace muster::apps::app
