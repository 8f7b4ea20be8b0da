#include "apps/commands/operate/views.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <sstream>

#include <fmt/ranges.h>

#include "apps/commands/operate/terminal.hpp"
#include "muster/base/json_output.hpp"

namespace muster::apps::operate {
namespace {

constexpr std::size_t status_rows_max = 10;
constexpr std::size_t date_size = std::string_view{"2031-01-31"}.size();

colour colour_of(std::string_view state) {
  if (state == "active" || state == "up" || state == "passing") return colour::green;
  if (state == "inactive" || state == "idle") return colour::plain;
  const bool is_bad = state == "down" || state == "silent" || state == "missing" || state == "unknown" ||
                      state == "activation-timed-out" || state.contains("failing");
  return is_bad ? colour::red : colour::yellow;
}

std::string failure_text(const json::value& failure) {
  return failure.is_null() ? "" : fmt::format("{} (at {})", field(failure, "cause"), field(failure, "time"));
}

table_cell cell_of(const json::value& item, std::string_view column) {
  if (column == "state") return {state_text(item), colour_of(state_text(item))};
  if (column == "last failure") return {failure_text(item.at("last_failure"))};
  if (column == "certificate expires") return {field(item, "certificate_expires").substr(0, date_size)};
  if (column == "node" && !item.as_object().contains(column)) column = "name";
  if (column == "replica" || column == "service" || column == "member") column = "name";
  if (const auto* list = item.as_object().if_contains(column); list != nullptr && list->is_array()) {
    std::string words;
    for (const auto& word : list->get_array()) words.append(words.empty() ? "" : ",").append(word.as_string());
    return {words};
  }
  if (column != "uptime") return {field(item, column)};
  return {item.at("uptime_s").is_null() ? "" : age_text(item.at("uptime_s").as_int64())};
}

std::string problems_view(const json::array& problems) {
  if (problems.empty()) return painted("No problems.", colour::green) + '\n';
  table rows{{{"PROBLEM", colour::bold}, {"SINCE", colour::bold}, {"MESSAGE", colour::bold}}};
  std::map<std::string, std::size_t> left_out;
  for (const auto& problem : problems) {
    const auto kind = field(problem, "kind");
    if (rows.size() > status_rows_max && kind == rows.back().front().text) {
      ++left_out[kind];
    } else {
      rows.push_back({{kind, colour::red}, {age_text(problem.at("age_s").as_int64())}, {field(problem, "message")}});
    }
  }
  std::string out = aligned(rows);
  for (const auto& [kind, count] : left_out) {
    out += fmt::format("and {} more {}; --json shows all\n", count, printable(kind));
  }
  return out;
}

std::string notices_view(const json::value& status) {
  const auto* notices = status.as_object().if_contains("notices");  // a replica of 0.9.0 sends none
  std::string out;
  for (const auto& notice : notices != nullptr ? notices->as_array() : json::array{}) {
    out += fmt::format("{} {}\n", painted("Notice:", colour::yellow), printable(field(notice, "message")));
  }
  return out;
}

/// Formats the table of rollouts. Returns an empty string if there are none.
std::string rollouts_view(const json::value& status) {
  const auto& rollouts = status.at("rollouts").as_array();
  if (rollouts.empty()) return {};
  table rows{{{"ROLLOUT", colour::bold}, {"PROGRESS", colour::bold}}};
  for (const auto& rollout : rollouts) {
    rows.push_back({{field(rollout, "application"), colour::yellow}, {rollout_text(rollout)}});
  }
  return aligned(rows) + '\n';
}

}  // namespace

std::string rollout_text(const json::value& rollout) {
  const auto reason = field(rollout, "waiting");
  std::string state = field(rollout, "failure").empty() ? "running" : "rolling back";
  if (field(rollout, "running") != "true") state = "interrupted";
  if (!reason.empty()) state = "waiting";
  if (const auto user = field(rollout, "begun_by"); !user.empty()) state += ", begun by " + user;
  return fmt::format("{}; {} of {} servers {}{}", state, field(rollout, "switched"), field(rollout, "total"),
                     field(rollout, "kind") == "restart" ? "are restarted" : "have the new descriptor",
                     reason.empty() ? "" : "; " + reason);
}

std::string left_out_text(const json::value& rollout) { return printable(cell_of(rollout, "left_out").text); }

std::string state_text(const json::value& item) {
  return fmt::format("{}{}{}{}", field(item, "state"), field(item, "enabled") == "false" ? ",disabled" : "",
                     field(item, "failing") == "true" ? ",failing" : "",
                     field(item, "outdated") == "true" ? ",outdated" : "");
}

std::string list_view(std::string_view noun, const json::array& items) {
  const std::map<std::string_view, std::vector<std::string>> columns{
      {"servers", {"id", "node", "state", "pid", "uptime", "restarts", "last failure"}},
      {"nodes", {"node", "state", "running", "servers", "load", "version", "host", "address", "certificate expires"}},
      {"services", {"service", "state", "passing", "warning", "critical", "idle", "sources", "tags"}},
      {"tokens", {"name", "right"}},
      {"members", {"member", "state", "roles", "address"}},
      {"keys", {"key", "type", "actors", "nodes"}},
      {"singletons", {"key", "type", "nodes"}},
      {"replicas", {"replica", "role", "state", "term", "lag", "version", "host", "takeover"}}};
  if (items.empty()) return fmt::format("No {}.\n", noun);
  table rows(1);
  for (auto title : columns.at(noun)) {
    std::ranges::transform(title, title.begin(), [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    rows.back().push_back({title, colour::bold});
  }
  for (const auto& item : items) {
    rows.emplace_back();
    for (const auto& column : columns.at(noun)) rows.back().push_back(cell_of(item, column));
  }
  return aligned(rows);
}

std::string status_view(const json::value& status) {
  auto nodes = status.at("nodes").as_array();
  std::stable_partition(nodes.begin(), nodes.end(), [](const auto& node) { return field(node, "state") != "up"; });
  std::string more_nodes;
  if (nodes.size() > status_rows_max) {
    more_nodes = fmt::format("and {} more; see muster nodes list\n", nodes.size() - status_rows_max);
    nodes.resize(status_rows_max);
  }
  std::vector<std::string> servers;
  for (const auto& state : status.at("servers").as_object()) {
    const std::string_view name = state.key();
    if (const auto count = state.value().as_int64(); count != 0) {
      servers.push_back(painted(fmt::format("{} {}", count, name), colour_of(name)));
    }
  }
  if (servers.empty()) servers.emplace_back("none");
  return fmt::format("{}\n{}{}\n{}{}\n{}  {}\n", problems_view(status.at("problems").as_array()) + notices_view(status),
                     rollouts_view(status), list_view("replicas", status.at("replicas").as_array()),
                     list_view("nodes", nodes), more_nodes, painted("SERVERS", colour::bold), fmt::join(servers, ", "));
}

std::string detail_view(const json::value& item, const std::string& indent) {
  std::string out;
  for (const auto& member : item.as_object()) {
    const auto value = field(item, member.key());
    if (value.empty() || value == "[]" || value == "{}") continue;
    out += indent + printable(member.key()) + ':';
    if (member.value().is_object()) {
      out += '\n' + detail_view(member.value(), indent + "  ");
    } else if (const auto* elements = member.value().if_array()) {
      out += '\n';
      for (const auto& element : *elements) {
        const auto inner = indent + "    ";
        out += indent + "  - ";
        out += element.is_object() ? detail_view(element, inner).erase(0, inner.size())
                                   : printable(element.as_string()) + '\n';
      }
    } else if (!value.contains('\n')) {
      out += fmt::format(" {}\n", printable(value));
    } else {
      out += '\n';
      std::istringstream lines{value};
      for (std::string line; std::getline(lines, line);) out += fmt::format("{}  {}\n", indent, printable(line));
    }
  }
  return out;
}

std::string json_line(const json::value& value) { return serialize_json(value) + '\n'; }

}  // namespace muster::apps::operate
