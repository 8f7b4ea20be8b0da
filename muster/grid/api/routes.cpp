#include "muster/grid/api/routes.hpp"

#include <algorithm>
#include <array>

#include "muster/grid/api/call.hpp"

namespace muster::api {
namespace {

struct route {
  std::string_view method;
  std::string_view path;  ///< `*` stands for a name
  void (*handler)(const call&);
  std::array<std::string_view, 4> parameters{};
};

constexpr auto routes = std::to_array<route>({
    {"GET", "/api/v1/status", get_status},
    {"GET", "/api/v1/problems", list_problems},
    {"GET", "/api/v1/events", list_events, {"since", "cursor"}},
    {"GET", "/api/v1/replicas", list_replicas},
    {"DELETE", "/api/v1/replicas/*", forget_replica},
    {"GET", "/api/v1/nodes", list_nodes},
    {"GET", "/api/v1/nodes/*", describe_node},
    {"POST", "/api/v1/nodes/*/drain", drain_node, {"delay", "force"}},
    {"POST", "/api/v1/nodes/*/resume", resume_node},
    {"GET", "/api/v1/servers", list_servers, {"id", "node", "app", "group"}},
    {"GET", "/api/v1/servers/*", describe_server},
    {"GET", "/api/v1/servers/*/logs", read_server_log, {"file", "lines", "cursor"}},
    {"POST", "/api/v1/servers/*/start", start_server},
    {"POST", "/api/v1/servers/*/stop", stop_server},
    {"POST", "/api/v1/servers/*/restart", restart_server},
    {"POST", "/api/v1/servers/*/enable", enable_server},
    {"POST", "/api/v1/servers/*/disable", disable_server},
    {"POST", "/api/v1/servers/*/signal", signal_server, {"signal"}},
});

}  // namespace

void handle(const backend& replica, const registry::requester& caller, const request& asked, responder done) {
  call current{replica, caller, replica.service.current(), /*name=*/{}, /*target=*/{}, std::move(done)};
  auto target = parse_target(asked.target);
  if (!target) return current.refuse(target.error());
  current.target = *std::move(target);

  constexpr std::size_t name_index = 3;
  const auto& segments = current.target.segments;
  if (segments.size() > name_index) current.name = segments[name_index];
  std::string path;
  for (std::size_t i = 0; i < segments.size(); ++i) {
    path.append("/").append(i == name_index ? "*" : percent_encode(segments[i]));
  }
  const auto* found =
      std::ranges::find_if(routes, [&](const route& row) { return row.method == asked.method && row.path == path; });
  if (found == routes.end()) return current.refuse({errc::not_found, "this replica has no such route"});
  for (const auto& [key, value] : current.target.parameters) {
    if (std::ranges::count(found->parameters, key) != 0) continue;
    return current.refuse({errc::invalid_argument, fmt::format("{} has no parameter '{}'", path, key)});
  }
  found->handler(current);
}

}  // namespace muster::api
