#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "muster/grid/api/routes.hpp"
#include "muster/grid/api/texts.hpp"

/// The handlers of the routes, and what they share. Internal to this folder.
namespace muster::api {

namespace json = boost::json;

/// One request. A handler answers it once, and copies it if that happens later.
struct call {
  backend replica;
  registry::requester caller;
  std::shared_ptr<const registry::published_state> state;  ///< at the request's arrival
  std::string name;                                        ///< the segment at the route's `*`
  parsed_target target;
  responder done;

  [[nodiscard]] std::string_view parameter(std::string_view key, std::string_view otherwise = {}) const;
  void answer(const json::value& body) const;
  void refuse(const error& cause) const;
  /// After an action: answers as `describe` does for the new state, unless the action has failed.
  [[nodiscard]] registry::admin_answer<void> then(void (*describe)(const call&)) const;
};

/// Bytes that are not UTF-8 are escaped.
[[nodiscard]] json::string text(std::string_view value);
[[nodiscard]] json::value text_or_null(std::string_view value);
/// All problems, or those of one subject.
[[nodiscard]] json::array problems_of(const call& asked, std::string_view subject_type = {});
[[nodiscard]] json::array nodes_of(const call& asked);

// grid_routes.cpp
void get_status(const call& asked);
void list_problems(const call& asked);
void list_replicas(const call& asked);
void forget_replica(const call& asked);
void list_events(const call& asked);
// node_routes.cpp
void list_nodes(const call& asked);
void describe_node(const call& asked);
void drain_node(const call& asked);
void resume_node(const call& asked);
// server_routes.cpp
void list_servers(const call& asked);
void describe_server(const call& asked);
void start_server(const call& asked);
void stop_server(const call& asked);
void restart_server(const call& asked);
void enable_server(const call& asked);
void disable_server(const call& asked);
void signal_server(const call& asked);
void read_server_log(const call& asked);

}  // namespace muster::api
