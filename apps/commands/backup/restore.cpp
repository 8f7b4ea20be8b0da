#include <unistd.h>
#include <array>
#include <csignal>
#include <cstdio>
#include <functional>
#include <map>
#include <set>

#include <fmt/ranges.h>

#include "apps/commands/backup/commands.hpp"
#include "apps/commands/backup/download.hpp"
#include "apps/commands/backup/restorer.hpp"
#include "apps/commands/operate/unreachable_servers.hpp"
#include "apps/common/print_result.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/catalog/rollout.hpp"
#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/grid/registry/replica/database_content.hpp"
#include "muster/grid/replication/store/database_tools.hpp"

namespace muster::apps::backup {
namespace {

using grid::catalog::transfer::restore_step;

constexpr std::array step_kind_names{"application", "object", "external node"};
constexpr std::array step_verbs{"add", "change", "remove", "skip"};

result<grid::catalog::state> read_saved_state(const std::string& folder) {
  grid::registry::database_content content;
  if (const auto read = grid::replication::visit_database(folder, content); !read) return fail(read.error());
  if (!content.decoded_meta().history.has_database()) {
    return fail(
        errc::not_found,
        "'{}' contains no backup of a grid; give a directory written by `muster backup save` or `muster db backup`",
        folder);
  }
  return content.take_state();
}

result<grid::catalog::state> read_current_state(const operate::api_client& master) {
  download data{master};
  if (const auto begun = data.begin(/*may_be_stale=*/false); !begun) return fail(begun.error());
  grid::catalog::loader rows;
  const auto read = data.read(std::bind_front(&grid::catalog::loader::add, &rows));
  data.end(/*is_saved=*/false);
  return read.and_then([&] { return rows.finish(); });
}

/// Returns the servers that a step of the restore adds, or whose descriptor it changes.
std::vector<grid::catalog::descriptor::server_entry> servers_deployed_by(const restore_step& step,
                                                                         const grid::catalog::state& current) {
  const auto* first = step.changes.empty() ? nullptr : &step.changes.front();
  const auto* added = std::get_if<grid::catalog::add_application>(first);
  const auto* changed = std::get_if<grid::catalog::sync_application>(first);
  if (added == nullptr && changed == nullptr) return {};
  auto servers =
      grid::catalog::descriptor::expand_application(*(added != nullptr ? added->descriptor : changed->descriptor))
          .servers;
  std::erase_if(servers, [&](const auto& server) {
    const auto* now = current.find_server(server.id);
    return now != nullptr && now->entry == server;
  });
  return servers;
}

std::vector<std::string> deployments_of(const restore_step& step, const grid::catalog::state& current) {
  std::vector<std::string> out;
  for (const auto& server : servers_deployed_by(step, current)) out.push_back(server.id + " on " + server.node);
  return out;
}

/// Fails if this step of the restore cannot be a rolling update, and would therefore stop running servers all at once.
/// Only a rolling update protects the last instance of a service.
result<void> check_rolls_running_servers(const restore_step& step, const grid::catalog::state& current,
                                         const operate::api_client& master) {
  const auto* sync =
      step.changes.empty() ? nullptr : std::get_if<grid::catalog::sync_application>(&step.changes.front());
  if (sync == nullptr) return {};
  const auto& before = *current.find_application(step.subject)->owned;
  const auto after = grid::catalog::descriptor::expand_application(*sync->descriptor);
  const auto can_roll = grid::catalog::check_can_roll(before, after);
  if (can_roll) return {};
  const auto servers = master.call("GET", {"servers"}, {{"app", step.subject}});
  if (!servers) return fail(servers.error());
  const auto difference = grid::catalog::descriptor::difference_of(before, after);
  for (const auto& server : servers->as_array()) {
    const auto id = operate::field(server, "id");
    const bool stops = !std::ranges::contains(difference.untouched, id) || operate::field(server, "outdated") == "true";
    if (!stops || operate::field(server, "state") != "active") continue;
    return fail(errc::conflict, "application '{}': {}; to stop its changed servers all at once, add --allow-down",
                step.subject, can_roll.error().message);
  }
  return {};
}

/// Fails if the restore would remove entries without `--force`, or could cause an outage without `--allow-down`. Moving
/// a server to a dead node needs `--allow-down`, because the server would stop on its present node and start nowhere.
result<void> check_consent(std::span<const restore_step> steps, const grid::catalog::state& current,
                           const operate::command_line& line, const operate::api_client& master) {
  if (!option_of(line, "force") && std::ranges::any_of(steps, &restore_step::removes)) {
    return fail(errc::conflict,
                "the restore would remove entries that are not in the backup, and such removals need --force; to "
                "restore one application and remove no other, use --app");
  }
  if (option_of(line, "allow-down")) return {};
  std::set<std::string> absent;
  for (const auto& step : steps) {
    if (auto rolls = check_rolls_running_servers(step, current, master); !rolls) return rolls;
    for (const auto& server : servers_deployed_by(step, current)) absent.insert(server.node);
  }
  const auto nodes = master.call("GET", {"nodes"});
  if (!nodes) return fail(nodes.error());
  for (const auto& node : nodes->as_array()) {
    if (operate::field(node, "state") == "up") absent.erase(operate::field(node, "name"));
  }
  if (absent.empty()) return {};
  return fail(errc::conflict,
              "servers cannot run on '{}' now, because these nodes are not up (see `muster nodes list`); to restore "
              "anyway, add --allow-down, which also accepts an outage while the last instance of a service restarts",
              fmt::join(absent, "', '"));
}

void print_steps(std::span<const restore_step> steps, const grid::catalog::state& current) {
  // The most entries to print for each action and kind of entry. Applications are always listed in full.
  constexpr std::size_t lines_max = 20;
  std::map<std::pair<std::string_view, std::string_view>, std::size_t> counts;
  for (const auto& step : steps) {
    const char* verb = step_verbs.at(static_cast<std::size_t>(step.verb));
    const char* kind = step_kind_names.at(static_cast<std::size_t>(step.subject_kind));
    if (step.subject_kind != restore_step::kind::application && ++counts[{verb, kind}] > lines_max) continue;
    auto text = fmt::format("{} {} {}", verb, kind, step.subject);
    if (const auto servers = deployments_of(step, current); !servers.empty()) {
      text += fmt::format("; deploys {}", fmt::join(servers, ", "));
    }
    if (!step.removed_parts.empty()) text += fmt::format("; removes {}", fmt::join(step.removed_parts, ", "));
    fmt::print("{}\n", printable(text));
  }
  for (const auto& [what, count] : counts) {
    if (count > lines_max) fmt::print("{} {} more {}s; --json lists all\n", what.first, count - lines_max, what.second);
  }
}

boost::json::object steps_json(std::span<const restore_step> steps, const grid::catalog::state& current) {
  boost::json::array out;
  for (const auto& step : steps) {
    out.emplace_back(boost::json::object{{"action", step_verbs.at(static_cast<std::size_t>(step.verb))},
                                         {"kind", step_kind_names.at(static_cast<std::size_t>(step.subject_kind))},
                                         {"name", grid::front_end::api::to_json_text(step.subject)},
                                         {"deploys", grid::front_end::api::texts_json(deployments_of(step, current))},
                                         {"removes", grid::front_end::api::texts_json(step.removed_parts)}});
  }
  return {{"differences", std::move(out)}};
}

/// Returns the problems of the backup's servers that cannot run now. Without this check, a repeated restore would
/// report success: the descriptor of a failed server is already stored, so the restore finds nothing to change or wait
/// for.
result<std::vector<std::string>> failures_of_servers(const grid::catalog::state& saved,
                                                     const operate::command_line& line,
                                                     const operate::api_client& master) {
  using operate::field;
  const auto problems = master.call("GET", {"problems"}, {{"at", "master"}});
  if (!problems) return fail(problems.error());
  std::vector<std::string> out;
  for (const auto& problem : problems->as_array()) {
    const auto kind = field(problem, "kind");
    if (!kind.starts_with("server_") && kind != "installation_failed") continue;
    const auto server = master.call("GET", {"servers", field(problem, "subject")}, {{"at", "master"}});
    if (!server) continue;  // the problem is about a node, or about a server that was just removed
    const auto name = field(*server, "application");
    if (saved.find_application(name) == nullptr || option_of(line, "app").value_or(name) != name) continue;
    // A problem stays listed for a few seconds after the server recovers, so check the server itself. As in a rollout,
    // it counts as healthy once it has run for a second.
    const bool passes = field(*server, "state") == "active" && field(*server, "uptime_s") != "0" &&
                        field(*server, "check_failure").empty();
    if (!passes) out.push_back(field(problem, "message"));
  }
  return out;
}

extern "C" void report_interrupted_restore(int signal) {
  constexpr char text[] =
      "muster backup restore: interrupted, so the restore is incomplete; repeat the command\n";  // NOLINT(*-c-arrays)
  (void)!::write(STDERR_FILENO, text, sizeof text - 1);
  ::_exit(128 + signal);
}

}  // namespace

result<int> restore(const operate::command_line& line, const operate::api_client& registry) {
  const auto saved = read_saved_state(line.name);
  const auto current = saved ? read_current_state(registry) : fail(saved.error());
  const auto steps =
      current ? grid::catalog::transfer::plan_restore(*current, *saved, option_of(line, "app")) : fail(current.error());
  if (!steps) return fail(steps.error().code, "{}; nothing has changed", steps.error().message);
  for (const int signal : {SIGINT, SIGTERM}) (void)std::signal(signal, report_interrupted_restore);
  line.writes_json ? print_result(/*writes_json=*/true, steps_json(*steps, *current), /*text=*/{})
                   : print_steps(*steps, *current);
  (void)std::fflush(stdout);

  const auto consent = check_consent(*steps, *current, line, registry);
  std::string summary = "restored";
  if (steps->empty()) {
    summary = "nothing differs";
  } else if (option_of(line, "dry-run")) {
    summary = (consent ? "" : printable(consent.error().message) + "; ") + "nothing has changed";
  } else if (!consent) {
    return fail(errc::conflict, "{}; nothing has changed", consent.error().message);
  } else {
    const operate::unreachable_servers unreachable{
        [&](auto list, const auto& selection) { return registry.call("GET", {list}, selection); }};
    const auto failures = carry_out(*steps, *current, registry, option_of(line, "allow-down").has_value());
    for (const auto& warning : unreachable.removal_warnings()) print_warning(line.program, warning);
    for (const auto& failure : failures) print_error(line.program, printable(failure.message));
    if (!failures.empty()) {
      return fail(errc::conflict, "the restore is incomplete; fix the errors above, and repeat the command");
    }
    if (std::ranges::count(*steps, restore_step::action::skip, &restore_step::verb) != 0) {
      return fail(errc::invalid_argument,
                  "the skipped applications are invalid in the backup; everything else is restored");
    }
  }
  const auto failing = failures_of_servers(*saved, line, registry);
  if (!failing) {
    return fail(failing.error().code, "cannot check whether the backup's servers are running: {}",
                failing.error().message);
  }
  for (const auto& message : *failing) print_warning(line.program, message);
  if (!failing->empty() && !option_of(line, "dry-run")) {
    return fail(errc::conflict,
                "the backup's data is restored, but the servers listed above are failing; see `muster status`");
  }
  if (!line.writes_json) fmt::print("{}\n", summary);
  return 0;
}

}  // namespace muster::apps::backup
