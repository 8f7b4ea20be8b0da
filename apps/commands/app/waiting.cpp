// Shows progress while the master waits for servers or drives a rollout, and runs `muster app resume` and `undo`.

#include <algorithm>
#include <future>

#include "apps/commands/app/commands.hpp"
#include "apps/commands/app/registry_access.hpp"
#include "apps/commands/operate/api_client.hpp"
#include "apps/commands/operate/rollout_follower.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::apps::app {
namespace {

std::string progress_of(const boost::json::value& rollout) {
  using operate::field;
  if (rollout.is_null()) return "waiting for the servers ...";
  return fmt::format("{}: {} of {} servers have the new descriptor ...",
                     rollout.at("failure").is_null() ? "rolling" : "rolling back", field(rollout, "switched"),
                     field(rollout, "total"));
}

/// Returns the application's unfinished update, or else its unfinished rolling restart. Returns null if the master has
/// neither.
boost::json::value unfinished_rollout(const grid_connection& grid, const std::string& name) {
  using operate::field;
  boost::json::value found;
  const auto listed = grid.call_route("GET", {"rollouts"}, {{"app", name}}).value_or(boost::json::array{});
  for (const auto& rollout : listed.as_array()) {
    const bool is_unfinished = field(rollout, "state") == "running" || field(rollout, "state") == "interrupted";
    if (is_unfinished && (found.is_null() || field(found, "kind") == "restart")) found = rollout;
  }
  return found;
}

}  // namespace

boost::json::value rollout_in(const boost::json::array& applications, const std::string& name) {
  for (const auto& application : applications) {
    if (operate::field(application, "name") == name) return application.at("rollout");
  }
  return nullptr;
}

result<boost::json::value> list_with_application(const grid_connection& grid, const std::string& name) {
  return read_for_application(std::bind_front(&grid_connection::call, &grid), "applications", name);
}

result<void> with_progress(const grid_connection& grid, const std::string& name,
                           const std::function<result<void>()>& change) {
  return with_progress([&] { return list_with_application(grid, name); }, name, change);
}

result<void> with_progress(const std::function<result<boost::json::value>()>& list, const std::string& name,
                           const std::function<result<void>()>& change) {
  auto listed = list();
  // Stop if the applications cannot be listed. IceGrid's registry cannot list them, and would not wait for the servers
  // either.
  if (!listed) return fail(listed.error());
  auto pending = os::start_call("change", change);
  std::string last_reason;
  while (pending.wait_for(std::chrono::milliseconds{250}) != std::future_status::ready) {
    listed = list();
    if (!listed) continue;
    const auto rollout = rollout_in(listed->as_array(), name);
    const auto reason = operate::field(rollout, "waiting");
    if (!reason.empty() && std::exchange(last_reason, reason) != reason) {
      operate::show_progress({});
      print_warning("muster", "the rollout is waiting: " + printable(reason));
    }
    operate::show_progress(progress_of(rollout));
  }
  operate::show_progress({});
  const auto outcome = pending.get();
  if (outcome) return {};
  auto message = outcome.error().message;
  std::ranges::replace(message, '\n', ' ');  // join the master's lines, one per failed server
  // Escape control characters, because the message may quote a server's output.
  return fail(outcome.error().code, "{}", printable(message));
}

boost::json::object member_of_applications(const grid_connection& grid, std::string_view member) {
  boost::json::object out;
  const auto listed = grid.call_route("GET", {"applications"});
  if (!listed) return out;
  for (const auto& application : listed->as_array()) {
    const auto* value = application.as_object().if_contains(member);
    if (value != nullptr && !value->is_null()) out[operate::field(application, "name")] = *value;
  }
  return out;
}

void continue_rollouts(const app_command_line& line, report& out) {
  const bool undoes = line.verb == app_verb::undo;
  for (const auto& name : line.names) {
    registry_access access{line, grid::ice::admin_client::purpose::for_writing};
    const auto connection = access.connect();
    if (!connection) return out.add_error(connection.error());
    const auto& grid = **connection;
    const auto rollout = unfinished_rollout(grid, name);
    const bool is_restart = operate::field(rollout, "kind") == "restart";
    const auto request = [&] {
      return with_progress(grid, name, [&] {
        return grid.call_route("POST", {"applications", name, undoes ? "undo" : "resume"}, rollout_parameters(line))
            .transform([](const auto&) {});
      });
    };
    operate::rollout_follower follower{line.properties,
                                       {line.program, name, operate::field(rollout, "id"), is_restart}};
    if (const auto done = undoes ? request() : follower.await(request); !done) return out.add_error(done.error());
    const char* outcome = undoes ? "restored" : "updated";
    out.add({{"name", grid::front_end::api::to_json_text(name)}, {"outcome", is_restart ? "unchanged" : outcome}},
            is_restart ? fmt::format("the restart of application '{}' is {}\n", name, undoes ? "stopped" : "complete")
                       : fmt::format("application '{}' {}\n", name, outcome));
  }
}

}  // namespace muster::apps::app
