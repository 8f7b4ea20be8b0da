// The subcommands of `muster app` that change the registry, and their dry runs.

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include <fmt/ranges.h>
#include <boost/json/parse.hpp>

#include "apps/commands/app/commands.hpp"
#include "apps/commands/app/outline.hpp"
#include "apps/commands/app/registry_access.hpp"
#include "apps/commands/app/valid_files.hpp"
#include "apps/commands/operate/api_client.hpp"
#include "apps/commands/operate/rollout_follower.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/unreachable_servers.hpp"
#include "apps/commands/operate/views.hpp"
#include "muster/base/base64.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/conflicts.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/front_end/api/application_change.hpp"
#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::apps::app {
namespace {

namespace json = boost::json;

/// The change of one application.
struct planned_change {
  std::string name;
  const valid_file* after{};                   ///< null for a removal
  const grid::catalog::application* before{};  ///< null if the registry does not have the application
  grid::catalog::descriptor::difference servers{};
};

/// Returns the application's name if the command need not read the other applications, or else an empty string. The
/// master finds the conflicts with them too, but only for one change at a time, and not in a dry run.
std::string only_application(const app_command_line& line, const std::vector<valid_file>& files) {
  if (line.is_dry_run || files.size() + line.names.size() != 1) return {};
  if (files.empty()) return line.names.front();
  const auto& name = files.front().application->name;
  return grid::catalog::check_groups_exist(grid::catalog::state{}, files.front().expanded, name) ? name : "";
}

result<std::vector<planned_change>> plan_changes(const app_command_line& line, const std::vector<valid_file>& files,
                                                 const grid::catalog::state& stored) {
  std::vector<planned_change> changes;
  changes.reserve(files.size() + line.names.size());
  for (const valid_file& file : files) changes.push_back({file.application->name, &file});
  for (const std::string& name : line.names) changes.push_back({name});
  const grid::catalog::descriptor::contents empty;
  for (planned_change& change : changes) {
    if (std::ranges::count(changes, change.name, &planned_change::name) > 1) {
      return fail(errc::invalid_argument, "application '{}' is given more than once", change.name);
    }
    change.before = stored.find_application(change.name);
    change.servers = grid::catalog::descriptor::difference_of(change.before ? *change.before->owned : empty,
                                                              change.after ? change.after->expanded : empty);
  }
  return changes;
}

/// Counts the servers that still run with outdated properties as changed, because the change restarts them too.
void add_outdated_servers(planned_change& change, const grid_connection& grid) {
  auto& servers = change.servers;
  if (servers.untouched.empty()) return;
  const auto listed = grid.call_route("GET", {"servers"}, {{"app", change.name}}).value_or(json::array{});
  for (const auto& server : listed.as_array()) {
    const auto id = operate::field(server, "id");
    if (operate::field(server, "outdated") != "true" || std::erase(servers.untouched, id) == 0) continue;
    servers.changed.insert(std::ranges::lower_bound(servers.changed, id), id);
  }
}

/// Whether the master may make the change as a rolling update. Without `--rolling`, it does so if several members of a
/// group must restart.
bool may_roll(const app_command_line& line, const planned_change& change) {
  if (!change.before || line.restarts || line.refuses_restarts || line.is_forced) return false;
  return line.rolls || change.servers.changed.size() + change.servers.restarted.size() > 1;
}

/// Whether any node still has servers of this application that the registry does not know.
bool has_kept_servers(const std::string& application, const grid_connection& grid) {
  const auto is_its_own = [&](const json::value& kept) { return operate::field(kept, "application") == application; };
  const auto nodes = grid.call_route("GET", {"nodes"});
  return nodes && std::ranges::any_of(nodes->as_array(), [&](const json::value& node) {
           const auto* kept = node.as_object().if_contains("kept_servers");
           return kept != nullptr && std::ranges::any_of(kept->as_array(), is_its_own);
         });
}

result<void> check_existence(const app_command_line& line, const planned_change& change) {
  if (change.before && line.verb == app_verb::add) {
    return fail(errc::already_exists, "application '{}' already exists; use `muster app update` to replace it",
                change.name);
  }
  if (!change.before && line.verb == app_verb::update) {
    return fail(errc::not_found, "application '{}' does not exist; use `muster app add` to deploy it", change.name);
  }
  if (!change.before && line.verb == app_verb::remove) {
    return fail(errc::not_found, "application '{}' does not exist; `muster app list` shows the names", change.name);
  }
  return {};
}

/// Applies the rule of `Admin::syncApplicationWithoutRestart`: no server may need a restart, and a server may be
/// removed only if it is known to be inactive.
result<void> check_nothing_stops(const planned_change& change, const grid_connection& grid) {
  std::vector<std::string> would_stop = change.servers.restarted;
  for (const std::string& id : change.servers.removed) {
    if (!grid.is_inactive(id)) would_stop.push_back(id);
  }
  if (!would_stop.empty()) {
    return fail(errc::conflict, "--no-restart refuses the change, because it would stop {}",
                fmt::join(would_stop, ", "));
  }
  return {};
}

grid::catalog::change to_catalog_change(const planned_change& change) {
  if (!change.after) return grid::catalog::remove_application{change.name};
  if (!change.before) return grid::catalog::add_application{/*uuid=*/{}, /*edit=*/{}, change.after->application};
  return grid::catalog::sync_application{/*edit=*/{}, change.after->application};
}

void report_refusal(const planned_change& change, const error& cause, report& out) {
  out.add_error(change.after ? error{cause.code, fmt::format("{}: {}", change.after->path, cause.message)} : cause);
}

/// Tries the changes on a local copy of the registry's applications, and reports each change that fails.
void check_on_copy(const app_command_line& line, const std::vector<planned_change>& changes,
                   grid::catalog::state catalog_copy, const grid_connection& grid, report& out) {
  // Give each trial change a new serial number, because `apply` uses it as the database key of a new application. The n
  // applications in `catalog_copy` have the keys 1 to n, so continue from n + 1.
  std::uint64_t last_serial = catalog_copy.applications().size();
  for (const planned_change& change : changes) {
    if (!change.before && !change.after && has_kept_servers(change.name, grid)) continue;
    std::vector<grid::catalog::row> unused_rows;
    auto accepted = check_existence(line, change);
    if (accepted && line.refuses_restarts) accepted = check_nothing_stops(change, grid);
    if (accepted && line.rolls && change.before) {
      accepted = grid::catalog::check_can_roll(*change.before->owned, change.after->expanded);
    }
    if (accepted) accepted = grid::catalog::apply(catalog_copy, to_catalog_change(change), ++last_serial, unused_rows);
    if (!accepted) report_refusal(change, accepted.error(), out);
  }
}

/// Checks the `<target>` names on the command line. They apply to all files, so a name is unknown only if no file
/// defines it.
void check_targets(const app_command_line& line, const std::vector<planned_change>& changes, report& out) {
  for (const planned_change& change : changes) {
    if (!change.after) continue;
    auto unknown = change.after->unknown_targets;
    for (const planned_change& other : changes) {
      std::erase_if(unknown,
                    [&](const auto& one) { return std::ranges::count(other.after->unknown_targets, one) == 0; });
    }
    const auto intended = grid::front_end::api::check_unknown_targets(unknown, change.before, change.after->expanded);
    if (intended) continue;
    line.verb == app_verb::diff ? out.warn(intended.error().message) : report_refusal(change, intended.error(), out);
  }
}

/// Refuses changes by which servers would lose their data. The command checks this itself, so that it also protects
/// the servers of IceGrid's registry, and those of a master that does not know the rule.
void check_data_loss(const app_command_line& line, const std::vector<planned_change>& changes, report& out) {
  for (const planned_change& change : changes) {
    if (!change.after || line.allows_data_loss) continue;
    const auto lost =
        grid::front_end::api::lost_data(change.before, *change.after->application, change.after->expanded);
    const auto harmless = grid::front_end::api::check_no_data_lost(lost, "--allow-data-loss");
    if (harmless) continue;
    line.is_dry_run ? out.warn(harmless.error().message) : report_refusal(change, harmless.error(), out);
  }
}

/// Advises a retry if the master cannot confirm that its data is current. The errors reported so far may then be caused
/// by an unacknowledged change, such as an earlier attempt at the same command.
void report_if_unconfirmed(const grid_connection& grid, report& out) {
  const auto answer = grid.call({"GET", "/api/v1/applications?consistent=true"});
  // Ignore a 4xx status or a failed call, because IceGrid does not support consistent reads.
  if (!answer || answer->status < 500) return;
  json::error_code damage;
  out.add_error({errc::unavailable, "the errors above may be based on unconfirmed data, so try again: " +
                                        operate::field(json::parse(answer->body, damage), "error")});
}

/// Takes the `--delay` and `--stable` that `line` omits from the application's stored update strategy.
app_command_line with_stored_strategy(app_command_line line, const std::string& name, const grid_connection& grid) {
  const auto application = grid.call_route("GET", {"applications", name});
  const auto* strategy = application ? application->as_object().if_contains("strategy") : nullptr;
  if (strategy == nullptr) return line;
  if (line.delay.empty()) line.delay = operate::field(*strategy, "delay");
  const auto stable_time = operate::field(*strategy, "stable");
  if (line.stable_time.empty() && stable_time != "0s") line.stable_time = stable_time;
  return line;
}

/// The id of a running rollout that makes exactly this change, or an empty string.
std::string find_same_rollout(const app_command_line& line, const valid_file& file, const grid_connection& grid) {
  const auto application = grid.call_route("GET", {"applications", file.application->name});
  const auto target = application ? operate::rollout_target_of(*application) : std::nullopt;
  const auto timed = with_stored_strategy(line, file.application->name, grid);
  grid::catalog::update_strategy wanted;
  wanted.delay = parse_duration(timed.delay).value_or(wanted.delay);
  wanted.stable_time = parse_duration(timed.stable_time).value_or(wanted.stable_time);
  if (!target || !target->has_timing_of(wanted)) return {};
  return target->descriptor.as_object() == grid::front_end::api::application_json(*file.application, file.expanded)
             ? target->id
             : "";
}

result<void> send_rolling_change(const app_command_line& line, const planned_change& change, const std::string& id,
                                 registry_access& access) {
  const auto& grid = **access.connect();
  operate::rollout_follower follower{line.properties, {line.program, change.name, id}};
  auto outcome = follower.await_or_join(
      [&] { return with_progress(grid, change.name, [&] { return grid.send(to_catalog_change(change), line, id); }); },
      [&] { return find_same_rollout(line, *change.after, grid); });
  if (!outcome || follower.record().is_null()) return outcome;
  access.disconnect();
  return access.connect().transform([](const auto*) {});
}

/// Sends the change to the registry. `access` must be connected. After a success it is still connected, perhaps to a
/// new master.
result<void> send_change(const app_command_line& line, const planned_change& change, registry_access& access) {
  const auto& grid = **access.connect();
  if (may_roll(line, change)) {
    const auto id = operate::new_rollout_id(grid.call_route("GET", {"replicas"}));  // empty at IceGrid's registry
    if (line.rolls) return send_rolling_change(with_stored_strategy(line, change.name, grid), change, id, access);
    if (!id.empty()) return send_rolling_change(line, change, id, access);
  }
  const auto send = [&] { return grid.send(to_catalog_change(change), line, /*rollout_id=*/{}); };
  auto outcome = line.waits || line.rolls ? with_progress(grid, change.name, send) : send();
  if (!outcome && outcome.error().code == errc::outcome_unknown) {
    outcome.error().message += "; the change may have been made, so check with `muster app list`";
  }
  return outcome;
}

/// Sends the change, unless this is a dry run, and updates its list of restarted servers. It compares process ids to
/// find out which of the servers with changed properties have restarted.
result<void> carry_out(const app_command_line& line, planned_change& change, registry_access& access) {
  auto& servers = change.servers;
  std::map<std::string, int> pids;
  for (const std::string& id : servers.changed) {
    if (const int pid = line.refuses_restarts ? 0 : (*access.connect())->pid_of(id); pid != 0) pids.emplace(id, pid);
  }
  if (auto sent = line.is_dry_run ? result<void>{} : send_change(line, change, access); !sent) return sent;
  const auto& grid = **access.connect();
  for (const auto& [id, pid] : pids) {
    if (!line.is_dry_run && grid.pid_of(id) == pid) continue;
    std::erase(servers.changed, id);
    servers.restarted.insert(std::ranges::lower_bound(servers.restarted, id), id);
  }
  return {};
}

void warn_of_unseen_nodes(const std::vector<valid_file>& files, const grid_connection& grid, report& out) {
  const auto seen = grid.seen_nodes();
  if (!seen) return;
  for (const valid_file& file : files) {
    std::set<std::string> unseen;
    for (const auto& server : file.expanded.servers) unseen.insert(server.node);
    for (const std::string& node : *seen) unseen.erase(node);
    for (const std::string& node : unseen) {
      out.warn(
          fmt::format("{}: the registry has not seen a node '{}'; its servers run once it connects", file.path, node));
    }
  }
}

/// Warns of nodes that are down. The report lists their servers as changed, although these may still run as before.
void warn_of_down_nodes(const planned_change& change, const grid_connection& grid, report& out) {
  if (!change.after) return;
  std::set<std::string> ids{change.servers.changed.begin(), change.servers.changed.end()};
  ids.insert(change.servers.restarted.begin(), change.servers.restarted.end());
  std::set<std::string> affected;
  for (const auto& server : change.after->expanded.servers) {
    if (ids.contains(server.id)) affected.insert(server.node);
  }
  if (affected.empty()) return;
  const auto seen = grid.seen_nodes();
  const auto nodes = grid.call_route("GET", {"nodes"});
  if (!seen || !nodes) return;  // IceGrid does not have this API
  for (const auto& node : nodes->as_array()) {
    const auto name = operate::field(node, "name");
    if (operate::field(node, "state") == "down" && affected.contains(name) && std::ranges::count(*seen, name) != 0) {
      out.warn(
          fmt::format("node '{}' is down; its servers get the change when it reconnects, and may restart then", name));
    }
  }
}

/// Warns if the change hides registered instances. Except in a dry run, the master rejects such a change unless the
/// operator has accepted that. IceGrid's registry lacks the route.
void warn_of_hiding(const app_command_line& line, const planned_change& change, const grid_connection& grid,
                    report& out) {
  if (!change.after || (!line.is_dry_run && !line.allows_down_nodes)) return;
  const grid::catalog::change sync = grid::catalog::sync_application{/*edit=*/{}, change.after->application};
  const auto checked = operate::call_route(std::bind_front(&grid_connection::call, &grid), "POST", {"changes", "check"},
                                           /*parameters=*/{}, bytes_to_base64(grid::catalog::encode(sync)));
  if (const auto hidden = checked ? operate::field(*checked, "hides") : ""; !hidden.empty()) out.warn(hidden);
}

/// Checks for unfinished rollouts before any file is deployed. The master checks this too, but one file at a time.
void check_rollouts(const app_command_line& line, const std::vector<planned_change>& changes,
                    const grid_connection& grid, report& out) {
  for (const planned_change& change : changes) {
    const auto listed = list_with_application(grid, change.name).value_or(json::array{});
    const auto rollout = rollout_in(listed.as_array(), std::string{grid::front_end::api::to_json_text(change.name)});
    if (rollout.is_null()) continue;
    if (may_roll(line, change) && !find_same_rollout(line, *change.after, grid).empty()) continue;  // this is a retry
    const auto found = fmt::format("application '{}' has an unfinished rollout ({})", change.name,
                                   printable(operate::rollout_text(rollout)));
    const bool needs_force = change.after != nullptr && !line.is_forced && operate::field(rollout, "running") == "true";
    if (!needs_force) {
      // Warn that more servers may restart than this command lists. The list is computed from the stored descriptor,
      // but during a rollout some servers run another version.
      out.warn(found + "; this change cancels the rollout, and may restart more servers than this command lists");
    } else if (line.is_dry_run) {
      out.warn(found + "; until it ends, this change needs --force");
    } else {
      report_refusal(
          change,
          {errc::conflict, found + "; wait for it to finish, roll it back with `muster app undo`, or add --force"},
          out);
    }
  }
}

void report_change(const app_command_line& line, const planned_change& change, report& out) {
  const auto* after = change.after ? change.after->application.get() : nullptr;
  const char* outcome = grid::front_end::api::outcome_of(change.before, after);
  json::object summary{
      {"name", grid::front_end::api::to_json_text(change.name)}, {"outcome", outcome}, {"dry_run", line.is_dry_run}};
  if (change.after) summary["file"] = grid::front_end::api::to_json_text(change.after->path);
  std::string text = fmt::format("application '{}' {}{}\n", change.name, line.is_dry_run ? "would be " : "", outcome);
  summary["servers"] = grid::front_end::api::servers_json(change.servers);
  text += servers_text(summary["servers"].as_object());
  // Print the changed values only in a dry run. They may be secrets, which should stay out of deployment logs.
  if (line.is_dry_run) {
    summary["changes"] = grid::front_end::api::changed_values(change.before, after);
    text += changes_text(summary["changes"].as_array());
  }
  out.add(std::move(summary), text);
}

}  // namespace

void change_applications(const app_command_line& line, report& out) {
  using purpose = grid::ice::admin_client::purpose;
  registry_access access{line, line.is_dry_run ? purpose::for_reading : purpose::for_writing};
  auto files = read_valid_files(line.files, access.reader_options(), out);
  if (out.has_errors()) return;
  access.warn_of_unused_template_options(/*needs_no_registry=*/false);
  const auto stored = access.copy_applications(only_application(line, files));
  if (!stored) return out.add_error(stored.error());
  const auto& grid = **access.connect();
  for (valid_file& file : files)
    grid::front_end::api::adopt_defaults_of_ice_38(*file.application, file.expanded, *stored);
  auto changes = plan_changes(line, files, *stored);
  if (!changes) return out.add_error(changes.error());
  for (planned_change& change : *changes) {
    if (!line.refuses_restarts) add_outdated_servers(change, grid);
  }
  check_on_copy(line, *changes, *stored, grid, out);
  if (!out.has_errors()) check_targets(line, *changes, out);
  if (!out.has_errors() && !line.rolls) check_rollouts(line, *changes, grid, out);
  if (!out.has_errors()) check_data_loss(line, *changes, out);
  if (out.has_errors() && !line.is_dry_run) report_if_unconfirmed(grid, out);
  if (out.has_errors()) return;
  warn_of_unseen_nodes(files, grid, out);
  for (planned_change& change : *changes) {
    const operate::unreachable_servers unreachable{std::bind_front(&registry_access::read_list, &access),
                                                   {{"app", change.name}}};
    warn_of_hiding(line, change, **access.connect(), out);
    if (const auto done = carry_out(line, change, access); !done) return report_refusal(change, done.error(), out);
    report_change(line, change, out);
    if (!line.allows_down_nodes) warn_of_down_nodes(change, **access.connect(), out);
    for (const auto& warning : unreachable.removal_warnings()) out.warn(warning);
  }
}

}  // namespace muster::apps::app
