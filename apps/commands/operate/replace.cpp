// `muster nodes replace`: moves the copies of `muster run` from one node to another, one program after the other. It
// stores no state of its own. Each run derives the remaining work from the grid, so the command is safe to retry.

#include <algorithm>
#include <tuple>

#include "apps/commands/app/commands.hpp"
#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/unreachable_servers.hpp"
#include "apps/commands/run/program_move.hpp"
#include "apps/common/print_result.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/duration_text.hpp"

namespace muster::apps::operate {
namespace {

/// Returns the names of the programs that use the old node. An unfinished rollout that involves the new node counts
/// too, because it may be an earlier attempt that can still be rolled back.
result<std::vector<std::string>> programs_to_move(const command_line& line) {
  const api_client grid{line};
  const auto usable = survey_grid(grid, /*name=*/"").and_then([&](const grid_survey& found) {
    return check_takes_copies(found.nodes, line.successor);
  });
  const auto applications = usable ? grid.call("GET", {"applications"}) : fail(usable.error());
  if (!applications) return fail(applications.error());
  std::vector<std::string> out;
  for (const auto& listed : applications->as_array()) {
    const auto name = field(listed, "name");
    const auto application = grid.find({"applications", name});
    if (!application) return fail(application.error());
    if (application->is_null()) continue;
    const auto* descriptor = application->as_object().if_contains("descriptor");
    if (descriptor == nullptr) return fail(errc::permission_denied, "this command needs an administrator's token");
    const auto program = read_program_application(name, *descriptor);
    const bool is_rolling = !application->at("rollout").is_null();
    if (program && (uses_node(*program, line.name) || (is_rolling && uses_node(*program, line.successor)))) {
      out.push_back(name);
    }
  }
  return out;
}

/// Reads the program after its running update has ended, whatever the outcome. A dry run does not wait.
result<grid_survey> survey_settled_program(const command_line& line, const std::string& name) {
  auto found = survey_grid(api_client{line}, name);
  if (!found || !found->running_update || has_argument(line.parameters, "dry-run")) return found;
  rollout_follower follower{line.properties, {line.program, name, found->running_update->id}};
  std::ignore = follower.await([]() -> result<void> { return fail(errc::outcome_unknown, "an update is running"); });
  return survey_grid(api_client{line}, name);
}

/// Fails if the application has parts that `muster run` cannot express, because a move would drop them.
result<void> check_not_edited(const api_client& grid, const program_application& deployed) {
  const auto difference = grid.call("POST", {"applications", "diff"}, /*parameters=*/{}, descriptor_text(deployed));
  if (!difference) return fail(difference.error());
  if (difference->at("changes").as_array().empty()) return {};
  return fail(errc::conflict, "its descriptor has been edited, so change its nodes with `muster app sync --rolling`");
}

result<void> roll_out_move(const command_line& line, const api_client& grid, const grid_survey& found,
                           const program_application& wanted) {
  const auto id = new_rollout_id(grid.call("GET", {"replicas"}, {{"at", "master"}}));
  auto policy = line.parameters;
  policy.append_range(pairs{{"rolling", "true"},
                            {"delay", to_duration_text(found.strategy.delay)},
                            {"stable", to_duration_text(found.strategy.stable_time)},
                            {"if-tag", found.tag},
                            {"rollout", id}});
  const auto send = [&] {
    return grid.call("POST", {"applications", "sync"}, policy, descriptor_text(wanted)).transform([](const auto&) {});
  };
  return rollout_follower{line.properties, {line.program, wanted.name, id}}.await(
      [&] { return app::with_progress([&] { return grid.call("GET", {"applications"}); }, wanted.name, send); });
}

/// Moves one program, unless this is a dry run, and appends its copies on the old node to `moved`.
result<void> move_program(const command_line& line, const std::string& name, json::array& moved) {
  const auto found = survey_settled_program(line, name);
  if (!found) return fail(found.error());
  if (!found->deployed) return {};  // it has been removed meanwhile
  const auto& before = *found->deployed;
  const auto wanted = plan_move(*found, line.name, line.successor);
  if (!wanted) return fail(wanted.error());
  const api_client grid{line};
  const bool is_dry_run = has_argument(line.parameters, "dry-run");
  auto outcome = check_not_edited(grid, before);
  if (outcome && !is_dry_run) outcome = roll_out_move(line, grid, *found, *wanted);
  if (!outcome) return outcome;
  for (const auto& [number, node] : before.copies) {
    if (node != line.name) continue;
    moved.emplace_back(json::object{{"application", name}, {"server", before.server_of(number)}});
    if (line.writes_json) continue;
    fmt::print("{}: {} to '{}'{}\n", printable(before.server_of(number)), is_dry_run ? "would move" : "moved",
               printable(line.successor),
               wanted->has_second_ids != before.has_second_ids ? " as " + printable(wanted->server_of(number)) : "");
    std::ignore = std::fflush(stdout);
  }
  return {};
}

/// Returns the servers that the master still assigns to the old node. In a dry run, it leaves out those in `moved`.
result<json::array> remaining_servers(const command_line& line, const json::array& moved) {
  const auto servers = api_client{line}.call("GET", {"servers"}, {{"at", "master"}});
  if (!servers) return fail(servers.error());
  json::array out;
  for (const auto& server : servers->as_array()) {
    json::value entry = json::object{{"application", server.at("application")}, {"server", server.at("id")}};
    const bool would_move = has_argument(line.parameters, "dry-run") && std::ranges::contains(moved, entry);
    if (field(server, "node") == line.name && !would_move) out.push_back(std::move(entry));
  }
  return out;
}

}  // namespace

result<int> replace_node(const command_line& line) {
  const auto programs = programs_to_move(line);
  if (!programs) return fail(programs.error());
  const unreachable_servers unreachable{
      [&](auto list, const auto& selection) { return api_client{line}.call("GET", {list}, selection); }};
  json::array moved;
  bool has_failed = false;
  for (const auto& name : *programs) {
    const auto outcome = move_program(line, name, moved);
    if (!outcome) print_error(line.program, fmt::format("cannot move '{}': {}", name, outcome.error().message));
    has_failed |= !outcome;
  }
  for (const auto& warning : unreachable.removal_warnings()) print_warning(line.program, warning);
  const auto remaining = remaining_servers(line, moved);
  if (!remaining) return fail(remaining.error());
  for (const auto& server : *remaining) {
    const auto application = field(server, "application");
    const auto* const remedy =
        std::ranges::contains(*programs, application) ? "" : "; change its node in the application's descriptor";
    print_error(line.program, fmt::format("server '{}' of application '{}' stays on node '{}'{}",
                                          field(server, "server"), application, line.name, remedy));
  }
  print_result(line.writes_json,
               {{"moved", moved}, {"remaining", *remaining}, {"dry_run", has_argument(line.parameters, "dry-run")}},
               printable(moved.empty() ? fmt::format("This run has moved no copy from node '{}'.", line.name)
                                       : fmt::format("The programs' files and data stay on node '{}'.", line.name)) +
                   '\n');
  return has_failed || !remaining->empty() ? 1 : 0;
}

}  // namespace muster::apps::operate
