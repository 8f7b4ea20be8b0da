// `muster bootstrap`, which creates a new, empty grid.

#include <algorithm>
#include <chrono>
#include <functional>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/views.hpp"
#include "apps/subcommands.hpp"
#include "muster/os/clock.hpp"

namespace muster::apps::operate {
namespace {

/// How long to wait for the agent to answer, because a script may have only just started it.
constexpr std::chrono::seconds agent_start_timeout{5};
constexpr std::chrono::seconds new_grid_timeout{20};

/// Repeats the attempt while it fails with `unavailable`, until `timeout` has passed.
template <typename Attempt>
auto retry_for(duration timeout, const Attempt& attempt) {
  const auto deadline = os::now() + timeout;
  for (;;) {
    auto outcome = attempt();
    const bool may_pass = !outcome && outcome.error().code == errc::unavailable && os::now() < deadline;
    if (!may_pass || !pause_while_read(std::chrono::milliseconds{100})) return outcome;
  }
}

/// Checks that the new grid is ready for further commands: `admin-token` exists, and all server agents have joined.
/// Returns the replicas.
result<json::value> check_new_grid(const config::property_map& properties) {
  const auto agent = agent_client::connect(properties, agent_client::need::local_token);
  if (!agent) return fail(agent.error());
  if (!agent->peer().is_admin) {
    return fail(errc::unavailable, "the agent has not stored `admin-token`; its log says why");
  }
  const auto status = call_route(std::bind_front(&agent_client::call, &*agent), "GET", {"status"});
  if (!status) return fail(status.error());
  for (const auto& replica : status->at("replicas").as_array()) {
    const auto name = field(replica, "name");
    const auto is_its_node = [&](const auto& node) {
      return field(node, "name") == name && !field(node, "host").empty();
    };
    if (field(replica, "state") != "active" || std::ranges::none_of(status->at("nodes").as_array(), is_its_node)) {
      return fail(errc::unavailable, "server agent '{}' has not joined it yet; see `muster status`", name);
    }
  }
  return status->at("replicas");
}

}  // namespace

result<int> bootstrap_grid(const command_line& line) {
  const auto grid = retry_for(
      agent_start_timeout, [&] { return find_grid(line.program, line.properties, agent_client::need::local_token); });
  if (!grid) return fail(grid.error());
  if (!grid->agent || !(grid->agent->has_only_root_token() || grid->agent->peer().is_admin)) {
    return fail(errc::permission_denied,
                "this command needs the file `root-token` of a server agent; run it on that machine, as root or as "
                "the agent's user, and without a locator");
  }
  const auto created =
      call_route(std::bind_front(&agent_client::call, &*grid->agent), "POST", {"bootstrap"}, line.parameters);
  if (!created) return fail(created.error());
  const auto replicas = retry_for(new_grid_timeout, [&] { return check_new_grid(grid->properties); });
  if (!replicas) return fail(replicas.error().code, "the grid is created, but {}", replicas.error().message);
  fmt::print("{}", line.writes_json ? json_line(*replicas) : list_view("replicas", replicas->as_array()));
  if (!line.writes_json) fmt::print("\nThe first token is in the file `admin-token` in this agent's data directory.\n");
  return 0;
}

}  // namespace muster::apps::operate
