// `muster run`: finds the grid, deploys the program as an application, and reports how its copies are doing.

#include <chrono>
#include <memory>
#include <thread>

#include "apps/commands/app/commands.hpp"
#include "apps/commands/operate/api_client.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/run/placement.hpp"
#include "apps/commands/run/program_descriptor.hpp"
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

/// What the grid has before the change.
struct starting_point {
  std::unique_ptr<operate::api_client> grid;
  bool is_deployed{false};
  std::vector<std::string> nodes{};  ///< of each copy
};

std::string obstacle_of(const boost::json::value& node) {
  if (const auto state = field(node, "state"); state != "up") return "is " + state;
  const auto runs_programs = field(node, "runs_programs");
  if (runs_programs.empty()) return "or the replica is too old; upgrade both";
  return runs_programs == "true" ? "" : "runs no programs; start its agent with --run-programs";
}

/// Returns nothing if there is no such application.
result<std::optional<std::map<std::string, std::string>>> read_placement(const operate::api_client& grid,
                                                                         const std::string& name) {
  const auto applications = grid.call("GET", {"applications"});
  if (!applications) return fail(applications.error());
  std::string namesake;
  for (const auto& application : applications->as_array()) {
    const auto other = field(application, "name");
    if (namesake != name && in_lower_case(other) == in_lower_case(name)) namesake = other;
  }
  if (namesake.empty()) return std::nullopt;
  if (namesake != name) {
    return fail(errc::already_exists, "there is an application '{}', and DNS ignores upper and lower case", namesake);
  }
  const auto servers = grid.call("GET", {"servers"}, {{"app", name}});
  if (!servers) return fail(servers.error());
  std::map<std::string, std::string> placed;
  for (const auto& server : servers->as_array()) placed[field(server, "id")] = field(server, "node");
  return placed;
}

result<void> check_may_replace(const operate::api_client& grid, const std::string& name) {
  const auto application = grid.call("GET", {"applications", name});
  if (!application) return fail(application.error());
  const auto* descriptor = application->as_object().if_contains("descriptor");
  if (descriptor != nullptr && field(*descriptor, "description") == run_description) return {};
  return fail(errc::already_exists,
              "application '{}' was not made by `muster run`; choose another name, or change it with `muster app`",
              name);
}

result<void> survey(const config::deploy_program& wanted, starting_point& found) {
  const auto listed = found.grid->call("GET", {"nodes"});
  const auto placed = listed ? read_placement(*found.grid, wanted.name) : fail(listed.error());
  if (!placed) return fail(placed.error());
  std::vector<known_node> nodes;
  for (const auto& node : listed->as_array()) {
    nodes.push_back({field(node, "name"), obstacle_of(node), node.at("servers").to_number<std::uint64_t>()});
  }
  found.is_deployed = placed->has_value();
  return place_copies(wanted, nodes, placed->value_or(std::map<std::string, std::string>{})).map([&](auto chosen) {
    found.nodes = std::move(chosen);
  });
}

/// Tries again while the agent may be starting.
result<starting_point> await_grid(const config::deploy_program& wanted) {
  auto deadline = os::now() + agent_start_timeout;
  for (;; pause_between_polls()) {
    starting_point found{
        std::make_unique<operate::api_client>(wanted.properties, ice::admin_client::purpose::for_writing)};
    const auto caller = found.grid->call("GET", {"caller"});
    if (caller) deadline = std::min(deadline, os::now() + agent_settle_timeout);
    auto outcome = caller ? survey(wanted, found) : fail(caller.error());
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
result<void> print_descriptor(const config::deploy_program& wanted) {
  starting_point found{std::make_unique<operate::api_client>(wanted.properties)};
  if (!survey(wanted, found)) {
    std::vector<known_node> nodes{{os::host_name()}};
    for (const auto& name : wanted.nodes) nodes.push_back({name});
    auto placed = place_copies(wanted, nodes, /*placed=*/{});
    if (!placed) return fail(placed.error());
    found.nodes = *std::move(placed);
  }
  fmt::print("{}", descriptor_text(wanted, found.nodes));
  return {};
}

struct copies_tally {
  int passing{0};
  int asleep{0};
  std::string trouble{};  ///< of the first copy that is neither
};

result<copies_tally> count_copies(const operate::api_client& grid, const config::deploy_program& wanted) {
  const auto service = grid.call("GET", {"services", wanted.name});
  if (!service) return fail(service.error());
  copies_tally tally;
  for (std::size_t number = 1; std::cmp_less_equal(number, wanted.copies); ++number) {
    const auto id = server_of_copy(wanted.name, number);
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

result<void> report_copies(const operate::api_client& grid, const config::deploy_program& wanted) {
  const auto deadline = os::now() + agent_settle_timeout;
  auto tally = count_copies(grid, wanted);
  while ((!tally || !tally->trouble.empty()) && os::now() < deadline) {
    pause_between_polls();
    tally = count_copies(grid, wanted);
  }
  if (!tally) return fail(tally.error());
  fmt::print("{}: {} of {} passing{}\n", wanted.name, tally->passing, wanted.copies,
             tally->asleep != 0 ? fmt::format(", {} asleep until somebody asks for the service", tally->asleep) : "");
  return tally->trouble.empty() ? result<void>{} : fail(errc::conflict, "{}", tally->trouble);
}

result<void> deploy(const config::deploy_program& wanted) {
  const auto start = await_grid(wanted);
  if (!start) return fail(start.error());
  const auto& grid = *start->grid;
  if (auto allowed = start->is_deployed ? check_may_replace(grid, wanted.name) : result<void>{}; !allowed) {
    return allowed;
  }
  operate::pairs policy{{start->is_deployed ? "rolling" : "wait", "true"}};
  if (start->is_deployed && !wanted.delay.empty()) policy.emplace_back("delay", wanted.delay);
  bool is_unchanged = false;
  const auto deployed = app::with_progress(
      [&] { return grid.call("GET", {"applications"}); }, wanted.name,
      [&] {
        return grid.call("POST", {"applications", "sync"}, policy, descriptor_text(wanted, start->nodes))
            .map([&](const auto& change) { is_unchanged = field(change, "outcome") == "unchanged"; });
      });
  auto outcome = deployed.and_then([&] { return report_copies(grid, wanted); });
  if (is_unchanged) fmt::print("Nothing has changed. To restart it: muster servers restart --app {}\n", wanted.name);
  if (read_placement(grid, wanted.name).value_or(std::nullopt)) {
    fmt::print("To remove it: muster app remove {}\n", wanted.name);
  }
  return outcome;
}

}  // namespace

int run(const config::deploy_program& command) {
  const auto wanted = resolve_program(command);
  const auto outcome = wanted.and_then(command.prints ? print_descriptor : deploy);
  if (outcome) return 0;
  std::fflush(stdout);
  print_error("muster run", operate::printable(outcome.error().message));
  return wanted ? 1 : 2;
}

}  // namespace muster::apps
