// `muster services` and `muster cluster`.

#include <chrono>
#include <map>
#include <optional>
#include <utility>
#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/views.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/catalog/registration.hpp"

namespace muster::apps::operate {
namespace {

/// Fetches all services, or the instances of the named service. The list is empty if that service does not exist yet.
result<json::array> watched_items(const command_line& line, const api_client& registry) {
  const auto answer = line.name.empty() ? registry.call("GET", {"services"}) : registry.find({"services", line.name});
  if (!answer) return fail(answer.error());
  if (answer->is_null()) return json::array{};
  if (!line.name.empty()) return answer->at("instances").as_array();
  return check_not_stale(answer->as_array()).transform([&] { return answer->as_array(); });
}

/// Maps each service's name, or each instance's id, to a description of its health.
std::map<std::string, std::string> states_of(const json::array& items) {
  std::map<std::string, std::string> out;
  for (const auto& item : items) {
    if (item.as_object().contains("name")) {
      out[field(item, "name")] = fmt::format("{} ({} passing, {} warning, {} critical)", field(item, "state"),
                                             field(item, "passing"), field(item, "warning"), field(item, "critical"));
      continue;
    }
    const auto address = field(item, "address");
    const auto place = address.empty()
                           ? ""
                           : " at " + grid::catalog::authority_of(address, item.at("port").to_number<std::uint16_t>());
    const auto reason = field(item, "reason");
    out[field(item, "id")] = fmt::format("{}{}{}{}", field(item, "health"), place, reason.empty() ? "" : ": ", reason);
  }
  return out;
}

void print_differences(const json::array& before, const json::array& after) {
  auto old_states = states_of(before);
  for (const auto& [name, state] : states_of(after)) {
    if (old_states[name] != state) fmt::print("{}: {}\n", printable(name), printable(state));
    old_states.erase(name);
  }
  for (const auto& [name, state] : old_states) fmt::print("{}: gone\n", printable(name));
}

}  // namespace

result<void> check_not_stale(const json::array& services) {
  if (services.empty() || field(services.front(), "stale") != "true") return {};
  return fail(errc::unavailable,
              "this agent reaches no replica that is up to date, so its list of services may be stale");
}

result<int> edit_instance(const command_line& line, const std::string& method,
                          std::initializer_list<std::string_view> path) {
  const auto answer = api_client{line}.call(method, path, line.parameters);
  if (!answer) return fail(answer.error());
  const auto view = printable(field(*answer, "id") + ": " + field(*answer, "outcome")) + '\n';
  fmt::print("{}", line.writes_json ? json_line(*answer) : view);
  return 0;
}

result<int> watch_services(const command_line& line) {
  std::optional<api_client> registry{std::in_place, line};
  std::optional<json::array> shown;
  bool is_lost = false;
  do {
    const auto items = watched_items(line, *registry);
    if (!items && (!shown || items.error().code == errc::permission_denied)) return fail(items.error());
    if (!std::exchange(is_lost, !items) && is_lost) print_warning(line.program, printable(items.error().message));
    if (is_lost) {
      registry.emplace(line);
    } else if (shown != *items) {
      line.writes_json ? fmt::print("{}", json_line(*items)) : print_differences(shown.value_or(json::array{}), *items);
      shown = *items;
    }
  } while (pause_while_read(std::chrono::milliseconds{500}));
  return 0;
}

result<int> show_cluster(const command_line& line) {
  const api_client registry{line};
  json::array items;
  for (pairs position;;) {
    const auto page = registry.call("GET", {"cluster", line.verb}, position);
    if (!page) return fail(page.error());
    const auto& found = page->as_array();
    if (found.empty() || (!items.empty() && found.back() == items.back())) break;
    items.insert(items.end(), found.begin(), found.end());
    if (line.action == operate_verb::cluster_members) break;
    position = {{"after", field(found.back(), "key")}};
  }
  fmt::print("{}", line.writes_json ? json_line(items) : list_view(line.verb, items));
  return 0;
}

}  // namespace muster::apps::operate
