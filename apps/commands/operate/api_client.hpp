#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "apps/commands/operate/operate_command_line.hpp"
#include "apps/commands/registry_login.hpp"
#include "muster/grid/catalog/change.hpp"

namespace muster::apps::operate {

namespace json = boost::json;
using pairs = operate_command_line::pairs;

/// Calls the routes of `/api/v1/` through an agent, or over Ice if a locator is configured. Over Ice it calls the
/// master, or another replica if no master works. It is thread-safe.
class api_client {
 public:
  /// If the login fails, each call returns the error.
  explicit api_client(const pairs& properties,
                      grid::ice::admin_client::purpose use = grid::ice::admin_client::purpose::for_reading,
                      agent_client::need needs = agent_client::need::replica);
  /// Opens the connection that the command's row asks for.
  explicit api_client(const operate_command_line& line);

  /// Calls a route, and blocks until the answer or a timeout. `path` has the segments after `/api/v1`. If the replica
  /// rejects the request, the error is `conflict` or `already_exists`. After any other error, create a new client.
  [[nodiscard]] result<json::value> call(const std::string& method, std::initializer_list<std::string_view> path,
                                         const pairs& parameters = {}, std::string body = {}) const;
  /// Reads or deletes one item like `call`, but returns null if the replica answers with the code `not_found`.
  [[nodiscard]] result<json::value> find(std::initializer_list<std::string_view> path,
                                         const std::string& method = "GET") const;
  [[nodiscard]] command_timeouts timeouts() const { return login_.timeouts(); }
  /// Whether the user has chosen the replica that answers.
  [[nodiscard]] bool names_replica() const { return names_replica_; }

 private:
  [[nodiscard]] result<grid::front_end::api::response> send(const grid::front_end::api::request& asked) const;

  mutable registry_login login_;
  bool names_replica_{false};
  const agent_client* agent_{};  ///< null if the calls go over Ice
};

using route_caller = std::function<result<grid::front_end::api::response>(const grid::front_end::api::request&)>;

/// Builds a request for a route of `/api/v1/`, sends it with the function `call`, and parses the answer. The errors are
/// those of `api_client::call`.
[[nodiscard]] result<json::value> call_route(const route_caller& call, const std::string& method,
                                             std::initializer_list<std::string_view> path, const pairs& parameters = {},
                                             std::string content = {});

/// Sends a change to `/api/v1/changes`. Returns the proxy that it has replaced or removed, or an empty text.
[[nodiscard]] result<std::string> send_change(const agent_client& agent, const grid::catalog::change& change,
                                              const pairs& parameters = {});

/// An object's member as text. Empty if it is null or missing.
[[nodiscard]] std::string field(const json::value& object, std::string_view name);

}  // namespace muster::apps::operate
