// `muster servers restart`. The master drives it as a rollout. If none can, the command takes the same steps.

#include <algorithm>
#include <future>
#include <set>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/rollout_follower.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/views.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/control_characters.hpp"

namespace muster::apps::operate {
namespace {

bool has_key(const pairs& list, std::string_view key) {
  return std::ranges::count(list, key, &pairs::value_type::first) != 0;
}

/// Prints what becomes of each server, once.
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

  /// Adds what the master has done so far.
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
    show_progress(has_open_step ? printable(rollout_text(record)) + " ..." : "");
  }

  /// Returns the exit status. `count` servers were selected.
  [[nodiscard]] int finish(const result<void>& outcome, std::size_t count) const {
    show_progress({});
    if (!outcome) {
      const bool has_rest = done_.size() + 1 < count && outcome.error().code != errc::outcome_unknown;
      print_error(line_.program,
                  printable(outcome.error().message) + (has_rest ? "; the servers after it were not restarted" : ""));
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

/// The state of each node, which is `failing` if its disk does.
json::object node_states(const api_client& registry) {
  json::object out;
  const auto status = registry.call("GET", {"status"});
  if (!status) return out;
  for (const auto& node : status->at("nodes").as_array()) out[field(node, "name")] = node.at("state");
  for (const auto& problem : status->at("problems").as_array()) {
    if (field(problem, "kind") == "disk_failing" && field(problem, "subject_type") == "node") {
      out[field(problem, "subject")] = "failing";
    }
  }
  return out;
}

/// The servers that can be restarted. Those that serve come last, so that their groups get help first.
result<json::array> plan_restart(const command_line& line, const json::value& nodes, const json::array& selected,
                                 restart_report& report) {
  json::array out;
  for (const auto& server : selected) {
    const auto id = field(server, "id");
    const auto node = field(nodes, field(server, "node"));
    const bool is_down = node == "down" || node == "silent";
    if (node.starts_with("drain") || ((is_down || node == "failing") && has_key(line.parameters, "allow-down"))) {
      report.leave_out(id, "is on a node that is " + node);
    } else if (is_down) {
      return fail(errc::conflict, "{}: node '{}' is not active; --allow-down leaves it out", id, field(server, "node"));
    } else if (field(server, "enabled") != "false") {
      out.push_back(server);
    } else if (has_key(line.selection, "group")) {
      report.leave_out(id, "is disabled");
    } else {
      return fail(errc::conflict, "{}: the server is disabled, so it could not start again", id);
    }
  }
  if (out.empty()) return fail(errc::not_found, "none of these servers can be restarted");
  std::stable_partition(out.begin(), out.end(), [](const json::value& server) {
    return field(server, "state") != "active" || !field(server, "check_failure").empty();
  });
  return out;
}

result<void> restart_one_by_one(const command_line& line, const api_client& registry, const json::array& servers,
                                restart_report& report) {
  auto parameters = line.parameters;
  std::erase_if(parameters, [](const auto& one) { return one.first == "allow-down"; });
  for (std::size_t i = 0; i < servers.size(); ++i) {
    const auto id = field(servers[i], "id");
    show_progress(fmt::format("restart {} ({} of {}) ...", printable(id), i + 1, servers.size()));
    auto answer = registry.call("POST", {"servers", id, "restart"}, parameters);
    if (!answer) return fail(errc::conflict, "{}: {}", id, answer.error().message);
    report.add(*std::move(answer));
  }
  return {};
}

/// Returns nothing if no master has begun the restart.
std::optional<result<void>> restart_by_master(const command_line& line, const api_client& registry,
                                              const std::string& application, restart_report& report) {
  const auto id = new_rollout_id(registry.call("GET", {"replicas"}, {{"at", "master"}}));
  if (id.empty()) return std::nullopt;
  auto parameters = line.selection;
  parameters.insert(parameters.end(), line.parameters.begin(), line.parameters.end());
  parameters.emplace_back("rollout", id);
  rollout_follower follower{line.properties, {line.program, application, id, /*is_restart=*/true}};
  auto outcome = follower.await([&] {
    auto pending = std::async(std::launch::async, [&] {
      return registry.call("POST", {"rollouts", "restart"}, parameters);
    });
    while (pending.wait_for(std::chrono::milliseconds{250}) != std::future_status::ready) report.catch_up(registry, id);
    return pending.get().map([&](const auto&) { report.catch_up(registry, id); });
  });
  if (!follower.record().is_null()) {
    report.catch_up(api_client{line.properties}, id);
  } else if (!outcome && outcome.error().code != errc::outcome_unknown) {
    return std::nullopt;
  }
  return outcome;
}

}  // namespace

result<int> restart_servers(const command_line& line, const api_client& registry, const json::array& selected) {
  restart_report report{line};
  const auto servers = plan_restart(line, node_states(registry), selected, report);
  if (!servers) return report.finish(fail(servers.error()), selected.size());
  const auto outcome = restart_by_master(line, registry, field(servers->front(), "application"), report);
  return report.finish(outcome ? *outcome : restart_one_by_one(line, registry, *servers, report), selected.size());
}

}  // namespace muster::apps::operate
