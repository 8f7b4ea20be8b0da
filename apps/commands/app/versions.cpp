// `muster app history`, `rollouts` and `rollback`.

#include <algorithm>

#include <fmt/ranges.h>
#include <boost/json/value_to.hpp>

#include "apps/commands/app/commands.hpp"
#include "apps/commands/app/outline.hpp"
#include "apps/commands/app/registry_access.hpp"
#include "apps/commands/operate/rollout_follower.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/unreachable_servers.hpp"
#include "apps/commands/operate/views.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::apps::app {
namespace {

namespace json = boost::json;
using operate::field;

std::string rollback_note(const json::value& version) {
  if (field(version, "rollback_to").empty()) return {};
  const auto targets = value_to<std::vector<std::uint64_t>>(version.at("rollback_to"));
  return targets.empty() ? "rollback" : fmt::format("rollback to version {}", fmt::join(targets, " = "));
}

std::string history_text(const json::array& versions) {
  const bool has_commands = !versions.back().at("command").is_null();
  operate::table rows{{{"VERSION"}, {"DEPLOYED"}, {"BY"}}};
  const bool has_rollbacks = !std::ranges::all_of(versions, &std::string::empty, rollback_note);
  if (has_rollbacks) rows.back().push_back({"NOTE"});
  if (has_commands) rows.back().push_back({"COMMAND"});
  for (const auto& version : versions) {
    const auto number = field(version, "version") + (version.at("current").as_bool() ? " (current)" : "");
    rows.push_back({{number}, {field(version, "deployed")}, {printable(field(version, "deployed_by"))}});
    if (has_rollbacks) rows.back().push_back({rollback_note(version)});
    if (!has_commands) continue;
    const auto& command = version.at("command");
    const auto words = command.is_null() ? std::vector<std::string>{} : value_to<std::vector<std::string>>(command);
    rows.back().push_back({printable(fmt::to_string(fmt::join(words, " ")))});
  }
  return operate::aligned(rows);
}

std::string rollouts_text(const json::array& rollouts) {
  std::string out;
  for (const auto& rollout : rollouts) {
    out += fmt::format("{}  {} by {}: {}\n", field(rollout, "begun"), field(rollout, "kind"),
                       printable(field(rollout, "begun_by")), field(rollout, "state"));
    const auto cause = field(rollout, "failure");
    if (!cause.empty()) out += fmt::format("  {}\n", printable(cause));
    for (const auto& step : rollout.at("steps").as_array()) {
      for (const auto& failure : step.at("failures").as_array()) {
        if (failure.as_string() != cause) out += fmt::format("  {}\n", printable(failure.as_string()));
      }
    }
    if (const auto ids = operate::left_out_text(rollout); !ids.empty()) out += fmt::format("  left out: {}\n", ids);
  }
  return out.empty() ? "No rollouts.\n" : out;
}

/// Requests the rollback and waits for it, unless this is a dry run. Returns a summary of what it changes.
result<json::value> request_rollback(const app_command_line& line, const grid_connection& grid) {
  operate::pairs parameters;
  if (!line.version.empty()) parameters.emplace_back("version", line.version);
  if (line.starts_first || line.stops_first) {
    parameters.emplace_back("start-first", line.starts_first ? "true" : "false");
  }
  // Fetch the summary of the changes before starting the rollback. If the master fails and a new one completes the
  // rollback, the POST below returns no summary.
  auto change = grid.call_route("GET", {"applications", line.name, "rollback"}, parameters);
  if (!change || line.is_dry_run) return change;
  change->as_object().erase("changes");

  parameters.append_range(rollout_parameters(line));
  const auto id = operate::new_rollout_id(grid.call_route("GET", {"replicas"}));
  if (!id.empty()) parameters.emplace_back("rollout", id);
  const auto ask = [&] {
    return grid.call_route("POST", {"applications", line.name, "rollback"}, parameters)
        .transform([&](json::value answer) { *change = std::move(answer); });
  };
  operate::rollout_follower follower{line.properties, {line.program, line.name, id}};
  return follower.await([&] { return with_progress(grid, line.name, ask); }).and_then([&] { return change; });
}

std::string rollback_text(const json::value& change, bool is_dry_run) {
  const auto name = printable(field(change, "name"));
  if (field(change, "outcome") == "unchanged") {
    return fmt::format("application '{}' already matches version {}\n", name, field(change, "version"));
  }
  return fmt::format("application '{}' {}rolled back to version {}\n{}{}", name, is_dry_run ? "would be " : "",
                     field(change, "version"), servers_text(change.at("servers").as_object()),
                     is_dry_run ? changes_text(change.at("changes").as_array()) : "");
}

}  // namespace

void show_history(const app_command_line& line, report& out) {
  registry_access access{line, grid::ice::admin_client::purpose::for_reading};
  const auto& name = line.name;
  const auto versions = access.connect().and_then(
      [&](const grid_connection* grid) { return grid->call_route("GET", {"applications", name, "versions"}); });
  if (!versions) return out.add_error(versions.error());
  out.add({{"name", grid::front_end::api::to_json_text(name)}, {"versions", *versions}},
          history_text(versions->as_array()));
}

void show_rollouts(const app_command_line& line, report& out) {
  registry_access access{line, grid::ice::admin_client::purpose::for_reading};
  const auto rollouts = access.connect().and_then(
      [&](const grid_connection* grid) { return grid->call_route("GET", {"rollouts"}, {{"app", line.name}}); });
  if (!rollouts) return out.add_error(rollouts.error());
  out.add({{"name", grid::front_end::api::to_json_text(line.name)}, {"rollouts", *rollouts}},
          rollouts_text(rollouts->as_array()));
}

void roll_back(const app_command_line& line, report& out) {
  registry_access access{line, grid::ice::admin_client::purpose::for_writing};
  const operate::unreachable_servers unreachable{std::bind_front(&registry_access::read_list, &access),
                                                 {{"app", line.name}}};
  auto answer = access.connect().and_then([&](const grid_connection* grid) { return request_rollback(line, *grid); });
  if (!answer) return out.add_error(answer.error());
  auto& change = *answer;
  if (line.is_dry_run && !line.is_forced && !change.at("deletes_data_of").as_array().empty()) {
    out.warn("servers or IceBox services lose their data by this rollback, so it needs --force");
  }
  change.as_object()["dry_run"] = line.is_dry_run;
  out.add(change.as_object(), rollback_text(change, line.is_dry_run));
  for (const auto& warning : unreachable.removal_warnings()) out.warn(warning);
}

}  // namespace muster::apps::app
