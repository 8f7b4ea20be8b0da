#include "apps/commands/run/survey.hpp"

#include <algorithm>
#include <charconv>

#include "apps/commands/operate/rollout_follower.hpp"
#include "muster/base/ascii.hpp"
#include "muster/base/duration_text.hpp"

namespace muster::apps {
namespace {

using operate::field;

std::string blocker_of(const boost::json::value& node) {
  if (const auto state = field(node, "state"); state != "up") return "is " + state;
  return field(node, "runs_programs") == "true"
             ? ""
             : "runs no programs; start its agent with --run-programs, and a certificate made without --no-programs";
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
  return fail(errc::already_exists,
              "there is an application '{}' whose name differs only in case, which DNS ignores; choose another name",
              namesake);
}

result<void> read_deployed(const operate::api_client& grid, const std::string& name, grid_survey& found) {
  const auto application = grid.call("GET", {"applications", name});
  if (!application) return fail(application.error());
  const auto* descriptor = application->as_object().if_contains("descriptor");
  if (descriptor != nullptr) found.deployed = read_program_application(name, *descriptor);
  if (!found.deployed) {
    return fail(errc::already_exists,
                "application '{}' was not made by `muster run`; choose another name, or change it with `muster app`",
                name);
  }
  found.running_update = operate::rollout_target_of(*application);
  found.tag = field(*application, "tag");
  found.strategy.starts_first = field(*application, "started_first") == "true";
  if (const auto* strategy = application->as_object().if_contains("strategy")) {
    found.strategy.delay = parse_duration(field(*strategy, "delay")).value_or(found.strategy.delay);
    found.strategy.stable_time = parse_duration(field(*strategy, "stable")).value_or(duration{});
  }
  auto tally = count_copies(grid, *found.deployed).value_or(copies_tally{});
  found.serving = std::move(tally.passing);
  found.serving.merge(tally.asleep);
  return {};
}

void read_kept_copies(const boost::json::value& node, program_application& kept) {
  const auto* servers = node.as_object().if_contains("kept_servers");
  if (servers == nullptr) return;
  for (const auto& server : servers->as_array()) {
    const auto id = field(server, "server");
    if (field(server, "application") != kept.name || !id.starts_with(kept.name + '-')) continue;
    int number = 0;
    if (std::from_chars(id.data() + kept.name.size() + 1, id.data() + id.size(), number).ec != std::errc{}) continue;
    if (number > 0) kept.copies.emplace(number, field(node, "name"));
    kept.has_second_ids = id.ends_with('b');
  }
}

}  // namespace

result<grid_survey> survey_grid(const operate::api_client& grid, const std::string& name) {
  const auto nodes = grid.call("GET", {"nodes"});
  const auto exists = nodes ? is_deployed(grid, name) : fail(nodes.error());
  if (!exists) return fail(exists.error());
  grid_survey found{.kept = {name}, .tag = "none"};
  for (const auto& node : nodes->as_array()) {
    found.nodes.push_back({field(node, "name"), blocker_of(node), node.at("servers").to_number<std::uint64_t>(),
                           /*is_away=*/field(node, "state") != "up"});
    if (!*exists) read_kept_copies(node, found.kept);
  }
  if (const auto read = *exists ? read_deployed(grid, name, found) : result<void>{}; !read) return fail(read.error());
  return found;
}

result<program_application> plan_application(deploy_program command, const program_template& program,
                                             const grid_survey& found) {
  const auto before = found.deployed.value_or(program_application{command.name});
  auto out = before;
  if (!program.exe.empty()) out.program = program;
  if (out.program.exe.empty()) {
    return fail(errc::invalid_argument, "there is no service '{}' yet, so the program must follow `--`", command.name);
  }
  if (program.exe.empty() && command.nodes.empty()) command.nodes = before.allowed_nodes;
  out.allowed_nodes = command.nodes;
  auto last_copies = before.copies;
  if (last_copies.empty()) {
    for (const auto& node : before.former_nodes) last_copies.emplace(static_cast<int>(last_copies.size()) + 1, node);
  }
  if (!found.kept.copies.empty()) {
    // Reuse the ids and nodes of the copies that the nodes have kept, so that they are not stopped.
    last_copies = found.kept.copies;
    out.has_second_ids = found.kept.has_second_ids;
  }
  const bool is_update = out.program != before.program;
  if (is_update || command.has_copies || before.copies.empty()) out.former_nodes.clear();
  const bool drops_copies = is_update && !command.has_copies && command.copies < std::ssize(before.copies);
  if (command.copies == 0 || drops_copies) {
    for (const auto& [number, node] : last_copies) out.former_nodes.push_back(node);
  }
  auto placed = place_copies(command, out.program.has_fixed_port(), found.nodes, last_copies, found.serving);
  if (!placed) return fail(placed.error());
  out.copies = *std::move(placed);
  const bool moves_copy = std::ranges::any_of(before.copies, [&](const auto& copy) {
    return out.copies.contains(copy.first) && out.copies.at(copy.first) != copy.second;
  });
  const bool replaces_copies = !before.copies.empty() && (is_update || moves_copy);
  // Implement `--start-first` by giving the copies new server ids. That is enough, because a rollout starts the servers
  // that it adds before it withdraws and stops those that it removes.
  if (command.starts_first && replaces_copies) out.has_second_ids = !before.has_second_ids;
  return out;
}

result<copies_tally> count_copies(const operate::api_client& grid, const program_application& application) {
  const auto service = grid.call("GET", {"services", application.name});
  if (!service) return fail(service.error());
  const auto& instances = service->at("instances").as_array();
  copies_tally tally;
  for (const auto& [number, node] : application.copies) {
    const auto id = application.server_of(number);
    const auto* one = std::ranges::find(instances, id, [](const auto& entry) { return field(entry, "server"); });
    if (one != instances.end() && field(*one, "health") == "passing") {
      tally.passing.insert(number);
    } else if (one != instances.end() && field(*one, "idle") == "true" && field(*one, "starting") == "false") {
      tally.asleep.insert(number);
    } else {
      tally.failure_reasons[number] = fmt::format(
          "'{}' is not healthy: {}", id,
          one != instances.end() ? field(*one, "reason") : "it is not listed as an instance of the service");
    }
  }
  return tally;
}

}  // namespace muster::apps
