#include "apps/commands/app/outline.hpp"

#include <algorithm>
#include <string_view>

#include "muster/base/format.hpp"
#include "muster/base/json_output.hpp"
#include "muster/grid/catalog/descriptor/copies.hpp"

namespace muster::apps::app {
namespace {

namespace json = boost::json;

/// Formats a JSON value for display. A string is quoted only if it is empty, begins or ends with a space, or contains a
/// control character. The description that marks an application of `muster run` is replaced by a readable note.
std::string value_text(const json::value& value) {
  if (!value.is_string()) return serialize_json(value);
  const std::string_view text = value.get_string();
  if (text == grid::catalog::descriptor::run_description) return "(managed by `muster run`)";
  const bool is_plain = !text.empty() && !text.starts_with(' ') && !text.ends_with(' ') && !has_control_character(text);
  return is_plain ? std::string{text} : serialize_json(value);
}

bool is_empty(const json::value& value) {
  if (value.is_object()) return value.get_object().empty();
  if (value.is_array()) return value.get_array().empty();
  return value.is_string() && value.get_string().empty();
}

void append_outline(std::string& out, const json::object& tree, std::size_t depth) {
  // In a path such as `servers / s1 / properties / Ice.Trace`, the keys at depths 1 and 3 are fixed attributes, and
  // the user chose those at depths 2 and 4. Hide an empty attribute, but show a property that the user set to "".
  const bool lists_attributes = depth % 2 == 1;
  for (const auto& member : tree) {
    if (lists_attributes && is_empty(member.value())) continue;
    out += fmt::format("{:{}}{}:", "", 2 * depth, value_text(member.key()));
    if (const auto* branch = member.value().if_object()) {
      out += '\n';
      append_outline(out, *branch, depth + 1);
    } else {
      out += fmt::format(" {}\n", value_text(member.value()));
    }
  }
}

std::string change_line(const json::value& change) {
  std::string path;
  for (const auto& name : change.at("path").as_array()) path += (path.empty() ? "" : " / ") + value_text(name);
  const json::value& before = change.at("before");
  const json::value& after = change.at("after");
  if (before.is_array() && after.is_array()) {
    // Describe a changed list by what it gains or loses. `before` holds only the removed items and `after` only the
    // added ones, so both are empty if only the order has changed.
    if (before == after) return fmt::format("  ~ {}: in another order\n", path);
    if (is_empty(before)) return fmt::format("  ~ {}: adds {}\n", path, value_text(after));
    if (is_empty(after)) return fmt::format("  ~ {}: removes {}\n", path, value_text(before));
  }
  if (!before.is_null() && !after.is_null()) {
    return fmt::format("  ~ {}: {} -> {}\n", path, value_text(before), value_text(after));
  }
  const json::value& value = before.is_null() ? after : before;
  return fmt::format("  {} {}{}\n", before.is_null() ? '+' : '-', path,
                     value.is_object() ? "" : ": " + value_text(value));
}

}  // namespace

std::string outline(const json::object& tree) {
  std::string out;
  append_outline(out, tree, /*depth=*/1);
  return out;
}

std::string servers_text(const json::object& lists) {
  std::string out;
  for (const auto& [key, label] : {std::pair{"added", "added"},
                                   {"removed", "removed, with their data"},
                                   {"changed", "changed without a restart"},
                                   {"restarted", "restarted"},
                                   {"untouched", "left alone"}}) {
    std::string ids;
    for (const auto& id : lists.at(key).as_array()) ids += (ids.empty() ? "" : ", ") + value_text(id);
    if (!ids.empty()) out += fmt::format("  servers {}: {}\n", label, ids);
  }
  return out;
}

std::string changes_text(const json::array& changes) {
  std::string out;
  for (const auto& change : changes) out += change_line(change);
  return out;
}

}  // namespace muster::apps::app
