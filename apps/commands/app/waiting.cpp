// What `muster app` does while the master waits for servers or drives a rollout.

#include <algorithm>
#include <future>

#include "apps/commands/app/commands.hpp"
#include "apps/commands/app/registry_access.hpp"
#include "apps/commands/operate/api_client.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::apps::app {
namespace {

std::string progress_of(const boost::json::array& applications, const std::string& name) {
  using operate::field;
  for (const auto& application : applications) {
    const auto& rollout = application.at("rollout");
    if (field(application, "name") != name || rollout.is_null()) continue;
    return fmt::format("{}: {} of {} servers have the new descriptor ...",
                       rollout.at("failure").is_null() ? "rolling" : "going back", field(rollout, "switched"),
                       field(rollout, "total"));
  }
  return "waiting for the servers ...";
}

}  // namespace

result<void> with_progress(const grid_connection& grid, const std::string& name,
                           const std::function<result<void>()>& change) {
  return with_progress([&] { return grid.call_route("GET", {"applications"}); }, name, change);
}

result<void> with_progress(const std::function<result<boost::json::value>()>& list, const std::string& name,
                           const std::function<result<void>()>& change) {
  auto listed = list();
  if (!listed) return fail(listed.error());  // an older registry would make the change, and not wait
  auto pending = std::async(std::launch::async, change);
  while (pending.wait_for(std::chrono::milliseconds{250}) != std::future_status::ready) {
    listed = list();
    if (listed) operate::show_progress(progress_of(listed->as_array(), name));
  }
  operate::show_progress({});
  const auto outcome = pending.get();
  if (outcome) return {};
  if (!listed && listed.error().code == errc::outcome_unknown) {
    return fail(errc::outcome_unknown, "the master does not answer any more; see `muster status`");
  }
  auto message = outcome.error().message;
  std::ranges::replace(message, '\n', ' ');                     // the master gives each server that has failed a line
  return fail(outcome.error().code, "{}", printable(message));  // it may quote a server
}

boost::json::object unfinished_rollouts(const grid_connection& grid) {
  boost::json::object rollouts;
  const auto listed = grid.call_route("GET", {"applications"});
  if (!listed) return rollouts;
  for (const auto& application : listed->as_array()) {
    const auto& rollout = application.at("rollout");
    if (!rollout.is_null()) rollouts[operate::field(application, "name")] = rollout;
  }
  return rollouts;
}

void continue_rollouts(const config::app_command_line& line, report& out) {
  registry_access access{line, ice::admin_client::purpose::for_writing};
  const auto connection = access.connect();
  if (!connection) return out.add_error(connection.error());
  const auto& grid = **connection;
  const bool undoes = line.verb == config::app_verb::undo;
  for (const auto& name : line.names) {
    const auto done = with_progress(grid, name, [&] {
      return grid.call_route("POST", {"applications", name, undoes ? "undo" : "resume"}, rollout_parameters(line))
          .map([](const auto&) {});
    });
    if (!done) return out.add_error(done.error());
    const char* outcome = undoes ? "restored" : "updated";
    out.add({{"name", api::to_json_text(name)}, {"outcome", outcome}},
            fmt::format("application '{}' {}\n", name, outcome));
  }
}

}  // namespace muster::apps::app
