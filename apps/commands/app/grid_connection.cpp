#include "apps/commands/app/grid_connection.hpp"

#include "muster/base/base64.hpp"

namespace muster::apps::app {

result<boost::json::value> read_for_application(const operate::route_caller& call, std::string_view list,
                                                const std::string& name) {
  if (!name.empty()) {
    auto part = operate::call_route(call, "GET", {list}, {{"app", name}});
    if (part || part.error().code != errc::conflict) return part;
  }
  return operate::call_route(call, "GET", {list});
}

operate::pairs rollout_parameters(const app_command_line& line) {
  operate::pairs out;
  if (!line.delay.empty()) out.emplace_back("delay", line.delay);
  if (!line.stable_time.empty()) out.emplace_back("stable", line.stable_time);
  if (line.allows_down_nodes) out.emplace_back("allow-down", "true");
  if (line.is_forced) out.emplace_back("force", "true");
  return out;
}

result<void> grid_connection::send_by_route(const grid::catalog::change& change, const app_command_line& line,
                                            const std::string& rollout_id) const {
  auto parameters = rollout_parameters(line);
  if (line.restarts || line.refuses_restarts) parameters.emplace_back("restart", line.restarts ? "true" : "false");
  if (line.waits || line.rolls) parameters.emplace_back("wait", "true");
  if (line.rolls) parameters.emplace_back("rolling", "true");
  if (!rollout_id.empty()) parameters.emplace_back("rollout", rollout_id);
  return operate::call_route(std::bind_front(&grid_connection::call, this), "POST", {"changes"}, parameters,
                             bytes_to_base64(grid::catalog::encode(change)))
      .transform([](const auto&) {});
}

}  // namespace muster::apps::app
