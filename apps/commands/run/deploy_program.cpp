// `muster run`: finds the grid, deploys the program as an application, and reports how its copies are doing.

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <thread>
#include <tuple>

#include "apps/commands/app/commands.hpp"
#include "apps/commands/app/outline.hpp"
#include "apps/commands/operate/api_client.hpp"
#include "apps/commands/operate/rollout_follower.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/unreachable_servers.hpp"
#include "apps/commands/run/kept_options.hpp"
#include "apps/commands/run/program_change.hpp"
#include "apps/commands/run/survey.hpp"
#include "apps/common/grid_options.hpp"
#include "apps/common/print_result.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::apps {
namespace {

using operate::field;

constexpr std::chrono::seconds agent_start_timeout{10};
/// How long to keep retrying once the agent answers. A new agent may still lack its token, its node, or the latest
/// reports of other nodes.
constexpr std::chrono::seconds agent_settle_timeout{3};

void pause_between_polls() {
  std::this_thread::sleep_for(std::chrono::milliseconds{20});  // tidy: allow, because it polls another process
}

/// The inputs of a deployment: the connection to the grid, the grid's current state, and the application to deploy.
struct starting_point {
  std::unique_ptr<operate::api_client> grid;
  grid_survey found{};
  program_application wanted{};
  std::string same_rollout{};  ///< the id of a running rollout that already deploys `wanted`
};

result<program_application> plan_deployment(const deploy_program& command, const program_template& program,
                                            const grid_survey& found) {
  const auto line = command.keeps ? with_kept_options(command, found) : command;
  if (!line) return fail(line.error());
  if (line->check == "none" && !command.grace.empty()) warn_of_unused("--grace", "without a check");
  const auto whole = command.keeps && !line->command.empty() ? template_of(*line) : program;
  if (!whole) return fail(whole.error());
  return plan_application(*line, *whole, found);
}

/// Detects that the command repeats a rolling update that is still running, and sets `start.same_rollout` if so. The
/// command is a repeat if it would change nothing once that update has finished. Planning from the current state would
/// not work, because the update may already have changed the ids and nodes of some copies.
void recognise_retry(const deploy_program& command, const program_template& program, starting_point& start) {
  const auto& target = start.found.running_update;
  if (!target || !target->has_timing_of(strategy_for(command, start.found))) return;
  auto afterwards = start.found;
  afterwards.deployed = read_program_application(command.name, target->descriptor);
  auto planned = plan_deployment(command, program, afterwards);
  if (!planned || !afterwards.deployed || descriptor_text(*planned) != descriptor_text(*afterwards.deployed)) return;
  start.wanted = *std::move(planned);
  start.same_rollout = target->id;
}

result<void> prepare(const deploy_program& command, const program_template& program, starting_point& start) {
  auto found = survey_grid(*start.grid, command.name);
  if (!found) return fail(found.error());
  start.found = *std::move(found);
  recognise_retry(command, program, start);
  if (!start.same_rollout.empty()) return {};
  auto planned = plan_deployment(command, program, start.found);
  if (!planned) return fail(planned.error());
  start.wanted = *std::move(planned);
  return command.prints ? result<void>{} : check_drops_nothing(command, start.wanted, start.found);
}

/// Connects to the grid and plans the deployment. Retries for a few seconds, because the agent may still be starting.
result<starting_point> await_grid(const deploy_program& command, const program_template& program) {
  auto deadline = os::now() + agent_start_timeout;
  for (;; pause_between_polls()) {
    starting_point start{
        std::make_unique<operate::api_client>(command.properties, grid::ice::admin_client::purpose::for_writing)};
    const auto caller = start.grid->call("GET", {"caller"});
    if (caller) deadline = std::min(deadline, os::now() + agent_settle_timeout);
    auto outcome = caller ? prepare(command, program, start) : fail(caller.error());
    if (caller && field(*caller, "right") != "admin") {
      // Retry if the command has no token, or only the root token, because a new grid may not have stored its first
      // admin token yet.
      const bool lacks_token = field(*caller, "name") == "anonymous" || field(*caller, "name").starts_with("root@");
      outcome = fail(lacks_token ? errc::unavailable : errc::permission_denied,
                     "this command needs an administrator: set MUSTER_TOKEN to the grid's first token, or to one "
                     "from `muster token create NAME --right admin`");
    }
    const bool should_retry =
        !outcome && (outcome.error().code == errc::unavailable || outcome.error().code == errc::not_found);
    operate::show_progress(should_retry && os::now() < deadline ? "waiting for the agent ..." : "");
    if (outcome) return start;
    if (!should_retry || os::now() >= deadline) return fail(outcome.error());
  }
}

/// Implements `--print`, which needs no grid if the command has a program and no `--keep`. Without a usable grid, the
/// copies are placed on the nodes given with `--on`, or on this machine.
result<void> print_descriptor(const deploy_program& command, const program_template& program) {
  starting_point start{std::make_unique<operate::api_client>(command.properties)};
  if (auto surveyed = prepare(command, program, start); !surveyed) {
    if (program.exe.empty() || command.keeps) return surveyed;
    warn_of_unused_except(command.properties, {}, "on this descriptor, because " + surveyed.error().message);
    std::vector<known_node> nodes{{os::host_name()}};
    for (const auto& name : command.nodes) nodes.push_back({name});
    auto planned = plan_application(command, program, {.nodes = nodes});
    if (!planned) return fail(planned.error());
    start.wanted = *std::move(planned);
  }
  for (const auto& [option, is_given] : {std::pair{"--delay", !command.delay.empty()},
                                         {"--stable", !command.stable_time.empty()},
                                         {"--allow-down", command.allows_down_nodes}}) {
    if (is_given) warn_of_unused(option, "with --print");
  }
  const auto text = descriptor_text(start.wanted);
  print_result(command.writes_json, {{"name", command.name}, {"descriptor", text}}, text);
  return {};
}

/// Prints the output of a deployment: text immediately, or with `--json` one object at the end.
struct deployment_report {
  bool writes_json;
  boost::json::object fields;

  template <typename... Values>
  void say(fmt::format_string<Values...> text, Values&&... values) const {
    if (!writes_json) fmt::print(text, std::forward<Values>(values)...);
  }
};

/// Prints the first health check warning of the copies. The others are omitted, because they often have the same cause.
void print_check_warning(const operate::api_client& grid, const std::string& name) {
  const auto servers = grid.call("GET", {"servers"}, {{"app", name}}).value_or(boost::json::array{});
  for (const auto& server : servers.as_array()) {
    const auto warning = field(server, "warning");
    if (warning.empty()) continue;
    std::ignore = std::fflush(stdout);
    return print_warning("muster run", printable(fmt::format("'{}': {}", field(server, "id"), warning)));
  }
}

/// Warns of copies that their node could not update, for example because its disk is failing. They still pass their
/// checks, but run the previous program.
void print_held_copies(const operate::api_client& grid, const program_application& wanted) {
  const auto problems = grid.call("GET", {"problems"}).value_or(boost::json::array{});
  for (const auto& problem : problems.as_array()) {
    const auto is_subject = [&](const auto& copy) { return wanted.server_of(copy.first) == field(problem, "subject"); };
    if (field(problem, "kind") != "installation_failed" || std::ranges::none_of(wanted.copies, is_subject)) continue;
    print_warning("muster run", printable(field(problem, "message")));
  }
}

/// Removes the copies on nodes that are down or drained from `tally.failure_reasons`, and returns their numbers.
std::vector<int> exclude_away_copies(const starting_point& start, copies_tally& tally) {
  std::vector<int> out;
  for (const auto& [number, name] : start.wanted.copies) {
    const auto node = std::ranges::find(start.found.nodes, name, &known_node::name);
    if (node != start.found.nodes.end() && node->is_away && tally.failure_reasons.erase(number) != 0) {
      out.push_back(number);
    }
  }
  return out;
}

result<void> report_copies(const deploy_program& command, const starting_point& start, deployment_report& report) {
  const auto& wanted = start.wanted;
  if (wanted.copies.empty()) {
    report.say(
        "{0}: 0 of 0 passing\nTo start new copies, with empty data directories: muster run {0} --copies {1}{2}\n",
        wanted.name, std::max<std::size_t>(wanted.former_nodes.size(), 1), grid_options_text(command.properties));
    return {};
  }
  result<copies_tally> tally;
  std::vector<int> away;
  for (const auto deadline = os::now() + agent_settle_timeout;; pause_between_polls()) {
    tally = count_copies(*start.grid, wanted);
    if (tally) away = exclude_away_copies(start, *tally);
    if ((tally && tally->failure_reasons.empty()) || os::now() >= deadline) break;
  }
  if (!tally) return fail(tally.error());
  const auto asleep = tally->asleep.size();
  report.fields["passing"] = tally->passing.size();
  report.fields["asleep"] = asleep;
  report.fields["away"] = away.size();
  report.say("{}: {} of {} passing{}\n", wanted.name, tally->passing.size(), wanted.copies.size(),
             asleep != 0 ? fmt::format(", {} asleep until a client requests the service", asleep) : "");
  for (const int number : away) {
    report.say("'{}' will run this version when node '{}' is back.\n", wanted.server_of(number),
               printable(wanted.copies.at(number)));
  }
  print_check_warning(*start.grid, wanted.name);
  if (command.allows_down_nodes) print_held_copies(*start.grid, wanted);
  if (!tally->failure_reasons.empty()) {
    return fail(errc::conflict, "the requested version stays deployed, but {}", tally->failure_reasons.begin()->second);
  }
  if (away.size() < wanted.copies.size() || command.allows_down_nodes) return {};
  return fail(errc::conflict,
              "the change is stored, but the nodes of all copies are down or drained; see `muster nodes list`");
}

/// Whether the command sets the update strategy. A command that only changes the number of copies does not.
bool sets_strategy(const deploy_program& command) { return command.keeps || !command.command.empty(); }

bool changes_strategy(const deploy_program& command, const grid_survey& found) {
  return sets_strategy(command) && strategy_for(command, found) != found.strategy;
}

void report_changes(const deploy_program& command, const starting_point& start, deployment_report& report) {
  const auto& deployed = start.found.deployed;
  auto changes = changes_of_program(deployed.value_or(program_application{command.name}), start.wanted,
                                    /*shows_values=*/command.is_dry_run);
  if (changes_strategy(command, start.found)) {
    const auto more = changes_of_strategy(start.found.strategy, strategy_for(command, start.found));
    changes.insert(changes.end(), more.begin(), more.end());
  }
  report.fields["changes"] = changes;
  if (!changes.empty() && (deployed || command.is_dry_run)) {
    report.say("{} {}:\n{}", command.name, command.is_dry_run ? "would change" : "changes", app::changes_text(changes));
    std::ignore = std::fflush(stdout);
  }
  if (!command.is_dry_run) return;
  report.fields["changed"] = !changes.empty();
  report.fields["dry_run"] = true;
  if (changes.empty()) report.say("Nothing would change.\n");
}

operate::pairs policy_of(const deploy_program& command, const grid_survey& found) {
  const auto strategy = strategy_for(command, found);
  const bool stores_strategy = sets_strategy(command);
  // A new application gets no rollout. There, `rolling` waits for the servers, and protects any copies that nodes have
  // kept.
  const bool rolls = found.deployed || stores_strategy;
  operate::pairs policy{{rolls ? "rolling" : "wait", "true"}};
  if (rolls) policy.emplace_back("delay", to_duration_text(strategy.delay));
  if (strategy.stable_time != duration{}) policy.emplace_back("stable", to_duration_text(strategy.stable_time));
  if (stores_strategy) policy.emplace_back("strategy", strategy.starts_first ? "start-first" : "stop-first");
  if (command.allows_down_nodes) policy.emplace_back("allow-down", "true");
  policy.emplace_back("if-tag", found.tag);
  return policy;
}

/// Deploys the descriptor, and returns true if it was already deployed. Reconnects `start.grid` after a failover.
result<bool> send_descriptor(const deploy_program& command, const program_template& program, starting_point& start) {
  const auto& grid = *start.grid;
  auto policy = policy_of(command, start.found);
  bool is_unchanged = false;
  const auto send = [&] {
    return grid.call("POST", {"applications", "sync"}, policy, descriptor_text(start.wanted))
        .transform([&](const auto& change) { is_unchanged = field(change, "outcome") == "unchanged"; });
  };
  const auto request = [&] {
    return app::with_progress([&] { return grid.call("GET", {"applications"}); }, command.name, send);
  };
  if (!start.found.deployed) return request().transform([] { return false; });

  const auto id = operate::new_rollout_id(grid.call("GET", {"replicas"}, {{"at", "master"}}));
  if (!id.empty()) policy.emplace_back("rollout", id);
  operate::rollout_follower follower{command.properties, {"muster run", command.name, id}};
  const auto find_same = [&] {
    if (!start.same_rollout.empty()) return start.same_rollout;
    const auto application = grid.call("GET", {"applications", command.name});
    if (application) start.found.running_update = operate::rollout_target_of(*application);
    recognise_retry(command, program, start);
    return start.same_rollout;
  };
  if (const auto outcome = follower.await_or_join(request, find_same); !outcome) return fail(outcome.error());
  if (!follower.record().is_null()) {
    start.grid = std::make_unique<operate::api_client>(command.properties);
    if (auto now = survey_grid(*start.grid, command.name)) start.found.nodes = std::move(now->nodes);
  }
  return is_unchanged;
}

result<void> deploy(const deploy_program& command, const program_template& program) {
  auto start = await_grid(command, program);
  if (!start) return fail(start.error());
  const auto& wanted = start->wanted;
  const auto& before = start->found.deployed;
  deployment_report report{command.writes_json, {{"name", wanted.name}, {"copies", wanted.copies.size()}}};
  report_changes(command, *start, report);
  if (before && keeps_other_directory(command, program, before->program)) {
    print_warning("muster run", printable(fmt::format("--keep runs the program in its previous working directory '{}'; "
                                                      "if that is wrong, choose another with --dir, as in `--dir .`",
                                                      before->program.pwd)));
  }
  if (command.is_dry_run) {
    const auto checked =
        start->grid->call("POST", {"applications", "validate"}, /*parameters=*/{}, descriptor_text(wanted));
    if (const auto hidden = checked ? field(*checked, "hides") : ""; !hidden.empty()) {
      print_warning("muster run", printable(hidden) + "; it needs --allow-down");
    }
    print_result(report.writes_json, report.fields, /*text=*/"");
    return {};
  }
  const operate::unreachable_servers unreachable{
      [&](auto list, const auto& selection) { return start->grid->call("GET", {list}, selection); },
      {{"app", command.name}}};
  const auto deployed = send_descriptor(command, program, *start);
  if (deployed) {
    for (const auto& warning : unreachable.removal_warnings()) print_warning("muster run", warning);
  }
  const bool is_unchanged = deployed.value_or(false) && !changes_strategy(command, start->found);
  report.fields.insert({{"passing", 0}, {"asleep", 0}, {"away", 0}, {"changed", !is_unchanged}});
  auto outcome = deployed.and_then([&](bool) { return report_copies(command, *start, report); });
  if (deployed && before && before->copies.size() != wanted.copies.size()) {
    report.say("The number of copies has changed from {} to {}.\n", before->copies.size(), wanted.copies.size());
  }
  if (is_unchanged && !wanted.copies.empty()) {
    report.say("Nothing has changed. To restart it: muster servers restart --app {}{}\n", wanted.name,
               grid_options_text(command.properties));
  }
  if ((outcome || !before) && start->grid->call("GET", {"applications", wanted.name})) {
    report.say("To remove it: muster app remove {}{}\n", wanted.name, grid_options_text(command.properties));
  }
  if (deployed) print_result(report.writes_json, report.fields, /*text=*/"");
  return outcome;
}

}  // namespace

int run(const deploy_program& command) {
  if (command.user.empty() && !has_argument(command.properties, "IceGridAdmin.Password")) {
    warn_of_unused_among(
        command.properties, {"IceGridAdmin.Username"},
        "on the program, because it names the administrator who logs in; --as sets the program's user");
  }
  const auto program = command.command.empty() ? check_only_scales(command).transform([] { return program_template{}; })
                                               : template_of(command);
  const auto outcome =
      program.and_then(std::bind_front(command.prints ? print_descriptor : deploy, std::cref(command)));
  if (outcome) return 0;
  std::fflush(stdout);
  print_error("muster run", error{outcome.error().code, printable(outcome.error().message)});
  return program ? 1 : 2;
}

}  // namespace muster::apps
