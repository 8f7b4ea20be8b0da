#include "apps/commands/operate/commands.hpp"

#include <algorithm>
#include <deque>
#include <future>
#include <tuple>

#include <boost/json/serialize.hpp>

#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/views.hpp"
#include "apps/common/grid_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::apps::operate {
namespace {

constexpr int status_with_problems = 3;

/// Removes the fields that change all the time, so that `--watch` appends output only for real changes.
json::value without_volatile_fields(json::value status) {
  for (auto& problem : status.at("problems").as_array()) problem.as_object().erase("age_s");
  for (auto& node : status.at("nodes").as_array()) node.as_object().erase("load");
  return status;
}

result<int> watch_status(const command_line& line, std::optional<api_client>& registry) {
  const bool redraws = is_terminal() && !line.writes_json;
  json::value shown;
  do {
    const auto status = registry->call("GET", {"status"});
    if (!status && status.error().code == errc::permission_denied) return fail(status.error());
    const auto current = status ? without_volatile_fields(*status) : json::value(status.error().message);
    if (std::exchange(shown, current) != current || redraws) {
      if (redraws) fmt::print("\033[H\033[J");
      if (status) fmt::print("{}", line.writes_json ? json_line(*status) : status_view(*status) + '\n');
      if (!status && std::fflush(stdout) == 0) print_warning(line.program, status.error().message);
    }
    if (!status) registry.emplace(line);
  } while (pause_while_read(std::chrono::seconds{1}));
  return 0;
}

void warn_of_next_start(const command_line& line, const json::value& server) {
  const auto activation = field(server, "activation");
  if (field(server, "enabled") != "true" || (activation != "always" && activation != "on-demand")) return;
  std::ignore = std::fflush(stdout);
  print_warning(line.program,
                fmt::format("{0} will start again {1}; to keep it stopped, first run: muster servers disable {0}{2}",
                            printable(field(server, "id")), activation == "always" ? "at once" : "on demand",
                            grid_options_text(line.properties)));
}

void warn_of_drain(const command_line& line, const json::value& enabled_server) {
  if (field(enabled_server, "enabled") != "false") return;
  std::ignore = std::fflush(stdout);
  print_warning(line.program,
                fmt::format("{} stays disabled while its node is drained; run: muster nodes resume {}{}",
                            printable(field(enabled_server, "id")), printable(field(enabled_server, "node")),
                            grid_options_text(line.properties)));
}

/// If the command line has a single server id that is really an application's name, returns that name, and otherwise an
/// empty string. The mistake is likely, because `muster run web` names its servers web-1, web-2 and so on.
std::string application_given_as_id(const command_line& line, const api_client& registry) {
  if (line.selection.size() != 1 || line.selection.front().first != "id") return {};
  const auto& name = line.selection.front().second;
  return registry.call("GET", {"servers"}, {{"app", name}}) ? name : "";
}

/// Recovers from a failed server lookup if the given id is really an application's name. The verb `logs` then shows
/// that application's logs. Other verbs only suggest `--app`, because a change must not rely on a guess.
result<int> try_application(command_line line, const api_client& registry, const error& refusal) {
  line.name = refusal.code == errc::conflict ? application_given_as_id(line, registry) : "";
  if (line.name.empty()) return fail(refusal);
  if (line.action == operate_verb::servers_logs) return show_logs_by_name(std::move(line), registry);
  return fail(errc::not_found, "{}; did you mean --app {}?", refusal.message, line.name);
}

}  // namespace

result<int> show_status(const command_line& line) {
  std::optional<api_client> registry{std::in_place, line};
  const auto status = registry->call("GET", {"status"});
  if (!status) return fail(status.error());
  if (line.follows) return watch_status(line, registry);
  fmt::print("{}", line.writes_json ? json_line(*status) : status_view(*status));
  return status->at("problems").as_array().empty() ? 0 : status_with_problems;
}

result<int> list_items(const command_line& line, std::string_view route, std::string_view key) {
  const auto items = api_client{line}.call("GET", {route}, line.selection);
  if (!items) return fail(items.error());
  if (const auto current = check_not_stale(items->as_array()); !current) {
    print_warning(line.program, current.error().message);
  }
  if (line.writes_names) {
    for (const auto& item : items->as_array()) fmt::print("{}\n", printable(field(item, key)));
  } else {
    fmt::print("{}", line.writes_json ? json_line(*items) : list_view(route, items->as_array()));
  }
  return 0;
}

result<int> describe_item(const command_line& line, std::string_view route) {
  const auto item = api_client{line}.call("GET", {route, line.name});
  if (!item) return fail(item.error());
  fmt::print("{}", line.writes_json ? json_line(*item) : detail_view(*item));
  return 0;
}

result<int> change_node(const command_line& line) {
  const api_client registry{line};
  const auto describe = [&] {
    auto node = registry.call("GET", {"nodes", line.name});
    if (!node || field(*node, "state") != "up") return node;
    // The node still appears as `up`, so ask the master. The replica that answered may not know yet that the drain has
    // begun.
    const auto at_master = registry.call("GET", {"nodes", line.name}, {{"at", "master"}});
    return at_master ? at_master : node;
  };
  auto node = registry.call("POST", {"nodes", line.name, line.verb}, line.parameters);
  for (; node && field(*node, "state") == "draining"; node = describe()) {
    show_progress(
        fmt::format("{} is withdrawn from discovery; servers that still run: {}", line.name, field(*node, "running")));
    if (!pause_while_read(std::chrono::milliseconds{200})) break;
  }
  show_progress({});
  if (!node) return fail(node.error());
  const auto state = field(*node, "state");
  if (line.action == operate_verb::nodes_drain && state != "drained") {
    return fail(errc::unavailable,
                "the drain did not finish: node '{}' is {} now, and its servers may still run; see `muster status`",
                line.name, state);
  }
  fmt::print("{}", line.writes_json ? json_line(*node) : printable(line.name + ": " + state) + '\n');
  return 0;
}

result<int> promote_replica(const command_line& line) {
  const auto promote = [&] {
    return api_client{line}.call("POST", {"replicas", line.name, "promote"}, line.parameters);
  };
  auto replicas = promote();
  // A slave may have forwarded the command to a master that had just failed. The slave has noticed the failure by now,
  // so retry once.
  if (!replicas && replicas.error().code == errc::outcome_unknown) replicas = promote();
  if (!replicas) return fail(replicas.error());
  fmt::print("{}", line.writes_json ? json_line(*replicas) : printable(line.name) + ": master\n");
  std::vector<std::string> unasked;
  for (const auto& replica : replicas->as_array()) {
    if (replica.as_object().contains("unasked")) unasked.push_back(printable(field(replica, "name")));
  }
  if (!unasked.empty()) {
    print_warning(line.program,
                  fmt::format("these replicas could not be asked, and may have changes that the new master lacks: {}",
                              fmt::join(unasked, ", ")));
  }
  return 0;
}

result<int> rejoin_replica(const command_line& line) {
  const auto replicas = api_client{line}.call("POST", {"replicas", line.name, "rejoin"});
  if (!replicas) return fail(replicas.error());
  const auto text = printable(line.name) +
                    ": rejoined as a slave; its previous data is saved in the newest subdirectory before-rejoin-N of "
                    "its database directory\n";
  fmt::print("{}", line.writes_json ? json_line(*replicas) : text);
  return 0;
}

result<int> change_takeover(const command_line& line) {
  const auto replicas = api_client{line}.call("POST", {"takeover", line.verb});
  if (!replicas) return fail(replicas.error());
  fmt::print("{}", line.writes_json ? json_line(*replicas) : fmt::format("takeover: {}d\n", line.verb));
  return 0;
}

result<int> remove_item(const command_line& line, std::string_view route, std::string_view outcome) {
  const auto remaining = api_client{line}.call("DELETE", {route, line.name});
  if (!remaining) return fail(remaining.error());
  fmt::print("{}", line.writes_json ? json_line(*remaining) : fmt::format("{}: {}\n", printable(line.name), outcome));
  return 0;
}

result<int> forget_node(const command_line& line) {
  const api_client registry{line};
  auto nodes = registry.find({"nodes", line.name}, "DELETE");
  const bool was_known = nodes && !nodes->is_null();
  if (nodes && !was_known) nodes = registry.call("GET", {"nodes"}, {{"at", "master"}});
  if (!nodes) return fail(nodes.error());
  const auto is_named = [&](const json::value& node) { return field(node, "name") == line.name; };
  if (!was_known && std::ranges::any_of(nodes->as_array(), is_named)) {
    return fail(errc::conflict, "node '{}' still has a session, or a descriptor declares it; see `muster nodes list`",
                line.name);
  }
  const auto* const outcome = was_known ? "forgotten" : "already forgotten, or never known";
  fmt::print("{}", line.writes_json ? json_line(*nodes) : fmt::format("{}: {}\n", printable(line.name), outcome));
  return 0;
}

result<int> with_selected_servers(const command_line& line, servers_command command) {
  const api_client registry{line};
  const auto selected = registry.call("GET", {"servers"}, line.selection);
  if (!selected) return try_application(line, registry, selected.error());
  const auto& servers = selected->as_array();
  if (servers.empty()) return fail(errc::not_found, "no server matches; `muster servers list` shows the servers");
  return command(line, registry, servers);
}

result<int> apply_to_servers(const command_line& line, const api_client& registry, const json::array& servers) {
  const bool describes = line.action == operate_verb::servers_describe;
  const auto apply = [&](const std::string& id) {
    return describes ? registry.call("GET", {"servers", id})
                     : registry.call("POST", {"servers", id, line.verb}, line.parameters);
  };
  constexpr std::size_t in_flight_max = 32;
  std::deque<os::pending_call<result<json::value>>> in_flight;
  json::array answers;
  for (std::size_t i = 0; i < servers.size(); ++i, in_flight.pop_front()) {
    while (in_flight.size() < std::min(in_flight_max, servers.size() - i)) {
      in_flight.push_back(os::start_call("server", std::bind_front(apply, field(servers[i + in_flight.size()], "id"))));
    }
    const auto id = printable(field(servers[i], "id"));
    show_progress(fmt::format("{} {} ({} of {}) ...", line.verb, id, i + 1, servers.size()));
    auto answer = in_flight.front().get();
    show_progress({});
    if (!answer) {
      print_error(line.program, fmt::format("{}: {}", id, printable(answer.error().message)));
      continue;
    }
    if (!line.writes_json && describes) fmt::print("{}{}", i == 0 ? "" : "\n", detail_view(*answer));
    if (!line.writes_json && !describes) fmt::print("{}: {}\n", id, printable(state_text(*answer)));
    if (line.action == operate_verb::servers_stop) warn_of_next_start(line, *answer);
    if (line.action == operate_verb::servers_enable) warn_of_drain(line, *answer);
    answers.push_back(*std::move(answer));
  }
  if (line.writes_json) fmt::print("{}", json_line(answers));
  return answers.size() == servers.size() ? 0 : 1;
}

}  // namespace muster::apps::operate
