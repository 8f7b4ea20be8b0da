#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "muster/grid/front_end/api/instance_request.hpp"
#include "muster/grid/front_end/api/routes.hpp"
#include "muster/grid/front_end/api/texts.hpp"

/// The handlers of the routes, and what they share. Internal to this directory.
namespace muster::grid::front_end::api {

namespace json = boost::json;

[[nodiscard]] std::string_view parameter_of(const parsed_target& target, std::string_view key,
                                            std::string_view otherwise);
/// Reads a boolean query parameter. A missing parameter is false.
[[nodiscard]] result<bool> flag_of(const parsed_target& target, std::string_view key);

/// One API request with its context. A handler answers it exactly once, and must copy it to answer asynchronously.
struct call {
  backend replica;
  std::shared_ptr<const registry::published_state> state;  ///< a snapshot from when the request arrived
  registry::requester caller{};
  right granted{right::read};
  bool sees_secrets{false};  ///< the caller may see properties, options, environments and logs
  std::string name{};        ///< the path segment that matches the route's `*`
  parsed_target target{};
  std::string_view body{};  ///< valid until the handler returns
  responder done{};

  [[nodiscard]] std::string_view parameter(std::string_view key, std::string_view otherwise = {}) const {
    return parameter_of(target, key, otherwise);
  }
  [[nodiscard]] result<bool> flag(std::string_view key) const { return flag_of(target, key); }
  void answer(const json::value& content) const;
  void refuse(const error& cause) const;
  /// Returns a completion callback for an administrative action. On failure, the callback answers with the error. On
  /// success, it calls `describe` to answer from the replica's new state.
  [[nodiscard]] registry::admin_answer<void> then(void (*describe)(const call&)) const;
};

/// Builds the response for a rejected bootstrap. For compatibility, `already_exists` is sent as the code `conflict`,
/// with the reason `already_bootstrapped`.
[[nodiscard]] response bootstrap_refusal(const error& cause);

/// Converts text to a JSON string, and escapes bytes that are not valid UTF-8.
[[nodiscard]] json::string text(std::string_view value);
[[nodiscard]] json::value text_or_null(std::string_view value);
/// Returns all problems, or with a `subject_type` only the problems of the subject `asked.name`.
[[nodiscard]] json::array problems_of(const call& asked, std::string_view subject_type = {});
/// `replicas` is the list from `with_replicas`.
[[nodiscard]] json::array notices_of(const call& asked, const json::array& replicas);
[[nodiscard]] json::array nodes_of(const call& asked);
[[nodiscard]] json::array applications_of(const call& asked);
/// Returns the unfinished rollouts, whether they are running or interrupted.
[[nodiscard]] json::array rollouts_of(const call& asked);
[[nodiscard]] json::array restarts_of(const call& asked);
[[nodiscard]] json::object summarise_server(const call& asked, const catalog::descriptor::server_entry& server);
[[nodiscard]] json::object summarise_adapter(const call& asked, const catalog::descriptor::adapter_entry& adapter);
[[nodiscard]] json::object summarise_group(const call& asked, const catalog::replica_group& group);
[[nodiscard]] json::object summarise_service(const services::service& service);
[[nodiscard]] json::array members_of(const call& asked);
/// Builds the list of replicas, and passes it to `use` on the replica's strand. If the replica is stalled, the list has
/// only this replica, and `use` runs at once on the calling thread.
void with_replicas(const call& asked, std::function<void(json::array)> use);

// The handlers for the grid's status, replicas and events (grid_routes.cpp).
void get_counters(const call& asked);
void get_status(const call& asked);
void list_problems(const call& asked);
void list_replicas(const call& asked);
void bootstrap_grid(const call& asked);
void promote_replica(const call& asked);
void rejoin_replica(const call& asked);
void pause_takeover(const call& asked);
void resume_takeover(const call& asked);
void forget_replica(const call& asked);
void list_events(const call& asked);
void list_sessions(const call& asked);
// The handlers for applications (application_routes.cpp).
void list_applications(const call& asked);
void describe_application(const call& asked);
void validate_application(const call& asked);
void diff_application(const call& asked);
void sync_application(const call& asked);
void remove_application(const call& asked);
/// Reads the update policy from the query parameters of a request that deploys an application.
[[nodiscard]] result<registry::update_policy> policy_of(const call& asked);
/// Reads the update policy from the query parameters of a request that is always rolling: a rollback or a restart.
[[nodiscard]] result<registry::update_policy> rolling_policy_of(const call& asked);
/// Takes the `delay` and `stable` that the request omits from the application's stored strategy.
void use_omitted_times(const call& asked, const catalog::update_strategy& stored, registry::update_policy& policy);
/// The application that the route names. Never null.
[[nodiscard]] result<const catalog::application*> application_of(const call& asked);
/// Lists the servers that the change adds, removes, changes or restarts. `before` is null for a new application.
[[nodiscard]] json::object summarise_change(const catalog::application* before,
                                            const IceGrid::ApplicationDescriptor& after,
                                            const catalog::descriptor::contents& expanded);
// The handlers for rollouts (rollout_routes.cpp).
void list_rollouts(const call& asked);
void roll_restart(const call& asked);
void resume_rollout(const call& asked);
void undo_rollout(const call& asked);
/// Summarises the application's unfinished update. Returns null if it has none.
[[nodiscard]] json::value summarise_rollout(const call& asked, const catalog::application& application);

// The handlers for an application's history and rollbacks (version_routes.cpp).
void list_versions(const call& asked);
void describe_rollback(const call& asked);
void roll_back(const call& asked);
// The handlers that transfer encoded descriptors and changes (change_routes.cpp).
void list_descriptors(const call& asked);
void get_default_templates(const call& asked);
void check_change(const call& asked);
void apply_change(const call& asked);
void apply_changes(const call& asked);

// The handlers for backups (backup_routes.cpp).
void begin_backup(const call& asked);
void read_backup(const call& asked);
void end_backup(const call& asked);
// The handlers for replica groups, adapters and objects (catalog_routes.cpp).
void list_groups(const call& asked);
void describe_group(const call& asked);
void list_adapters(const call& asked);
void list_objects(const call& asked);
// The handlers for services (service_routes.cpp).
void list_services(const call& asked);
void describe_service(const call& asked);
void list_instances(const call& asked);
void list_prometheus_targets(const call& asked);
// Registers or deregisters an instance, or sets its maintenance mode (instance_routes.cpp).
void edit_instance(const call& asked);
/// Parses a request to register, deregister or maintain an instance. `target` must match one of `edit_instance`'s
/// routes.
[[nodiscard]] result<instance_request> instance_request_of(const std::string& name, const parsed_target& target);

// The handlers for the cluster of actors (cluster_routes.cpp).
void list_members(const call& asked);
void list_keys(const call& asked);
void list_singletons(const call& asked);

// The handlers for tokens and the caller's identity (token_routes.cpp).
void get_caller(const call& asked);
void ping_replica(const call& asked);
void list_tokens(const call& asked);
void create_token(const call& asked);
void remove_token(const call& asked);

// The handlers for nodes (node_routes.cpp).
void list_nodes(const call& asked);
void describe_node(const call& asked);
void forget_node(const call& asked);
void revoke_node(const call& asked);
void list_revocations(const call& asked);
void drain_node(const call& asked);
void resume_node(const call& asked);
// The handlers for servers (server_routes.cpp).
void list_servers(const call& asked);
/// Returns the sorted ids of the servers that the query parameters `id`, `node`, `app` and `group` select.
[[nodiscard]] result<std::vector<std::string>> selected_servers(const call& asked);
void describe_server(const call& asked);
void start_server(const call& asked);
void stop_server(const call& asked);
void restart_server(const call& asked);
void enable_server(const call& asked);
void disable_server(const call& asked);
void signal_server(const call& asked);
void read_server_log(const call& asked);
void await_log_marks(const call& asked);

}  // namespace muster::grid::front_end::api
