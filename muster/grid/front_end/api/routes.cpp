#include "muster/grid/front_end/api/routes.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/grid/front_end/api/call.hpp"

namespace muster::grid::front_end::api {
namespace {

struct route {
  std::string_view method;
  std::string_view path;  ///< `*` stands for a name
  route_needs needs;
  void (*handler)(const call&);
  std::array<std::string_view, 11> parameters{};
};

constexpr decltype(route::parameters) sync_parameters{"restart", "wait",     "rolling",        "delay",
                                                      "force",   "stable",   "allow-down",     "if-tag",
                                                      "rollout", "strategy", "allow-data-loss"};

constexpr route_needs for_readers{right::read};
constexpr route_needs for_admins{right::admin};
constexpr route_needs for_master{right::admin, route_kind::change};
constexpr route_needs for_promotions{right::admin, route_kind::promotion};
constexpr route_needs for_disruptions{right::admin, route_kind::disruption};
constexpr route_needs for_registrants{right::register_services, route_kind::change};

constexpr route_needs or_root(route_needs needs) {
  needs.admits_root = true;
  return needs;
}

/// Every GET route, except those for the stream and for backups, accepts the parameter `at=master`, which makes a slave
/// forward the request to the master.
constexpr std::string_view place_parameter = "at";

void list_routes(const call& asked);
void refuse_stream(const call& asked) {
  asked.refuse({errc::invalid_argument, "/api/v1/stream is available only over HTTP"});
}

/// All routes of the API. docs/reference/openapi.yaml describes them.
constexpr auto routes = std::to_array<route>({
    {"GET", "/api/v1", for_readers, list_routes},
    {"GET", "/api/v1/caller", or_root(for_readers), get_caller},
    {"GET", "/api/v1/ping", or_root(for_readers), ping_replica},
    {"GET", "/api/v1/counters", for_readers, get_counters},
    {"GET", "/api/v1/status", for_readers, get_status},
    {"GET", "/api/v1/problems", for_readers, list_problems},
    {"GET", "/api/v1/stream", {right::read, route_kind::stream}, refuse_stream},
    {"GET", "/api/v1/events", for_readers, list_events, {"since", "cursor", "replica"}},
    {"GET", "/api/v1/sessions", for_readers, list_sessions},
    {"GET", "/api/v1/tokens", for_admins, list_tokens},
    {"POST", "/api/v1/tokens/*", or_root(for_master), create_token, {"right", "hash"}},
    {"DELETE", "/api/v1/tokens/*", for_master, remove_token},
    {"POST", "/api/v1/bootstrap", or_root(for_admins), bootstrap_grid, {"force"}},
    {"GET", "/api/v1/replicas", for_readers, list_replicas},
    {"DELETE", "/api/v1/replicas/*", for_master, forget_replica},
    {"POST", "/api/v1/replicas/*/promote", or_root(for_promotions), promote_replica, {"force"}},
    {"POST", "/api/v1/replicas/*/rejoin", or_root(for_promotions), rejoin_replica},
    {"POST", "/api/v1/backups/*", for_master, begin_backup, {"stale"}},
    {"GET", "/api/v1/backups/*", for_master, read_backup, {"stale"}},
    {"DELETE", "/api/v1/backups/*", for_master, end_backup, {"stale", "saved"}},
    {"POST", "/api/v1/takeover/pause", for_promotions, pause_takeover},
    {"POST", "/api/v1/takeover/resume", for_promotions, resume_takeover},
    {"GET", "/api/v1/nodes", for_readers, list_nodes},
    {"GET", "/api/v1/nodes/*", for_readers, describe_node},
    {"DELETE", "/api/v1/nodes/*", for_master, forget_node},
    {"POST", "/api/v1/nodes/*/revoke", for_promotions, revoke_node, {"until"}},
    {"GET", "/api/v1/revocations", for_readers, list_revocations},
    {"POST", "/api/v1/nodes/*/drain", for_disruptions, drain_node, {"delay", "force"}},
    {"POST", "/api/v1/nodes/*/resume", for_admins, resume_node},
    {"GET", "/api/v1/servers", for_readers, list_servers, {"id", "node", "app", "group"}},
    {"GET", "/api/v1/servers/*", for_readers, describe_server},
    {"GET", "/api/v1/servers/*/logs", for_admins, read_server_log, {"file", "lines", "cursor", "node"}},
    {"GET", "/api/v1/log-marks", for_admins, await_log_marks, {"id", "node", "app", "group", "index", "timeout"}},
    {"POST", "/api/v1/servers/*/start", for_admins, start_server},
    {"POST", "/api/v1/servers/*/stop", for_admins, stop_server},
    {"POST", "/api/v1/servers/*/restart", for_disruptions, restart_server, {"delay", "stable", "allow-down"}},
    {"POST", "/api/v1/servers/*/enable", for_admins, enable_server},
    {"POST", "/api/v1/servers/*/disable", for_admins, disable_server},
    {"POST", "/api/v1/servers/*/signal", for_admins, signal_server, {"signal"}},
    {"GET", "/api/v1/applications", for_readers, list_applications, {"consistent", "app"}},
    {"POST", "/api/v1/applications/validate", for_admins, validate_application},
    {"POST", "/api/v1/applications/diff", for_admins, diff_application},
    {"POST", "/api/v1/applications/sync", for_master, sync_application, sync_parameters},
    {"GET", "/api/v1/applications/*", for_readers, describe_application},
    {"DELETE", "/api/v1/applications/*", for_master, remove_application, {"if-tag"}},
    {"POST", "/api/v1/applications/*/resume", for_master, resume_rollout, {"allow-down"}},
    {"POST", "/api/v1/applications/*/undo", for_master, undo_rollout, {"allow-down"}},
    {"GET", "/api/v1/applications/*/versions", for_readers, list_versions},
    {"GET", "/api/v1/applications/*/rollback", for_admins, describe_rollback, {"version", "start-first"}},
    {"POST",
     "/api/v1/applications/*/rollback",
     for_master,
     roll_back,
     {"version", "force", "delay", "stable", "allow-down", "if-tag", "start-first", "rollout"}},
    {"GET", "/api/v1/rollouts", for_readers, list_rollouts, {"app", "rollout"}},
    {"POST",
     "/api/v1/rollouts/restart",
     for_master,
     roll_restart,
     {"id", "node", "app", "group", "delay", "stable", "allow-down", "rollout"}},
    {"GET", "/api/v1/descriptors", for_admins, list_descriptors, {"app"}},
    {"GET", "/api/v1/templates", for_admins, get_default_templates},
    {"POST", "/api/v1/changes", for_master, apply_change, sync_parameters},
    {"POST", "/api/v1/changes/check", for_admins, check_change},
    {"POST", "/api/v1/changes/batch", for_master, apply_changes},
    {"GET", "/api/v1/groups", for_readers, list_groups, {"after", "limit"}},
    {"GET", "/api/v1/groups/*", for_readers, describe_group},
    {"GET", "/api/v1/adapters", for_readers, list_adapters, {"after", "limit"}},
    {"GET", "/api/v1/objects", for_readers, list_objects, {"after", "limit", "type"}},
    {"GET", "/api/v1/services", for_readers, list_services, {"tag"}},
    {"GET", "/api/v1/services/*", for_readers, describe_service, {"id"}},
    {"POST",
     "/api/v1/services/*/register",
     for_registrants,
     edit_instance,
     {"id", "address", "port", "tag", "meta", "ttl", "http", "tcp", "grpc", "interval", "remove-after"}},
    {"GET", "/api/v1/instances", for_readers, list_instances, {"match", "limit"}},
    {"DELETE", "/api/v1/instances/*", for_registrants, edit_instance},
    {"POST", "/api/v1/instances/*/maintenance", for_registrants, edit_instance, {"end", "reason"}},
    {"GET", "/api/v1/prometheus", for_readers, list_prometheus_targets, {"service", "tag", "passing"}},
    {"GET", "/api/v1/cluster/members", for_readers, list_members},
    {"GET", "/api/v1/cluster/keys", for_readers, list_keys, {"after", "match", "limit"}},
    {"GET", "/api/v1/cluster/singletons", for_readers, list_singletons, {"after", "limit"}},
});

constexpr std::size_t name_index = 3;

void list_routes(const call& asked) {
  json::array out;
  for (const auto& row : routes) {
    json::array parameters;
    for (const auto name : row.parameters) {
      if (!name.empty()) parameters.emplace_back(name);
    }
    out.emplace_back(json::object{
        {"method", row.method}, {"path", row.path}, {"right", to_string(row.needs.right)}, {"parameters", parameters}});
  }
  asked.answer(out);
}

std::vector<const route*> routes_at(const parsed_target& target) {
  std::string path;
  std::string pattern;
  for (std::size_t i = 0; i < target.segments.size(); ++i) {
    const auto segment = percent_encode(target.segments[i]);
    path.append("/").append(segment);
    pattern.append("/").append(i == name_index ? "*" : segment);
  }
  std::vector<const route*> out;
  for (const auto& row : routes) {
    if (row.path == path || row.path == pattern) out.push_back(&row);
  }
  return out;
}

/// Finds the request's route, and checks its parameter names. Fails with `unsupported` if the path takes only other
/// methods.
result<const route*> find_route(std::string_view method, const parsed_target& target) {
  std::vector<std::string_view> other_methods;
  for (const auto* row : routes_at(target)) {
    other_methods.push_back(row->method);
    if (row->method != method) continue;
    for (const auto& [key, value] : target.parameters) {
      if (std::ranges::count(row->parameters, key) != 0) continue;
      if (key == place_parameter && value == "master" && method == "GET" && row->needs.kind == route_kind::local) {
        continue;
      }
      return fail(errc::invalid_argument, "{} has no parameter '{}'", row->path, key);
    }
    return row;
  }
  if (other_methods.empty()) return fail(errc::not_found, "this replica has no such route; GET /api/v1 lists them");
  return fail(errc::unsupported, "the HTTP method is not allowed; this path takes only {}",
              fmt::join(other_methods, " and "));
}

}  // namespace

route_needs needs_of(const request& asked, std::string_view own_replica) {
  const auto target = parse_target(asked.target);
  const auto found = target ? find_route(asked.method, *target) : fail(target.error());
  if (!found) return {};
  auto needs = (*found)->needs;
  if (target->parameters.contains(place_parameter)) return {needs.right, route_kind::change};
  const bool rejoins_here = (*found)->handler == rejoin_replica && target->segments.at(name_index) == own_replica;
  const bool is_forced_drain = (*found)->handler == drain_node && flag_of(*target, "force").value_or(false);
  if (rejoins_here || is_forced_drain || flag_of(*target, "stale").value_or(false)) needs.kind = route_kind::local;
  return needs;
}

std::string replica_named_by(const request& asked) {
  const auto target = parse_target(asked.target);
  const auto found = target ? find_route(asked.method, *target) : fail(target.error());
  if (!found) return {};
  if ((*found)->handler == promote_replica) return target->segments.at(name_index);
  return std::string{(*found)->handler == list_events ? parameter_of(*target, "replica", {}) : ""};
}

std::string allowed_methods(std::string_view target) {
  const auto parsed = parse_target(target);
  if (!parsed) return {};
  std::vector<std::string_view> methods;
  for (const auto* row : routes_at(*parsed)) methods.push_back(row->method == "GET" ? "GET, HEAD" : row->method);
  return fmt::to_string(fmt::join(methods, ", "));
}

std::optional<result<instance_request>> read_instance_request(const request& asked) {
  const auto target = parse_target(asked.target);
  const auto found = target ? find_route(asked.method, *target) : fail(target.error());
  if (!found || (*found)->handler != edit_instance) return std::nullopt;
  return instance_request_of(target->segments.at(name_index), *target);
}

void handle(const backend& replica, const registry::requester& caller, right granted, const request& asked,
            responder done) {
  call current{.replica = replica,
               .state = replica.runtime.current(),
               .caller = caller,
               .granted = granted,
               .sees_secrets = granted == right::admin,
               .body = asked.body,
               .done = std::move(done)};
  auto target = parse_target(asked.target);
  const auto found = target ? find_route(asked.method, *target) : fail(target.error());
  if (!found) return current.refuse(found.error());
  MUSTER_INVARIANT(granted >= (*found)->needs.right, "the front end has checked the caller's right");
  current.target = *std::move(target);
  if (current.target.segments.size() > name_index) current.name = current.target.segments[name_index];
  (*found)->handler(current);
}

}  // namespace muster::grid::front_end::api
