// The read-only subcommands of `muster app`: `validate`, `show`, `list` and `describe`.

#include <algorithm>
#include <ctime>
#include <map>

#include <fmt/chrono.h>

#include "apps/commands/app/commands.hpp"
#include "apps/commands/app/outline.hpp"
#include "apps/commands/app/registry_access.hpp"
#include "apps/commands/app/valid_files.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/views.hpp"
#include "muster/grid/catalog/conflicts.hpp"
#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::apps::app {
namespace {

namespace json = boost::json;

std::string count_text(std::size_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string counts_text(const grid::catalog::descriptor::contents& expanded) {
  return fmt::format("{} on {}, {}, {}", count_text(expanded.servers.size(), "server"),
                     count_text(expanded.nodes.size(), "node"), count_text(expanded.adapters.size(), "adapter"),
                     count_text(expanded.replica_groups.size(), "replica group"));
}

json::object counts_json(const grid::catalog::descriptor::contents& expanded) {
  return {{"servers", expanded.servers.size()},
          {"nodes", expanded.nodes.size()},
          {"adapters", expanded.adapters.size()},
          {"replica_groups", expanded.replica_groups.size()}};
}

std::string utc_text(std::int64_t time_ms) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}Z", fmt::gmtime(std::time_t{time_ms / 1000}));
}

json::object file_json(const valid_file& file) {
  return {{"name", grid::front_end::api::to_json_text(file.application->name)},
          {"file", grid::front_end::api::to_json_text(file.path)}};
}

// Returns a deployed application's metadata as JSON. The field `problems` explains the entries that are not in effect,
// for example because another application already uses their name.
json::object stored_json(const grid::catalog::application& stored, json::object& versions) {
  const IceGrid::ApplicationInfo& info = *stored.info;
  return {{"name", grid::front_end::api::to_json_text(stored.id())},
          {"uuid", grid::front_end::api::to_json_text(info.uuid)},
          {"version", versions[grid::front_end::api::to_json_text(stored.id())]},
          {"revision", info.revision},
          {"created", utc_text(info.createTime)},
          {"created_by", grid::front_end::api::to_json_text(info.createUser)},
          {"updated", utc_text(info.updateTime)},
          {"updated_by", grid::front_end::api::to_json_text(info.updateUser)},
          {"problems", grid::front_end::api::texts_json(stored.owned->problems)}};
}

std::string problems_text(const grid::catalog::descriptor::contents& expanded) {
  std::string text;
  for (const std::string& problem : expanded.problems) text += fmt::format("  problem: {}\n", problem);
  return text;
}

void report_application(json::object tree, const IceGrid::ApplicationDescriptor& application,
                        const grid::catalog::descriptor::contents& expanded, report& out) {
  for (auto& member : grid::front_end::api::application_json(application, expanded))
    tree[member.key()] = std::move(member.value());
  // The text output lists only the names of the templates, because the expanded servers already show their content.
  json::object tree_for_text;
  for (const auto& member : tree) {
    if (member.key().ends_with("_templates")) {
      auto& ids = tree_for_text[member.key()].emplace_array();
      for (const auto& definition : member.value().as_object()) ids.emplace_back(definition.key());
    } else if (member.key() != "name" && member.key() != "problems") {
      tree_for_text.insert(member);
    }
  }
  out.add(std::move(tree),
          fmt::format("application '{}'\n{}{}", application.name, problems_text(expanded), outline(tree_for_text)));
}

std::vector<valid_file> check_files(const app_command_line& line, report& out) {
  registry_access access{line, grid::ice::admin_client::purpose::for_reading};
  auto files = read_valid_files(line.files, access.reader_options(), out);
  if (!out.has_errors()) access.warn_of_unused_template_options(/*needs_no_registry=*/true);
  for (const valid_file& file : files) {
    // Warn if the file uses a replica group that it does not define.
    if (const auto checked = grid::catalog::check_groups_exist(/*current=*/{}, file.expanded, file.application->name);
        !checked) {
      out.warn(fmt::format("{}: {}; another application must define it", file.path, checked.error().message));
    }
  }
  return files;
}

}  // namespace

void validate_files(const app_command_line& line, report& out) {
  for (const valid_file& file : check_files(line, out)) {
    json::object summary = file_json(file);
    summary["counts"] = counts_json(file.expanded);
    out.add(std::move(summary), fmt::format("{}: application '{}' is valid: {}\n", file.path, file.application->name,
                                            counts_text(file.expanded)));
  }
}

void show_files(const app_command_line& line, report& out) {
  for (const valid_file& file : check_files(line, out)) {
    report_application(file_json(file), *file.application, file.expanded, out);
  }
}

void list_applications(const app_command_line& line, report& out) {
  registry_access access{line, grid::ice::admin_client::purpose::for_reading};
  const auto state = access.copy_applications();
  if (!state) return out.add_error(state.error());
  auto rollouts = member_of_applications(**access.connect(), "rollout");
  auto versions = member_of_applications(**access.connect(), "version");
  auto failing = member_of_applications(**access.connect(), "failing_servers");
  std::map<std::string_view, const grid::catalog::application*> by_name;
  std::size_t width = 0;
  for (const grid::catalog::application& stored : state->applications()) {
    by_name[stored.id()] = &stored;
    width = std::max(width, stored.id().size());
  }
  for (const auto& [name, stored] : by_name) {
    json::object summary = stored_json(*stored, versions);
    const auto version = operate::field(summary, "version");
    summary["counts"] = counts_json(*stored->owned);
    const auto& rollout = rollouts[grid::front_end::api::to_json_text(name)];
    summary["rollout"] = rollout;
    summary["failing_servers"] = failing[grid::front_end::api::to_json_text(name)];
    auto progress = rollout.is_null() ? "" : "; rollout " + printable(operate::rollout_text(rollout));
    if (const auto count = operate::field(summary, "failing_servers"); !count.empty() && count != "0") {
      progress += fmt::format("; {} failing", count == "1" ? "1 server is" : count + " servers are");
    }
    out.add(std::move(summary),
            fmt::format("{:<{}}  revision {} of {} by {}: {}{}{}\n{}", name, width, stored->info->revision,
                        utc_text(stored->info->updateTime), stored->info->updateUser, counts_text(*stored->owned),
                        version.empty() ? "" : "; version " + version, progress, problems_text(*stored->owned)));
  }
}

void describe_applications(const app_command_line& line, report& out) {
  registry_access access{line, grid::ice::admin_client::purpose::for_reading};
  const auto state = access.copy_applications();
  if (!state) return out.add_error(state.error());
  auto versions = member_of_applications(**access.connect(), "version");
  auto strategies = member_of_applications(**access.connect(), "strategy");
  for (const std::string& name : line.names) {
    if (const auto* stored = state->find_application(name)) {
      for (const std::string& warning : stored->owned->warnings) out.warn(warning);
      auto summary = stored_json(*stored, versions);
      summary["strategy"] = strategies[grid::front_end::api::to_json_text(name)];
      report_application(std::move(summary), stored->info->descriptor, *stored->owned, out);
    } else {
      out.add_error(
          {errc::not_found, fmt::format("application '{}' does not exist; `muster app list` shows the names", name)});
    }
  }
}

}  // namespace muster::apps::app
