#include "muster/runtime/node_pages.hpp"

#include <chrono>
#include <utility>
#include <variant>

#include "muster/actor/kernel/busy_actors.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/control_characters.hpp"

namespace muster::cluster {
namespace {

using net::http_page;

constexpr std::string_view pages_actor_name = "cluster/http";
constexpr std::size_t shown_actors_max = 20;

/// Quotes a string for JSON. The library avoids Boost.JSON, because programs would have to link it.
std::string json_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : printable(text)) {
    if (c == '\\' || c == '"' || c == '\t') out += '\\';
    out += c == '\t' ? 't' : c;
  }
  return out + '"';
}

std::string to_json(const actor_kernel::busy_actor& entry) {
  using seconds = std::chrono::duration<double>;
  const std::string running =
      entry.running ? fmt::format(R"({{"message":{},"seconds":{:.3f}}})", json_string(entry.running->operation),
                                  seconds{entry.running->running_for}.count())
                    : "null";
  return fmt::format(R"({{"path":{},"key":{},"running":{},"queued":{},"handled":{},"handler_seconds":{:.3f}}})",
                     json_string(entry.actor->path()), json_string(entry.actor->measured_key()), running,
                     entry.queued_count, entry.handled_count, seconds{entry.handler_time}.count());
}

http_page actors_page(actor_kernel::kernel_state& kernel) {
  std::string body = fmt::format(R"({{"node":{},"actors":[)", json_string(kernel.node().name));
  std::string_view separator = "\n";
  for (const auto& entry : actor_kernel::busiest_actors(kernel, shown_actors_max)) {
    body.append(std::exchange(separator, ",\n")).append(to_json(entry));
  }
  return {.body = body + "\n]}\n", .content_type = "application/json"};
}

http_page ready_page(const node& handle) {
  const std::string_view why = handle.why_not_ready();
  if (why.empty()) return {.body = "ready\n"};
  const std::string blocker = printable(handle.join_obstacle());
  return {http_page::status::unavailable,
          fmt::format("not ready: {}{}{}\n", why, blocker.empty() ? "" : "; ", blocker)};
}

/// The liveness check. It must not fail under load, because a restart would only move that load to the other nodes.
http_page live_page(const node& handle) {
  const auto members = handle.members();
  if (members->why_ended.empty() || members->will_rejoin) return {.body = "live\n"};
  return {http_page::status::unavailable,
          fmt::format("the node has had to leave its cluster: {}\n", printable(members->why_ended))};
}

}  // namespace

result<std::unique_ptr<net::page_server>> open_pages(const actor_system& system, const std::string& address) {
  if (address.empty() || system.find(fmt::format("/system/{}", pages_actor_name))) return nullptr;
  auto server = net::page_server::open(address);
  if (!server) return fail(server.error().code, "cluster.http: {}", server.error().message);
  return server;
}

void serve_pages(actor_system& system, const std::shared_ptr<node>& handle, std::unique_ptr<net::page_server> server) {
  const auto metrics_page = [handle] {
    return http_page{.body = handle->metrics(), .content_type = "text/plain; version=0.0.4; charset=utf-8"};
  };
  server->serve({{"/actors", [kernel = system.kernel()] { return actors_page(*kernel); }},
                 {"/live", [handle] { return live_page(*handle); }},
                 {"/metrics", metrics_page},
                 {"/ready", [handle] { return ready_page(*handle); }}});
  system.write(event{severity::info, "http_started"}.with("node", system.node().name).with("port", server->port()));
  // If the system is already stopping, the spawn fails and the server is destroyed here.
  (void)system.try_spawn_system<std::monostate>({.name = std::string{pages_actor_name}},
                                                [owned = std::move(server)](std::monostate) {});
}

}  // namespace muster::cluster
