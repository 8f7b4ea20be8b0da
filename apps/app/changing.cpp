// The verbs of `muster app` that change the registry, and their dry runs.

#include <algorithm>
#include <memory>
#include <vector>

#include <fmt/ranges.h>

#include "apps/app/application_json.hpp"
#include "apps/app/commands.hpp"
#include "apps/app/outline.hpp"
#include "apps/app/registry_access.hpp"
#include "apps/app/valid_files.hpp"
#include "apps/json_text.hpp"
#include "muster/catalog/apply.hpp"
#include "muster/descriptor/difference.hpp"
#include "muster/descriptor/marshal.hpp"

namespace muster::apps::app {
namespace {

namespace json = boost::json;

/// The change of one application.
struct step {
  std::string name;
  const valid_file* after{};             ///< null for a removal
  const catalog::application* before{};  ///< null if the registry does not have the application
  descriptor::difference servers{};
};

result<std::vector<step>> steps_of(const config::app_command_line& line, const std::vector<valid_file>& files,
                                   const catalog::state& stored) {
  std::vector<step> steps;
  steps.reserve(files.size() + line.names.size());
  for (const valid_file& file : files) steps.push_back({file.application->name, &file});
  for (const std::string& name : line.names) steps.push_back({name});
  const descriptor::contents nothing;
  for (step& next : steps) {
    if (std::ranges::count(steps, next.name, &step::name) > 1) {
      return fail(errc::invalid_argument, "application '{}' is given more than once", next.name);
    }
    next.before = stored.find_application(next.name);
    next.servers = descriptor::difference_of(next.before ? *next.before->contents : nothing,
                                             next.after ? next.after->expanded : nothing);
  }
  return steps;
}

result<void> check_existence(const config::app_command_line& line, const step& next) {
  if (next.before && line.verb == config::app_verb::add) {
    return fail(errc::already_exists, "application '{}' already exists; use muster app update to replace it",
                next.name);
  }
  if (!next.before && line.verb == config::app_verb::update) {
    return fail(errc::not_found, "application '{}' does not exist; use muster app add to deploy it", next.name);
  }
  if (!next.before && line.verb == config::app_verb::remove) {
    return fail(errc::not_found, "application '{}' does not exist; muster app list shows the names", next.name);
  }
  return {};
}

/// Applies the rule of `Admin::syncApplicationWithoutRestart`: no server may need a restart, and a server may be
/// removed only if it is known to be inactive.
result<void> check_nothing_stops(const step& next, const ice::admin_client& client) {
  std::vector<std::string> stopped = next.servers.restarted;
  for (const std::string& id : next.servers.removed) {
    if (client.server_state(id) != IceGrid::ServerState::Inactive) stopped.push_back(id);
  }
  if (!stopped.empty()) {
    return fail(errc::conflict, "--no-restart refuses the change, because it would stop {}", fmt::join(stopped, ", "));
  }
  return {};
}

catalog::change change_of(const step& next) {
  if (!next.after) return catalog::remove_application{next.name};
  if (!next.before) return catalog::add_application{{}, {}, next.after->application};
  return catalog::sync_application{{}, next.after->application};
}

void report_refusal(const step& next, const error& cause, report& out) {
  out.add_error(next.after ? error{cause.code, fmt::format("{}: {}", next.after->path, cause.message)} : cause);
}

void check_on_copy(const config::app_command_line& line, const std::vector<step>& steps, catalog::state copy,
                   const ice::admin_client& client, report& out) {
  std::uint64_t serial = copy.applications().size();
  for (const step& next : steps) {
    std::vector<catalog::row> unused;
    auto accepted = check_existence(line, next);
    if (accepted && line.refuses_restarts) accepted = check_nothing_stops(next, client);
    if (accepted) accepted = catalog::apply(copy, change_of(next), ++serial, unused);
    if (!accepted) report_refusal(next, accepted.error(), out);
  }
}

result<void> send_step(const config::app_command_line& line, const step& next, const ice::admin_client& client) {
  using restarts = ice::admin_client::restarts;
  if (!next.after) return client.remove(next.name);
  if (!next.before) return client.add(*next.after->application);
  return client.sync(*next.after->application, line.refuses_restarts ? restarts::refused : restarts::allowed);
}

json::array changed_values(const step& next) {
  const json::object nothing = application_json({}, {});
  return changes_between(
      next.before ? application_json(next.before->info->descriptor, *next.before->contents) : nothing,
      next.after ? application_json(*next.after->application, next.after->expanded) : nothing);
}

const char* outcome_of(const step& next) {
  if (!next.after) return "removed";
  if (!next.before) return "added";
  const bool is_same =
      descriptor::encode(next.before->info->descriptor) == descriptor::encode(*next.after->application);
  return is_same ? "unchanged" : "updated";
}

void report_step(const config::app_command_line& line, const step& next, report& out) {
  const char* outcome = outcome_of(next);
  json::object summary{{"name", to_json_text(next.name)}, {"outcome", outcome}, {"dry_run", line.is_dry_run}};
  if (next.after) summary["file"] = to_json_text(next.after->path);
  std::string text = fmt::format("application '{}' {}{}\n", next.name, line.is_dry_run ? "would be " : "", outcome);
  json::object servers;
  const auto list = [&](const char* key, const char* label, const std::vector<std::string>& ids) {
    servers[key] = texts_json(ids);
    if (!ids.empty()) text += fmt::format("  servers {}: {}\n", label, fmt::join(ids, ", "));
  };
  list("added", "added", next.servers.added);
  list("removed", "removed, with their data", next.servers.removed);
  list("changed", "changed without a restart", next.servers.changed);
  list("restarted", "restarted", next.servers.restarted);
  list("untouched", "left alone", next.servers.untouched);
  summary["servers"] = std::move(servers);
  // Only a dry run shows the changed values of the descriptor. They may be secrets, which should not end up in the log
  // of a real deployment.
  if (line.is_dry_run) {
    summary["changes"] = changed_values(next);
    text += changes_text(summary["changes"].as_array());
  }
  out.add(std::move(summary), text);
}

}  // namespace

void change_applications(const config::app_command_line& line, report& out) {
  using purpose = ice::admin_client::purpose;
  registry_access grid{line, line.is_dry_run ? purpose::for_reading : purpose::for_writing};
  const auto files = read_valid_files(line.files, grid.reader_options(), out);
  if (out.has_errors()) return;
  const auto stored = grid.copy_applications();
  if (!stored) return out.add_error(stored.error());
  const auto steps = steps_of(line, files, *stored);
  if (!steps) return out.add_error(steps.error());
  check_on_copy(line, *steps, *stored, *grid.client(), out);
  if (out.has_errors()) return;
  for (const step& next : *steps) {
    const auto sent = line.is_dry_run ? result<void>{} : send_step(line, next, *grid.client());
    if (!sent) return report_refusal(next, sent.error(), out);
    report_step(line, next, out);
  }
}

}  // namespace muster::apps::app
