#include "muster/grid/daemon/settings/property_list.hpp"

#include <string>
#include <vector>

#include "muster/base/trim.hpp"

namespace muster::grid::daemon {
namespace {

bool is_one_of(char c, std::string_view characters) { return characters.contains(c); }

result<std::vector<std::string>> split_entries(std::string_view list) {
  std::vector<std::string> entries(1);
  char open_quote = '\0';
  const auto toggles_quote = [&](char c) { return open_quote == '\0' ? is_one_of(c, "'\"") : c == open_quote; };
  for (std::size_t i = 0; i < list.size(); ++i) {
    const char c = list[i];
    if (c == '\\' && i + 1 < list.size() && (toggles_quote(list[i + 1]) || is_one_of(list[i + 1], "\\#="))) {
      entries.back() += list[++i];
    } else if (toggles_quote(c)) {
      open_quote = open_quote == '\0' ? c : '\0';
    } else if (open_quote == '\0' && is_one_of(c, ", \t\r\n")) {
      entries.emplace_back();
    } else {
      entries.back() += c;
    }
  }
  if (open_quote != '\0') return fail(errc::invalid_argument, "the quote {} is not closed", open_quote);
  std::erase(entries, "");
  return entries;
}

}  // namespace

result<config::property_map> parse_property_list(std::string_view list) {
  const auto entries = split_entries(list);
  if (!entries) return fail(entries.error());
  config::property_map out;
  for (std::string_view entry : *entries) {
    if (entry.starts_with("--")) entry.remove_prefix(2);
    const std::size_t equals = entry.find('=');
    const std::string name{trim(entry.substr(0, equals), " \t")};
    // Reject an entry such as -h, which is probably part of an endpoint that was not put in quotes.
    if (name.empty() || name.starts_with('-')) return fail(errc::invalid_argument, "'{}' is not a property", entry);
    out[name] = equals == std::string_view::npos ? "1" : trim(entry.substr(equals + 1), " \t");
  }
  std::erase_if(out, [](const auto& property) { return property.second.empty(); });
  return out;
}

}  // namespace muster::grid::daemon
