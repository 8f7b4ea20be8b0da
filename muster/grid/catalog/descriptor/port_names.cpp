#include "muster/grid/catalog/descriptor/port_names.hpp"

#include <algorithm>

#include "muster/base/trim.hpp"

namespace muster::grid::catalog::descriptor {
namespace {

constexpr std::string_view placeholder_start = "{port.";

/// Where the next placeholder begins, and its name. The name is empty if there is none.
std::pair<std::size_t, std::string> find_placeholder(std::string_view text, std::size_t from) {
  for (auto at = text.find(placeholder_start, from); at != text.npos; at = text.find(placeholder_start, at + 1)) {
    const auto rest = text.substr(at + placeholder_start.size());
    const auto name = rest.substr(0, rest.find('}'));
    if (name.size() < rest.size() && is_port_name(name) && !text.substr(0, at).ends_with('$')) {
      return {at, std::string{name}};
    }
  }
  return {};
}

}  // namespace

port_names split_port_names(std::string_view list) {
  port_names out;
  while (!list.empty()) {
    const auto item = list.substr(0, list.find(','));
    out.emplace(trim(item, " "));
    list.remove_prefix(std::min(item.size() + 1, list.size()));
  }
  return out;
}

result<void> check_port_names(const port_names& names) {
  constexpr std::size_t names_max = 16;
  if (names.size() > names_max) {
    return fail(errc::invalid_argument, "a server may have at most {} named ports, but this one has {}", names_max,
                names.size());
  }
  std::set<std::string> variables{port_variable(default_port_name)};
  for (const auto& name : names) {
    if (!is_port_name(name)) {
      return fail(errc::invalid_argument, "a port's name must have 1 to 63 letters, digits, - or _");
    }
    if (variables.insert(port_variable(name)).second) continue;
    return fail(errc::invalid_argument,
                "the port name '{}' is reserved, or too similar to another one: both would set the variable {}; choose "
                "another name",
                name, port_variable(name));
  }
  return {};
}

port_names port_names_in(std::string_view text) {
  port_names out;
  for (auto next = find_placeholder(text, 0); !next.second.empty(); next = find_placeholder(text, next.first + 1)) {
    out.insert(next.second);
  }
  return out;
}

std::string with_named_ports(std::string text, const named_ports& ports) {
  for (auto next = find_placeholder(text, 0); !next.second.empty(); next = find_placeholder(text, next.first + 1)) {
    const auto& [at, name] = next;
    if (ports.contains(name)) {
      text.replace(at, placeholder_start.size() + name.size() + 1, std::to_string(ports.at(name)));
    }
  }
  return text;
}

std::string port_variable(std::string_view name) {
  std::string out = "PORT_";
  for (const char c : name) out += c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  std::ranges::replace(out, '-', '_');
  return out;
}

}  // namespace muster::grid::catalog::descriptor
