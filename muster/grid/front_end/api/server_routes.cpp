#include <fnmatch.h>

#include <algorithm>
#include <set>

#include "muster/base/utf8.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/catalog/descriptor/service_properties.hpp"
#include "muster/grid/front_end/api/call.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/grid/registry/deploy/server_steps.hpp"

namespace muster::grid::front_end::api {
namespace {

using server_selection = std::map<std::string_view, const catalog::descriptor::server_entry*>;

void answer_summary(const call& asked) {
  const auto* server = asked.state->view.state.find_server(asked.name);
  if (server == nullptr) {
    return asked.refuse({errc::not_found, fmt::format("server '{}' has been removed in the meantime", asked.name)});
  }
  asked.answer(summarise_server(asked, server->entry));
}

/// Returns the servers that match any `id` parameter, or all servers if there is none. A pattern without a match is an
/// error, because it is probably a typo.
result<server_selection> select_by_id(const call& asked) {
  const auto& stored = asked.state->view.state;
  server_selection selected;
  const auto add_matches = [&](const std::string& pattern) {
    if (const auto* exact = stored.find_server(pattern); exact != nullptr && pattern != "*") {
      selected.emplace(exact->id(), &exact->entry);
      return true;
    }
    bool has_match = false;
    for (const auto& server : stored.servers()) {
      if (::fnmatch(pattern.c_str(), server.entry.id.c_str(), 0) != 0) continue;
      selected.emplace(server.id(), &server.entry);
      has_match = true;
    }
    return has_match;
  };
  auto [next, end] = asked.target.parameters.equal_range("id");
  if (const auto* application = stored.find_application(asked.parameter("app"));
      application != nullptr && next == end) {
    for (const auto& server : application->owned->servers)
      selected.emplace(server.id, &stored.find_server(server.id)->entry);
  } else if (next == end) {
    add_matches("*");
  }
  constexpr int patterns_max = 32;  // limits the cost: each pattern is matched against all servers
  for (int patterns = 0; next != end; ++next) {
    if (stored.find_server(next->second) == nullptr && ++patterns > patterns_max) {
      return fail(errc::invalid_argument,
                  "the request has too many server ids with wildcards; at most {} patterns are allowed", patterns_max);
    }
    if (!add_matches(next->second)) return fail(errc::not_found, "no server matches '{}'", next->second);
  }
  return selected;
}

/// Returns the servers of the replica group `name`. If there are none, returns the servers of the deployed service
/// `name`.
std::set<std::string_view> members_of_group(const registry::published_state& state, const std::string& name) {
  std::set<std::string_view> members;
  if (const auto* group = state.view.state.find_replica_group(name)) {
    for (const auto& member : group->deployed_members) members.insert(member.entry.server);
  }
  const auto* service = state.services.find(name);
  if (!members.empty() || service == nullptr) return members;
  for (const auto& entry : service->instances) {
    if (entry.value.source == services::source::deployed) members.insert(entry.value.server);
  }
  return members;
}

result<void> narrow(const call& asked, server_selection& servers, std::string_view key, const std::string& name) {
  const auto& stored = asked.state->view.state;
  if (key == "node") {
    const auto known = asked.replica.administration->host_of({registry::process_kind::node, name});
    if (!known) return fail(known.error().cause);
    std::erase_if(servers, [&](const auto& server) { return server.second->node != name; });
  } else if (key == "app") {
    if (stored.find_application(name) == nullptr) return fail(errc::not_found, "there is no application '{}'", name);
    std::erase_if(servers, [&](const auto& server) { return server.second->application != name; });
  } else if (key == "group") {
    const auto members = members_of_group(*asked.state, name);
    if (members.empty() && stored.find_replica_group(name) == nullptr) {
      return fail(errc::not_found, "there is no replica group or deployed service '{}'", name);
    }
    std::erase_if(servers, [&](const auto& server) { return !members.contains(server.first); });
  }
  return {};
}

json::array adapters_of(const call& asked, const catalog::deployed_server& server) {
  json::array out;
  for (const auto& adapter : asked.state->view.state.find_application(server.application->text())->owned->adapters) {
    if (adapter.server == server.id()) out.emplace_back(summarise_adapter(asked, adapter));
  }
  return out;
}

json::array texts_of(const std::vector<std::string>& values) {
  json::array out;
  for (const auto& value : values) out.emplace_back(text(value));
  return out;
}

std::string to_cursor(const node::protocol::file_position& position) {
  const auto encoded = node::protocol::encode_inspection(node::protocol::file_read{.from = position});
  return percent_encode(std::string{encoded.begin(), encoded.end()});
}

std::optional<node::protocol::file_position> from_cursor(std::string_view cursor) {
  const auto encoded = percent_decode(cursor).value_or("");
  const auto decoded = node::protocol::decode_inspection(bytes{encoded.begin(), encoded.end()});
  const auto* read = decoded ? std::get_if<node::protocol::file_read>(&*decoded) : nullptr;
  return read != nullptr ? read->from : std::nullopt;
}

/// Whether a log cannot be read because its server has not run yet.
bool lacks_logs(const call& asked, const error& cause) {
  const auto* reported = asked.state->nodes.servers.find(asked.name);
  return cause.code == errc::unavailable && reported != nullptr && reported->status.condition.starts == 0;
}

void read_log(const call& asked, const node::protocol::file_read& read) {
  auto on_chunk = [asked, next = read](const registry::admin_result<node::protocol::file_chunk>& chunk) mutable {
    if (!chunk && !next.from && lacks_logs(asked, chunk.error().cause)) {
      return asked.answer(json::object{{"text", ""}, {"file_id", ""}, {"cursor", ""}, {"at_end", true}});
    }
    if (!chunk) return asked.refuse(chunk.error().cause);
    // A read without a position only finds where the last lines begin, so read again from there.
    if (!std::exchange(next.from, chunk->next)) return read_log(asked, next);
    const std::string file_id{chunk->next.file.begin(), chunk->next.file.end()};
    asked.answer(json::object{{"text", text(chunk->text)},
                              {"file_id", percent_encode(file_id)},
                              {"cursor", to_cursor(chunk->next)},
                              {"at_end", chunk->is_at_end}});
  };
  const registry::process_name server{registry::process_kind::server, asked.name, std::string{asked.parameter("node")}};
  asked.replica.administration->read_file(server, read, std::move(on_chunk));
}

std::string log_index_of(const registry::published_state& state) { return std::to_string(state.nodes.log_index); }

void answer_log_marks(const call& asked) {
  json::object out{{"index", log_index_of(*asked.state)}};
  if (log_index_of(*asked.state) == asked.parameter("index")) return asked.answer(out);
  const auto ids = selected_servers(asked);
  if (!ids) return asked.refuse(ids.error());
  auto& marks = out["marks"].emplace_object();
  for (const auto& id : *ids) {
    const auto* mark = asked.state->nodes.log_marks.get(id);
    marks[text(id)] = mark == nullptr ? "unreported" : text_or_null(*mark != 0 ? std::to_string(*mark) : "");
  }
  asked.answer(out);
}

}  // namespace

json::object summarise_server(const call& asked, const catalog::descriptor::server_entry& server) {
  json::object out{{"id", text(server.id)},    {"node", text(server.node)}, {"application", text(server.application)},
                   {"state", "unknown"},       {"enabled", nullptr},        {"pid", nullptr},
                   {"uptime_s", nullptr},      {"restarts", nullptr},       {"last_failure", nullptr},
                   {"check_failure", nullptr}, {"started_at", nullptr},     {"withdrawn", false}};
  out["activation"] = text(server.server->activation.empty() ? "manual" : server.server->activation);
  for (const char* key : {"warning", "memory_bytes", "cpu_s", "crashes", "failing", "outdated"}) out[key] = nullptr;
  const auto* reported = asked.state->nodes.servers.find(server.id);
  if (reported == nullptr) return out;
  const auto& status = reported->status;
  const auto& condition = status.condition;
  out["state"] = to_string(status.state);
  out["enabled"] = status.is_enabled;
  if (status.pid != 0) out["pid"] = status.pid;
  if (status.pid != 0 && condition.started_at_ms > 0) {
    out["started_at"] = to_time_text(condition.started_at_ms);
    out["uptime_s"] = std::max<std::int64_t>(asked.replica.wall_clock_ms() - condition.started_at_ms, 0) / 1000;
  }
  out["restarts"] = std::max(condition.starts, 1U) - 1;
  out["crashes"] = status.ends.count;
  out["failing"] = !services::problems::examine_server(*reported).empty();
  out["outdated"] = registry::is_outdated(*asked.state, server.id);
  if (const auto* usage = asked.state->nodes.usage_of(*reported)) {
    out["memory_bytes"] = usage->memory_bytes;
    out["cpu_s"] = static_cast<double>(usage->processor_ms) / 1000;
  }
  if (const auto& failure = condition.last_failure; !failure.cause.empty()) {
    out["last_failure"] = {{"time", to_time_text(failure.time_ms)},
                           {"cause", text(failure.cause)},
                           {"output", text(asked.sees_secrets ? failure.output : "")}};
  }
  out["withdrawn"] = condition.is_withdrawn;
  out["check_failure"] = text_or_null(condition.check_failure);
  out["warning"] = text_or_null(status.warning.text);
  return out;
}

std::vector<daemon::metrics::registry_metrics::server_metrics> metrics_of_servers(
    const registry::published_state& state) {
  std::vector<daemon::metrics::registry_metrics::server_metrics> out;
  for (const auto& server : state.view.state.servers()) {
    const auto* reported = state.nodes.servers.find(server.id());
    if (reported == nullptr) continue;
    out.push_back({escape_invalid_utf8(server.id()), escape_invalid_utf8(reported->node),
                   escape_invalid_utf8(server.entry.application), std::max(reported->status.condition.starts, 1U) - 1});
    if (const auto* usage = state.nodes.usage_of(*reported)) {
      out.back().memory_bytes = usage->memory_bytes;
      out.back().processor_seconds = static_cast<double>(usage->processor_ms) / 1000;
    }
  }
  return out;
}

std::map<std::string_view, std::uint64_t> count_servers(const registry::published_state& state) {
  std::map<std::string_view, std::uint64_t> counts{{"unknown", 0}};
  for (const auto name : node::protocol::server_state_names) counts[name] = 0;
  counts.erase(to_string(node::protocol::server_state::destroyed));
  for (const auto& server : state.view.state.servers()) {
    const auto* reported = state.nodes.servers.find(server.id());
    ++counts[reported != nullptr ? to_string(reported->status.state) : "unknown"];
  }
  return counts;
}

result<std::vector<std::string>> selected_servers(const call& asked) {
  auto servers = select_by_id(asked);
  if (!servers) return fail(servers.error());
  for (const auto& [key, name] : asked.target.parameters) {
    if (const auto narrowed = narrow(asked, *servers, key, name); !narrowed) return fail(narrowed.error());
  }
  std::vector<std::string> ids;
  for (const auto& [id, server] : *servers) ids.emplace_back(id);
  return ids;
}

void list_servers(const call& asked) {
  const auto ids = selected_servers(asked);
  if (!ids) return asked.refuse(ids.error());
  json::array out;
  for (const auto& id : *ids) out.emplace_back(summarise_server(asked, asked.state->view.state.find_server(id)->entry));
  asked.answer(std::move(out));
}

void describe_server(const call& asked) {
  const auto* deployed = asked.state->view.state.find_server(asked.name);
  const auto info = asked.replica.administration->server_info(asked.name);
  if (deployed == nullptr || !info) {
    return asked.refuse({errc::not_found, fmt::format("there is no server '{}'", asked.name)});
  }
  const auto& described = *info->descriptor;
  auto out = summarise_server(asked, deployed->entry);
  out["exe"] = text(described.exe);
  out["logs"] = texts_of(described.logs);
  out["adapters"] = adapters_of(asked, *deployed);
  const auto declared = catalog::descriptor::read_service_properties(described).value_or(service_instance{});
  if (const auto* service = asked.state->services.find(declared.name)) {
    for (const auto& entry : service->instances) {
      const auto& one = entry.value;
      if (one.source != services::source::deployed || one.server != asked.name) continue;
      out["service"] = text(one.record->instance.name);
      if (one.port() != 0) out["port"] = one.port();
    }
  }
  if (asked.sees_secrets) {
    out["options"] = texts_of(described.options);
    out["environment"] = texts_of(described.envs);
    auto& properties = out["properties"].emplace_object();
    for (const auto& property : described.propertySet.properties) {
      properties[text(property.name)] = text(property.value);
    }
  }
  out["problems"] = problems_of(asked, "server");
  asked.answer(std::move(out));
}

void start_server(const call& asked) {
  asked.replica.administration->start_server(asked.caller, asked.name,
                                             registry::accepting_conflict(asked.then(answer_summary)));
}

void stop_server(const call& asked) {
  asked.replica.administration->stop_server(asked.caller, asked.name,
                                            registry::accepting_conflict(asked.then(answer_summary)));
}

void restart_server(const call& asked) {
  const auto policy = rolling_policy_of(asked);
  if (!policy) return asked.refuse(policy.error());
  asked.replica.administration->restart_server(asked.caller, asked.name, *policy, asked.then(answer_summary));
}

void enable_server(const call& asked) {
  asked.replica.administration->enable_server(asked.caller, asked.name, /*is_enabled=*/true,
                                              asked.then(answer_summary));
}

void disable_server(const call& asked) {
  asked.replica.administration->enable_server(asked.caller, asked.name, /*is_enabled=*/false,
                                              asked.then(answer_summary));
}

void signal_server(const call& asked) {
  asked.replica.administration->signal_server(asked.caller, asked.name, std::string{asked.parameter("signal")},
                                              asked.then(answer_summary));
}

void read_server_log(const call& asked) {
  constexpr std::int64_t lines_max = 1'000'000;
  const auto lines = config::parse_integer(asked.parameter("lines", "100"));
  if (!lines || *lines < -1 || *lines > lines_max) {
    return asked.refuse(
        {errc::invalid_argument, fmt::format("the number of lines must be 0 to {}, or -1 for all", lines_max)});
  }
  node::protocol::file_read read{.kind = node::protocol::file_kind::log,
                                 .log = std::string{asked.parameter("file", "stderr")},
                                 .from = from_cursor(asked.parameter("cursor")),
                                 .last_lines = static_cast<std::int32_t>(*lines),
                                 .bytes_max = node::protocol::chunk_bytes_max / 8};
  if (read.log == "stdout") read.kind = node::protocol::file_kind::standard_output;
  if (read.log == "stderr") read.kind = node::protocol::file_kind::standard_error;
  if (!read.from && !asked.parameter("cursor").empty()) {
    return asked.refuse(
        {errc::invalid_argument, "the cursor is not valid; use one from an earlier answer, or omit it"});
  }
  read_log(asked, read);
}

void await_log_marks(const call& asked) {
  const auto timeout = parse_delay(asked.parameter("timeout", "0s"));
  if (!timeout || *timeout > std::chrono::minutes{1}) {
    return asked.refuse({errc::invalid_argument, "'timeout' must be a time of up to 1m, such as 30s"});
  }
  if (log_index_of(*asked.state) != asked.parameter("index")) return answer_log_marks(asked);
  auto& runtime = asked.replica.runtime;
  const auto posted = runtime.strand().try_post([&runtime, timeout = *timeout, asked] {
    runtime.nodes().waiters().add(
        [&runtime, index = asked.state->nodes.log_index] { return runtime.current()->nodes.log_index != index; },
        runtime.strand().now() + timeout, [answer = asked.then(answer_log_marks)](const auto&) { answer({}); });
  });
  if (!posted) asked.refuse(posted.error());
}

}  // namespace muster::grid::front_end::api
