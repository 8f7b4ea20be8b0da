// `muster servers restart`. The master drives the restart as a rollout. If no master can, this command runs the rollout
// state machine itself.

#include <algorithm>
#include <future>
#include <set>
#include <thread>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/restart_view.hpp"
#include "apps/commands/operate/rollout_follower.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/views.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/grid/rollout/state_machine.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::apps::operate {
namespace {

/// Prints the outcome of the restart for each server, once per server.
class restart_report {
 public:
  explicit restart_report(const command_line& line) : line_{line} {}

  void add(json::value server) {
    show_progress({});
    const auto id = printable(*done_.insert(field(server, "id")).first);
    if (!line_.writes_json) fmt::print("{}: {}\n", id, printable(state_text(server)));
    std::ignore = std::fflush(stdout);
    const auto warning = field(server, "warning");
    if (!warning.empty() && warnings_.insert(warning).second) {
      print_warning(line_.program, id + ": " + printable(warning));
    }
    restarted_.push_back(std::move(server));
  }

  void leave_out(const std::string& id, std::string_view reason) {
    show_progress({});
    if (done_.insert(id).second) {
      print_warning(line_.program, fmt::format("{} {}, and is not restarted", printable(id), reason));
    }
  }

  /// Fetches the rollout's record from the master, and prints the steps that have finished since the last call.
  void catch_up(const api_client& registry, const std::string& rollout_id) {
    const auto found = registry.call("GET", {"rollouts"}, {{"rollout", rollout_id}, {"at", "master"}});
    if (!found || found->as_array().empty()) return;
    const auto& record = found->at(0);
    for (const auto& id : record.at("left_out").as_array()) leave_out(value_to<std::string>(id), "is left out");
    const bool has_open_step = field(record, "state") == "running";
    for (std::size_t i = 0; i + (has_open_step ? 1 : 0) < record.at("switched").to_number<std::size_t>(); ++i) {
      const auto& step = record.at("steps").at(i);
      const auto id = field(step, "server");
      if (done_.contains(id) || !step.at("failures").as_array().empty()) continue;
      if (const auto server = registry.call("GET", {"servers"}, {{"id", id}, {"at", "master"}})) add(server->at(0));
    }
    if (const auto reason = field(record, "waiting"); !reason.empty() && warnings_.insert(reason).second) {
      show_progress({});
      print_warning(line_.program, "the restart is waiting: " + printable(reason));
    }
    show_progress(has_open_step ? printable(rollout_text(record)) + " ..." : "");
  }

  /// Prints the final result, and returns the exit status. `count` is the number of selected servers.
  [[nodiscard]] int finish(const result<void>& outcome, std::size_t count) const {
    show_progress({});
    if (!outcome) {
      const bool has_rest = done_.size() + 1 < count && outcome.error().code != errc::outcome_unknown;
      print_error(line_.program,
                  printable(outcome.error().message) + (has_rest ? "; the remaining servers were not restarted" : ""));
    }
    if (line_.writes_json) fmt::print("{}", json_line(restarted_));
    return outcome ? 0 : 1;
  }

 private:
  const command_line& line_;
  std::set<std::string> done_;
  std::set<std::string> warnings_;
  json::array restarted_;
};

/// Reports why servers are skipped. Fails if there is none to restart. Also fails if a selected server is disabled,
/// unless it is skipped because of its node or the selection uses `--group`.
result<void> report_plan(const command_line& line, const grid::rollout::record& planned, const restart_view& grid,
                         restart_report& report) {
  for (const auto& id : planned.left_out) {
    const auto node = grid.state_of(grid.server(id).node);
    const bool is_for_node = node.starts_with("drain") || (planned.allows_down_nodes && node != "up");
    if (!is_for_node && !has_argument(line.selection, "group")) {
      return fail(errc::conflict,
                  "{}: the server is disabled, so it could not start again; run `muster servers enable` first", id);
    }
    report.leave_out(id, is_for_node ? "is on a node that is " + node : "is disabled");
  }
  return planned.steps.empty()
             ? fail(errc::not_found, "none of these servers can be restarted; the warnings above give the reasons")
             : result<void>{};
}

/// Runs a rolling restart from this command, when no master can drive it. The progress is not stored. For each server,
/// a single request to the replica checks, withdraws, restarts and verifies it, so the state machine's actions before
/// and after `action::restart` succeed at once.
result<void> restart_by_command(const command_line& line, const api_client& registry, grid::rollout::record planned,
                                restart_view& grid, restart_report& report) {
  grid::rollout::state_machine core{std::move(planned), /*changes=*/{}, grid};
  for (core.begin(); !core.outcome();) {
    const auto wanted = core.poll_effect(os::now());
    const bool restarts = wanted && wanted->what == grid::rollout::action::restart;
    result<void> outcome;
    if (!wanted) {
      show_progress("waiting for the nodes ...");
      std::this_thread::sleep_for(std::chrono::seconds{1});  // tidy: allow, because it polls another process
    } else if (restarts) {
      const auto& id = wanted->subjects.front();
      const auto& progress = core.progress();
      show_progress(fmt::format("restart {} ({} of {}) ...", printable(id), progress.switched, progress.steps.size()));
      outcome = registry.call("POST", {"servers", id, "restart"}, line.parameters).transform([&](const auto& one) {
        report.add(one);
      });
    } else if (wanted->what == grid::rollout::action::read_output) {
      outcome = fail(errc::conflict, "{}", wanted->message);
    }
    if (!wanted || (restarts && outcome)) {
      grid.update(registry, registry.call("GET", {"servers"}).value_or(json::array{}).as_array());
    }
    if (wanted) core.handle_outcome(wanted->ticket, outcome);
  }
  for (const auto& id : core.progress().left_out) report.leave_out(id, "is left out");
  return core.outcome()->completed;
}

/// Has the master run the restart, and waits for the outcome. Returns nullopt if no master has begun the restart.
std::optional<result<void>> restart_by_master(const command_line& line, const api_client& registry,
                                              const std::string& application, restart_report& report) {
  const auto id = new_rollout_id(registry.call("GET", {"replicas"}, {{"at", "master"}}));
  if (id.empty()) return std::nullopt;
  auto parameters = line.selection;
  parameters.append_range(line.parameters);
  parameters.emplace_back("rollout", id);
  rollout_follower follower{line.properties, {line.program, application, id, /*is_restart=*/true}};
  auto outcome = follower.await([&] {
    auto pending =
        os::start_call("restart", [&] { return registry.call("POST", {"rollouts", "restart"}, parameters); });
    while (pending.wait_for(std::chrono::milliseconds{250}) != std::future_status::ready) report.catch_up(registry, id);
    return pending.get().transform([&](const auto&) { report.catch_up(registry, id); });
  });
  if (!follower.record().is_null()) {
    report.catch_up(api_client{line}, id);
  } else if (!outcome && outcome.error().code != errc::outcome_unknown) {
    return std::nullopt;
  }
  return outcome;
}

}  // namespace

result<int> restart_servers(const command_line& line, const api_client& registry, const json::array& selected) {
  restart_report report{line};
  restart_view grid;
  grid.update(registry, selected);
  std::vector<std::string> ids;
  for (const auto& server : selected) ids.push_back(field(server, "id"));
  const auto planned = grid::rollout::plan(
      {.kind = grid::catalog::rollout_kind::restart, .allows_down_nodes = has_argument(line.parameters, "allow-down")},
      ids, grid);
  const auto accepted = planned ? report_plan(line, *planned, grid, report) : fail(planned.error());
  if (!accepted) return report.finish(accepted, ids.size());
  const auto outcome = restart_by_master(line, registry, planned->applications.front(), report);
  return report.finish(outcome ? *outcome : restart_by_command(line, registry, *planned, grid, report), ids.size());
}

}  // namespace muster::apps::operate
