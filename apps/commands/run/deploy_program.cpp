// `muster run`: finds the grid, deploys the program as an application, and reports how its copies are doing.

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <thread>
#include <tuple>

#include "apps/commands/app/commands.hpp"
#include "apps/commands/operate/api_client.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/run/placement.hpp"
#include "apps/commands/run/program_descriptor.hpp"
#include "apps/common/print_result.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/ascii.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::apps {
namespace {

using operate::field;

constexpr std::chrono::seconds agent_start_timeout{10};
/// An agent that answers may still lack its token, its node, or the newest reports of other nodes.
constexpr std::chrono::seconds agent_settle_timeout{3};

void pause_between_polls() {
  std::this_thread::sleep_for(std::chrono::milliseconds{20});  // tidy: allow, because it polls another process
}

/// What the grid has before the change, and what it should have afterwards.
struct starting_point {
  std::unique_ptr<operate::api_client> grid;
  std::optional<program_application> deployed{};
  program_application wanted{};
};

std::string obstacle_of(const boost::json::value& node) {
  if (const auto state = field(node, "state"); state != "up") return "is " + state;
  const auto runs_programs = field(node, "runs_programs");
  if (runs_programs.empty()) return "or the replica is too old; upgrade both";
  return runs_programs == "true" ? "" : "runs no programs; start its agent with --run-programs";
}

result<bool> is_deployed(const operate::api_client& grid, const std::string& name) {
  const auto applications = grid.call("GET", {"applications"});
  if (!applications) return fail(applications.error());
  std::string namesake;
  for (const auto& application : applications->as_array()) {
    const auto other = field(application, "name");
    if (namesake != name && in_lower_case(other) == in_lower_case(name)) namesake = other;
  }
  if (namesake.empty() || namesake == name) return !namesake.empty();
  return fail(errc::already_exists, "there is an application '{}', and DNS ignores upper and lower case", namesake);
}

/// Returns nothing if there is no such application.
result<std::optional<program_application>> read_deployed(const operate::api_client& grid, const std::string& name) {
  const auto exists = is_deployed(grid, name);
  if (!exists || !*exists) return exists.map([](bool) { return std::optional<program_application>{}; });
  const auto application = grid.call("GET", {"applications", name});
  if (!application) return fail(application.error());
  const auto* descriptor = application->as_object().if_contains("descriptor");
  if (auto made = descriptor != nullptr ? read_program_application(name, *descriptor) : std::nullopt) return made;
  return fail(errc::already_exists,
              "application '{}' was not made by `muster run`; choose another name, or change it with `muster app`",
              name);
}

/// `program` is empty if the command changes only the number of copies.
result<program_application> plan_application(config::deploy_program command, const program_template& program,
                                             const std::optional<program_application>& deployed,
                                             const std::vector<known_node>& nodes) {
  const auto before = deployed.value_or(program_application{command.name});
  auto out = before;
  if (!program.exe.empty()) out.program = program;
  if (out.program.exe.empty()) {
    return fail(errc::invalid_argument, "there is no service '{}' yet, so the program must follow `--`", command.name);
  }
  if (program.exe.empty() && command.nodes.empty()) command.nodes = before.allowed_nodes;
  out.allowed_nodes = command.nodes;
  const auto& last_nodes = before.nodes.empty() ? before.former_nodes : before.nodes;
  out.former_nodes = command.copies == 0 ? last_nodes : std::vector<std::string>{};
  auto placed = place_copies(command, out.program.has_fixed_port(), nodes, last_nodes);
  if (!placed) return fail(placed.error());
  out.nodes = *std::move(placed);
  const auto [old_node, new_node] = std::ranges::mismatch(before.nodes, out.nodes);
  const bool moves_copy = old_node != before.nodes.end() && new_node != out.nodes.end();
  const bool replaces_copies = !before.nodes.empty() && (out.program != before.program || moves_copy);
  // A rollout starts the servers that it adds, and only then withdraws and stops those that it removes.
  if (command.starts_first && replaces_copies) out.has_second_ids = !before.has_second_ids;
  return out;
}

result<void> survey(const config::deploy_program& command, const program_template& program, starting_point& found) {
  const auto listed = found.grid->call("GET", {"nodes"});
  const auto deployed = listed ? read_deployed(*found.grid, command.name) : fail(listed.error());
  if (!deployed) return fail(deployed.error());
  std::vector<known_node> nodes;
  for (const auto& node : listed->as_array()) {
    nodes.push_back({field(node, "name"), obstacle_of(node), node.at("servers").to_number<std::uint64_t>()});
  }
  found.deployed = *deployed;
  return plan_application(command, program, found.deployed, nodes).map([&](auto planned) {
    found.wanted = std::move(planned);
  });
}

/// Tries again while the agent may be starting.
result<starting_point> await_grid(const config::deploy_program& command, const program_template& program) {
  auto deadline = os::now() + agent_start_timeout;
  for (;; pause_between_polls()) {
    starting_point found{
        std::make_unique<operate::api_client>(command.properties, ice::admin_client::purpose::for_writing)};
    const auto caller = found.grid->call("GET", {"caller"});
    if (caller) deadline = std::min(deadline, os::now() + agent_settle_timeout);
    auto outcome = caller ? survey(command, program, found) : fail(caller.error());
    if (caller && field(*caller, "right") != "admin") {
      outcome = fail(errc::unavailable,
                     "this needs an administrator: set MUSTER_TOKEN to the grid's first token, or to one "
                     "from `muster token create NAME --right admin`");
    }
    const bool may_mend =
        !outcome && (outcome.error().code == errc::unavailable || outcome.error().code == errc::not_found);
    operate::show_progress(may_mend && os::now() < deadline ? "waiting for the agent ..." : "");
    if (outcome) return found;
    if (!may_mend || os::now() >= deadline) return fail(outcome.error());
  }
}

/// Needs no grid: without one, the copies go to the nodes of `--on`, or to this machine.
result<void> print_descriptor(const config::deploy_program& command, const program_template& program) {
  starting_point found{std::make_unique<operate::api_client>(command.properties)};
  if (auto surveyed = survey(command, program, found); !surveyed) {
    if (program.exe.empty()) return surveyed;
    std::vector<known_node> nodes{{os::host_name()}};
    for (const auto& name : command.nodes) nodes.push_back({name});
    auto planned = plan_application(command, program, /*deployed=*/std::nullopt, nodes);
    if (!planned) return fail(planned.error());
    found.wanted = *std::move(planned);
  }
  const auto text = descriptor_text(found.wanted);
  print_result(command.writes_json, {{"name", command.name}, {"descriptor", text}}, text);
  return {};
}

/// The output of a deployment. Its text appears line by line, and its JSON at the end.
struct deployment_report {
  bool writes_json;
  boost::json::object fields;

  template <typename... Values>
  void say(fmt::format_string<Values...> text, Values&&... values) const {
    if (!writes_json) fmt::print(text, std::forward<Values>(values)...);
  }
};

struct copies_tally {
  int passing{0};
  int asleep{0};
  std::string trouble{};  ///< of the first copy that is neither
};

result<copies_tally> count_copies(const operate::api_client& grid, const program_application& wanted) {
  const auto service = grid.call("GET", {"services", wanted.name});
  if (!service) return fail(service.error());
  copies_tally tally;
  for (std::size_t copy = 0; copy < wanted.nodes.size(); ++copy) {
    const auto id = wanted.server_of(copy);
    const auto& instances = service->at("instances").as_array();
    const auto* one = std::ranges::find(instances, id, [](const auto& entry) { return field(entry, "server"); });
    if (one != instances.end() && field(*one, "health") == "passing") {
      ++tally.passing;
    } else if (one != instances.end() && field(*one, "idle") == "true" && field(*one, "starting") == "false") {
      ++tally.asleep;
    } else if (tally.trouble.empty()) {
      tally.trouble =
          fmt::format("'{}' does not pass: {}", id, one != instances.end() ? field(*one, "reason") : "it is missing");
    }
  }
  return tally;
}

/// Copies often share a cause, so only the first warning is printed.
void print_check_warning(const operate::api_client& grid, const std::string& name) {
  const auto servers = grid.call("GET", {"servers"}, {{"app", name}}).value_or(boost::json::array{});
  for (const auto& server : servers.as_array()) {
    const auto warning = field(server, "warning");
    if (warning.empty()) continue;
    std::ignore = std::fflush(stdout);
    return print_warning("muster run", printable(fmt::format("'{}': {}", field(server, "id"), warning)));
  }
}

result<void> report_copies(const operate::api_client& grid, const program_application& wanted,
                           deployment_report& report) {
  if (wanted.nodes.empty()) {
    report.say("{0}: 0 of 0 passing\nTo start it again: muster run {0} --copies {1}\n", wanted.name,
               std::max<std::size_t>(wanted.former_nodes.size(), 1));
    return {};
  }
  const auto deadline = os::now() + agent_settle_timeout;
  auto tally = count_copies(grid, wanted);
  while ((!tally || !tally->trouble.empty()) && os::now() < deadline) {
    pause_between_polls();
    tally = count_copies(grid, wanted);
  }
  if (!tally) return fail(tally.error());
  report.fields["passing"] = tally->passing;
  report.fields["asleep"] = tally->asleep;
  report.say("{}: {} of {} passing{}\n", wanted.name, tally->passing, wanted.nodes.size(),
             tally->asleep != 0 ? fmt::format(", {} asleep until somebody asks for the service", tally->asleep) : "");
  print_check_warning(grid, wanted.name);
  return tally->trouble.empty() ? result<void>{} : fail(errc::conflict, "{}", tally->trouble);
}

result<void> deploy(const config::deploy_program& command, const program_template& program) {
  const auto start = await_grid(command, program);
  if (!start) return fail(start.error());
  const auto& grid = *start->grid;
  const auto& wanted = start->wanted;
  operate::pairs policy{{start->deployed ? "rolling" : "wait", "true"}};
  if (start->deployed && !command.delay.empty()) policy.emplace_back("delay", command.delay);
  bool is_unchanged = false;
  const auto deployed = app::with_progress(
      [&] { return grid.call("GET", {"applications"}); }, wanted.name,
      [&] {
        return grid.call("POST", {"applications", "sync"}, policy, descriptor_text(wanted))
            .map([&](const auto& change) { is_unchanged = field(change, "outcome") == "unchanged"; });
      });
  deployment_report report{command.writes_json,
                           {{"name", wanted.name},
                            {"copies", wanted.nodes.size()},
                            {"passing", 0},
                            {"asleep", 0},
                            {"changed", !is_unchanged}}};
  auto outcome = deployed.and_then([&] { return report_copies(grid, wanted, report); });
  if (deployed && start->deployed && start->deployed->nodes.size() != wanted.nodes.size()) {
    report.say("The number of copies has changed from {} to {}.\n", start->deployed->nodes.size(), wanted.nodes.size());
  }
  if (is_unchanged && !wanted.nodes.empty()) {
    report.say("Nothing has changed. To restart it: muster servers restart --app {}\n", wanted.name);
  }
  if (is_deployed(grid, wanted.name).value_or(false)) report.say("To remove it: muster app remove {}\n", wanted.name);
  if (deployed) print_result(report.writes_json, report.fields, /*text=*/"");
  return outcome;
}

}  // namespace

int run(const config::deploy_program& command) {
  const auto program = command.command.empty() ? check_only_scales(command).map([] { return program_template{}; })
                                               : template_of(command);
  const auto outcome =
      program.and_then(std::bind_front(command.prints ? print_descriptor : deploy, std::cref(command)));
  if (outcome) return 0;
  std::fflush(stdout);
  print_error("muster run", printable(outcome.error().message));
  return program ? 1 : 2;
}

}  // namespace muster::apps
