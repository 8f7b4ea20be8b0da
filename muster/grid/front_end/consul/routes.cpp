#include "muster/grid/front_end/consul/routes.hpp"

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <charconv>
#include <chrono>
#include <optional>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/front_end/consul/answers.hpp"
#include "muster/grid/front_end/consul/bodies.hpp"
#include "muster/grid/services/edits.hpp"

namespace muster::grid::front_end::consul {
namespace {

using catalog::health;
using edit_result = result<catalog::service_edit>;

struct arguments {
  api::parsed_target target;
  std::string name{};
  std::string datacenter{};  ///< the name of this grid's datacenter

  [[nodiscard]] std::string_view value(std::string_view key) const {
    const auto found = target.parameters.find(key);
    return found != target.parameters.end() ? found->second : std::string_view{};
  }
  /// Reads a boolean parameter. One without a value, as in `?passing`, is true.
  [[nodiscard]] result<bool> flag(std::string_view key) const {
    const auto text = in_lower_case(value(key));
    if (!target.parameters.contains(key) || text == "false" || text == "f" || text == "0") return false;
    if (text.empty() || text == "true" || text == "t" || text == "1") return true;
    return fail(errc::invalid_argument, "the parameter '{}' must be true or false", key);
  }
};

edit_result register_service(const arguments& given, std::string_view body) {
  const auto replaces = given.flag("replace-existing-checks");
  auto record = replaces ? read_service_body(body) : fail(replaces.error());
  if (!record) return fail(record.error());
  return catalog::register_instance{*std::move(record), *replaces};
}

edit_result maintain_service(const arguments& given, std::string_view) {
  const auto enables = given.flag("enable");
  if (!enables || given.value("enable").empty()) {
    return fail(errc::invalid_argument, "a maintenance request needs the parameter enable=true or enable=false");
  }
  return catalog::set_maintenance{given.name,
                                  *enables ? std::optional<std::string>{given.value("reason")} : std::nullopt};
}

template <health Status>
edit_result renew_check(const arguments& given, std::string_view) {
  return catalog::report_check{given.name, Status, catalog::to_check_output(given.value("note"))};
}

edit_result deregister_service(const arguments& given, std::string_view) {
  return catalog::deregister_instance{given.name};
}
edit_result register_check(const arguments&, std::string_view body) { return read_check_body(body); }
edit_result deregister_check(const arguments& given, std::string_view) { return catalog::remove_check{given.name}; }
edit_result update_check(const arguments& given, std::string_view body) { return read_update_body(given.name, body); }

edit_result register_in_catalog(const arguments& given, std::string_view body) {
  return read_catalog_body(body, given.datacenter);
}
edit_result deregister_in_catalog(const arguments& given, std::string_view body) {
  return read_catalog_removal(body, given.datacenter);
}

struct route_row {
  std::string_view path;  ///< if it ends with a slash, a name follows
  std::array<std::string_view, 4> parameters{};
  edit_result (*edit)(const arguments&, std::string_view body){nullptr};
  result<written> (*write)(const reading&){nullptr};
  consul::extent extent{};
  index_scope scope{index_scope::none};

  [[nodiscard]] std::string_view method() const { return write != nullptr ? "GET" : "PUT"; }
};

constexpr route_row read_row(std::string_view path, decltype(route_row::write) write, extent needed,
                             index_scope scope = index_scope::none, decltype(route_row::parameters) parameters = {}) {
  return {path, parameters, /*edit=*/nullptr, write, needed, scope};
}

constexpr std::string_view reload_path = "agent/reload";
constexpr std::string_view force_leave_path = "agent/force-leave/";
constexpr std::string_view key_path = "kv/";

/// The Consul routes that Muster serves. The first row that matches is used.
constexpr auto route_rows = std::to_array<route_row>({
    {"agent/service/register", {"replace-existing-checks"}, register_service},
    {"agent/service/deregister/", {}, deregister_service},
    {"agent/service/maintenance/", {"enable", "reason"}, maintain_service},
    {"agent/maintenance", {"enable", "reason"}, maintain_service},
    {"agent/check/register", {}, register_check},
    {"agent/check/deregister/", {}, deregister_check},
    {"agent/check/pass/", {"note"}, renew_check<health::passing>},
    {"agent/check/warn/", {"note"}, renew_check<health::warning>},
    {"agent/check/fail/", {"note"}, renew_check<health::critical>},
    {"agent/check/update/", {}, update_check},
    {"catalog/register", {}, register_in_catalog},
    {"catalog/deregister", {}, deregister_in_catalog},
    {reload_path},
    {force_leave_path, {"prune"}},
    read_row("agent/self", agent_self, extent::own),
    read_row("agent/members", agent_members, extent::members, index_scope::none, {"wan", "filter"}),
    read_row("agent/services", agent_services, extent::own, index_scope::all, {"filter"}),
    read_row("agent/service/", agent_service, extent::own, index_scope::none, {"hash"}),
    read_row("agent/checks", agent_checks, extent::own, index_scope::all, {"filter"}),
    read_row("agent/health/service/id/", agent_health_by_id, extent::own, index_scope::none, {"format"}),
    read_row("agent/health/service/name/", agent_health_by_name, extent::own, index_scope::none, {"format"}),
    read_row("catalog/datacenters", catalog_datacenters, extent::own),
    read_row("catalog/services", catalog_services, extent::summaries, index_scope::catalog, {"filter", "node-meta"}),
    read_row("catalog/service/", catalog_service, extent::service, index_scope::service,
             {"filter", "node-meta", "peer", "wake"}),
    read_row("catalog/connect/", no_instances, extent::own, index_scope::constant, {"filter", "node-meta", "peer"}),
    read_row("catalog/nodes", catalog_nodes, extent::everything, index_scope::catalog, {"filter", "node-meta"}),
    read_row("catalog/node/", catalog_node, extent::everything, index_scope::all, {"filter"}),
    read_row("catalog/node-services/", catalog_node_services, extent::everything, index_scope::all, {"filter"}),
    read_row("health/service/", health_service, extent::service, index_scope::service,
             {"filter", "node-meta", "peer", "wake"}),
    read_row("health/connect/", no_instances, extent::own, index_scope::constant, {"filter", "node-meta", "peer"}),
    read_row("health/checks/", health_checks, extent::service, index_scope::service, {"filter", "node-meta"}),
    read_row("health/node/", health_node, extent::everything, index_scope::all, {"filter"}),
    read_row("health/state/", health_state, extent::everything, index_scope::all, {"filter", "node-meta"}),
    read_row("status/leader", status_leader, extent::own),
    read_row("status/peers", status_peers, extent::own),
    read_row(key_path, missing_key, extent::own, index_scope::constant, {"recurse", "raw", "keys", "separator"}),
});

/// Returns the path's route, or null if Muster does not serve it.
const route_row* row_of(const std::string& path) {
  const auto* found = std::ranges::find_if(route_rows, [&, with_slash = path + '/'](const route_row& candidate) {
    return candidate.path.ends_with('/') ? with_slash.starts_with(candidate.path) : path == candidate.path;
  });
  return found != route_rows.end() ? found : nullptr;
}

result<api::parsed_target> parse_below_prefix(std::string_view target) {
  return api::parse_target(target.substr(path_prefix.size() - 1));
}

std::string path_of(const api::parsed_target& target) { return fmt::format("{}", fmt::join(target.segments, "/")); }

/// Whether the value is equivalent to omitting the parameter.
bool is_neutral(std::string_view key, std::string_view value) {
  const bool names_tenancy = key == "ns" || key == "namespace" || key == "partition" || key == "ap";
  if (names_tenancy) return value.empty() || value == "default";
  if (key == "connect") return value == "false";
  return key.empty() || (value.empty() && (key == "filter" || key == "peer" || key == "sg" || key == "sameness-group"));
}

result<void> check_parameters(const route_row& row, const arguments& given) {
  // Parameters that every route accepts. They include `tag` and `passing`, which Consul also ignores where they do not
  // apply.
  constexpr auto common = std::to_array<std::string_view>(
      {"dc", "token", "index", "wait", "stale", "consistent", "leader", "cached", "pretty", "near", "max_stale",
       "merge-central-config", "segment", "relay-factor", "local-only", "tag", "passing"});
  if (row.path.ends_with('/') && row.path != key_path && given.name.empty()) {
    return fail(errc::invalid_argument, "a name must follow /v1/{}", row.path);
  }
  for (const auto& [key, value] : given.target.parameters) {
    if (is_neutral(key, value) || std::ranges::count(common, key) + std::ranges::count(row.parameters, key) != 0) {
      continue;
    }
    return fail(errc::invalid_argument, "Muster does not support the parameter '{}' for /v1/{}", key, row.path);
  }
  return {};
}

result<query> read_query(const route_row& row, const arguments& given) {
  constexpr duration wait_max = std::chrono::minutes{10};
  const auto& parameters = given.target.parameters;
  const auto passing = given.flag("passing");
  const auto wakes = given.flag("wake");
  if (!passing || !wakes) return fail(passing ? wakes.error() : passing.error());
  const duration wait_default = *wakes ? std::chrono::seconds{30} : std::chrono::minutes{5};
  query out{row.path,
            row.write,
            row.scope,
            row.extent,
            {given.name, given.target.values_of("tag"), *passing, given.target.values_of("node-meta"),
             std::string{given.value("filter")}, given.value("format") == "text", given.flag("wan").value_or(false)}};
  if (!given.value("peer").empty()) {  // Muster has no cluster peering, so the answer is empty
    out.route = "peer";
    out.write = no_instances;
    out.scope = index_scope::constant;
    out.extent = extent::own;
  }
  out.wanted.near = given.value("near");
  out.known_hash = given.value("hash");
  std::erase(out.wanted.tags, "");
  std::erase(out.wanted.node_meta, "");
  if (!out.wanted.filter_text.empty()) {
    auto parsed = filter::parse(out.wanted.filter_text);
    if (!parsed) return fail(parsed.error());
    out.filter = *std::move(parsed);
  }
  if (out.extent == extent::summaries && (out.filter || !out.wanted.node_meta.empty())) out.extent = extent::everything;
  if (const auto index = given.value("index");
      std::from_chars(index.begin(), index.end(), out.known_index).ptr != index.end()) {
    return fail(errc::invalid_argument, "the index must be the number in an earlier X-Consul-Index");
  }
  out.wakes = *wakes && out.extent == extent::service;
  if (out.wakes && out.known_index != 0) {
    return fail(errc::invalid_argument,
                "'wake' and 'index' exclude each other, because a blocking query does not start a service");
  }
  const auto wait = given.value("wait").empty() ? wait_default : parse_go_duration(given.value("wait"));
  if (!wait) return fail(errc::invalid_argument, "the parameter 'wait' must be a time such as 30s or 5m");
  out.wait = *wait == duration{} ? wait_default : std::min(*wait, wait_max);
  out.needs_master = parameters.contains("consistent");
  if (out.needs_master && parameters.contains("stale")) {
    return fail(errc::invalid_argument, "'stale' and 'consistent' exclude each other");
  }
  if (out.scope == index_scope::constant) out.needs_master = false;
  return out;
}

}  // namespace

std::expected<routed_request, api::response> route(const api::request& asked, std::string_view datacenter) {
  const auto refuse = [](std::string message, unsigned status) {
    return std::unexpected{api::to_response({errc::invalid_argument, std::move(message)}, status)};
  };
  auto target = parse_below_prefix(asked.target);
  if (!target) return refuse(target.error().message, 400);
  const auto path = path_of(*target);
  const auto* row = row_of(path);
  if (row == nullptr || (row->path == key_path && asked.method != "GET")) {
    return refuse("Muster serves only Consul's service discovery: it has no key-value store, sessions, mesh or ACLs",
                  501);
  }
  if (asked.method != row->method()) {
    return refuse(fmt::format("the HTTP method is not allowed; this path takes only {}", row->method()), 405);
  }
  arguments given{*std::move(target), path.substr(std::min(path.size(), row->path.size())), std::string{datacenter}};
  if (const auto valid = check_parameters(*row, given); !valid) return refuse(valid.error().message, 400);
  if (const auto own = check_datacenter(given.value("dc"), datacenter); !own) {
    return std::unexpected{refusal_of_body(own.error())};
  }
  routed_request out{.token = std::string{given.value("token")}};
  if (row->path == force_leave_path) {
    out.right = api::right::admin;
    out.node_to_forget = std::move(given.name);
    return out;
  }
  if (row->write == nullptr) {
    out.right = api::right::register_services;
    out.is_reload = row->path == reload_path;
    out.renews_check = row->edit == renew_check<health::passing> || row->edit == update_check;
    // Restore a slash at the end of the id, which was lost when the path was split into segments.
    if (!given.name.empty() && asked.target.substr(0, asked.target.find('?')).ends_with('/')) given.name += '/';
    if (!out.is_reload) out.edit_from = std::bind_front(row->edit, std::move(given));
    return out;
  }
  auto read = read_query(*row, given);
  if (!read) return refuse(read.error().message, 400);
  out.read = *std::move(read);
  if (out.read.wakes) out.right = api::right::register_services;
  // Require no right for the `status/` routes, because Consul's clients send no token for them.
  if (path.starts_with("status/")) out.right = api::right::none;
  return out;
}

std::string_view allowed_methods(std::string_view target) {
  const auto parsed = parse_below_prefix(target);
  const auto* row = parsed ? row_of(path_of(*parsed)) : nullptr;
  return row != nullptr && row->method() == "PUT" ? "PUT" : "GET, HEAD";
}

std::function<void(const result<void>&)> answer_with(api::responder done, const catalog::service_edit& edit) {
  // Removing something that is missing succeeds: it may have expired, or the client may be retrying after a lost
  // answer.
  return [done = std::move(done), removes = services::is_removal(edit),
          body = is_external(edit) ? "true" : ""](const result<void>& outcome) {
    done(outcome || (removes && outcome.error().code == errc::not_found) ? api::response{.body = body}
                                                                         : refusal_of(outcome.error()));
  };
}

api::response refusal_of(const error& cause) {
  // `incompatible` becomes 503, so that clients retry until the old replica has been upgraded.
  return api::to_response(cause, cause.code == errc::unsupported ? 501 : cause.code == errc::incompatible ? 503 : 0);
}

api::response refusal_of_body(const error& cause) {
  if (cause.code == errc::limit_exceeded) return api::to_response(cause, 413);
  // Here `not_found` can only mean an unknown datacenter, which Consul answers with 500.
  return cause.code == errc::not_found ? api::to_response(cause, 500) : refusal_of(cause);
}

api::response as_plain_text(api::response answer) {
  if (answer.status == 200) return answer;
  boost::json::error_code ignored;
  const auto body = boost::json::parse(answer.body, ignored);
  const auto* sentence = body.find_pointer("/error", ignored);
  if (sentence != nullptr && sentence->is_string()) answer.body = std::string{sentence->get_string()} + '\n';
  if (answer.status == 401) answer.status = 403;
  return answer;
}

}  // namespace muster::grid::front_end::consul
