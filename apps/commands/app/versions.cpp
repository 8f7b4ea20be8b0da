// `muster app history` and `muster app rollback`.

#include <fmt/ranges.h>
#include <boost/json/value_to.hpp>

#include "apps/commands/app/commands.hpp"
#include "apps/commands/app/outline.hpp"
#include "apps/commands/app/registry_access.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::apps::app {
namespace {

namespace json = boost::json;
using operate::field;

std::string history_text(const json::array& versions) {
  const bool has_commands = !versions.back().at("command").is_null();
  operate::table rows{{{"VERSION"}, {"DEPLOYED"}, {"BY"}}};
  if (has_commands) rows.back().push_back({"COMMAND"});
  for (const auto& version : versions) {
    const auto number = field(version, "version") + (version.at("current").as_bool() ? " (current)" : "");
    rows.push_back({{number}, {field(version, "deployed")}, {printable(field(version, "deployed_by"))}});
    if (!has_commands) continue;
    const auto& command = version.at("command");
    const auto words = command.is_null() ? std::vector<std::string>{} : value_to<std::vector<std::string>>(command);
    rows.back().push_back({printable(fmt::to_string(fmt::join(words, " ")))});
  }
  return operate::aligned(rows);
}

std::string rollback_text(const json::value& change, bool is_dry_run) {
  const auto name = printable(field(change, "name"));
  if (field(change, "outcome") == "unchanged") {
    return fmt::format("application '{}' is as in version {} already\n", name, field(change, "version"));
  }
  return fmt::format("application '{}' {}rolled back to version {}\n{}{}", name, is_dry_run ? "would be " : "",
                     field(change, "version"), servers_text(change.at("servers").as_object()),
                     is_dry_run ? changes_text(change.at("changes").as_array()) : "");
}

}  // namespace

void show_history(const config::app_command_line& line, report& out) {
  registry_access access{line, ice::admin_client::purpose::for_reading};
  const auto& name = line.name;
  const auto versions = access.connect().and_then([&](const grid_connection* grid) {
    return grid->call_route("GET", {"applications", name, "versions"});
  });
  if (!versions) return out.add_error(versions.error());
  out.add({{"name", api::to_json_text(name)}, {"versions", *versions}}, history_text(versions->as_array()));
}

void roll_back(const config::app_command_line& line, report& out) {
  registry_access access{line, ice::admin_client::purpose::for_writing};
  const auto connection = access.connect();
  if (!connection) return out.add_error(connection.error());
  const auto& name = line.name;
  auto parameters = line.is_dry_run ? operate::pairs{} : rollout_parameters(line);
  if (!line.version.empty()) parameters.emplace_back("version", line.version);
  json::value change;
  const auto ask = [&] {
    return (*connection)
        ->call_route(line.is_dry_run ? "GET" : "POST", {"applications", name, "rollback"}, parameters)
        .map([&](json::value answer) { change = std::move(answer); });
  };
  if (const auto done = line.is_dry_run ? ask() : with_progress(**connection, name, ask); !done) {
    return out.add_error(done.error());
  }
  if (line.is_dry_run && !line.is_forced && !change.at("deletes_data_of").as_array().empty()) {
    out.warn("this rollback deletes data, so it needs --force");
  }
  change.as_object()["dry_run"] = line.is_dry_run;
  out.add(change.as_object(), rollback_text(change, line.is_dry_run));
}

}  // namespace muster::apps::app
