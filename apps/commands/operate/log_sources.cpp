#include "apps/commands/operate/log_sources.hpp"

#include <algorithm>

namespace muster::apps::operate {
namespace {

/// Returns the servers that a failed rollout has tried to start: those of its steps up to the last failed step.
std::vector<std::string> tried_servers(const json::value& rollout) {
  std::vector<std::string> ids;
  if (field(rollout, "failure").empty()) return ids;
  auto tried_count = rollout.at("steps").as_array().size();
  for (const auto& step : rollout.at("steps").as_array()) {
    ids.push_back(field(step, "server"));
    if (!step.at("failures").as_array().empty()) tried_count = ids.size();
  }
  ids.resize(tried_count);
  return ids;
}

}  // namespace

result<json::value> log_source::read(const api_client& registry, pairs parameters) const {
  if (!node.empty()) parameters.emplace_back("node", node);
  return registry.call("GET", {"servers", server, "logs"}, parameters);
}

std::string log_source::identify(const api_client& registry, std::string_view file) const {
  const auto end = read(registry, {{"file", std::string{file}}, {"lines", "0"}});
  return end ? field(*end, "file_id") : "";
}

std::vector<log_source> failed_servers::of_application(const std::string& name, const json::array& deployed) {
  const auto rollouts = registry_.call("GET", {"rollouts"}, {{"app", name}}).value_or(json::array{});
  json::value last;
  for (const auto& one : rollouts.as_array()) {
    if (field(one, "kind") != "restart" && !one.at("steps").as_array().empty()) last = one;
  }
  std::vector<log_source> out;
  for (const auto& id : tried_servers(last)) {
    if (std::ranges::any_of(deployed, [&](const auto& server) { return field(server, "id") == id; })) continue;
    const auto [known, is_new] = nodes_.try_emplace({field(last, "id"), id});
    if (is_new) known->second = find_node(id, deployed);
    if (!known->second.empty()) out.push_back({id, known->second});
  }
  return out;
}

std::vector<log_source> failed_servers::with_id(const std::string& id) {
  const auto rollouts = registry_.call("GET", {"rollouts"}).value_or(json::array{});
  for (const auto& one : rollouts.as_array()) {
    if (std::ranges::count(tried_servers(one), id) == 0) continue;
    const auto deployed = registry_.call("GET", {"servers"}, {{"app", field(one, "application")}});
    const auto node = find_node(id, deployed.value_or(json::array{}).as_array());
    if (!node.empty()) return {{id, node}};
    break;
  }
  return {};
}

std::string failed_servers::find_node(const std::string& id, const json::array& deployed) const {
  const auto has_output = [&](const std::string& node) {
    return !log_source{id, node}.identify(registry_, "stdout").empty();
  };
  // In a start-first update, the new copy usually runs on the same node as the old one, so look there first. Their ids
  // differ by a final "b".
  for (const auto& server : deployed) {
    const auto other = field(server, "id");
    if ((other + 'b' == id || id + 'b' == other) && has_output(field(server, "node"))) return field(server, "node");
  }
  const auto nodes = registry_.call("GET", {"nodes"}).value_or(json::array{});
  for (const auto& node : nodes.as_array()) {
    const bool may_have_it = field(node, "runs_programs") == "true" && field(node, "state") != "silent";
    if (may_have_it && has_output(field(node, "name"))) return field(node, "name");
  }
  return {};
}

}  // namespace muster::apps::operate
