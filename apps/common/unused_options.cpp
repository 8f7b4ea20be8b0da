#include "apps/common/unused_options.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "apps/common/property_argument.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/base/mutex.hpp"

namespace muster::apps {
namespace {

std::string option_for(std::string_view name) {
  static const std::map<std::string_view, const char*> options{{agent_property, "--agent"},
                                                               {"Ice.Default.Locator", "--locator"},
                                                               {"IceGridAdmin.Replica", "-r/--replica"},
                                                               {"IceGridAdmin.Username", "-u/--username"},
                                                               {"IceGridAdmin.Password", "-p/--password"}};
  if (options.contains(name)) return options.at(name);
  return fmt::format("{}{}", name.starts_with('-') ? "" : "--", name);
}

}  // namespace

bool has_argument(const property_arguments& arguments, std::string_view name) {
  return std::ranges::count(arguments, name, &property_arguments::value_type::first) != 0;
}

void print_warning_once(std::string_view name, const std::string& message) {
  static checked_mutex mutex;
  static std::set<std::string> warned MUSTER_GUARDED_BY(mutex);
  const mutex_guard lock{mutex};
  if (warned.emplace(name).second) print_warning("muster", printable(message));
}

void warn_of_unused(std::string_view name, std::string_view circumstance) {
  print_warning_once(name, fmt::format("{} has no effect {}", option_for(name), circumstance));
}

void warn_of_unused_among(const property_arguments& arguments, std::initializer_list<std::string_view> prefixes,
                          std::string_view circumstance) {
  for (const auto& argument : arguments) {
    const auto matches = [&](std::string_view prefix) { return argument.first.starts_with(prefix); };
    if (std::ranges::any_of(prefixes, matches)) warn_of_unused(argument.first, circumstance);
  }
}

void warn_of_unused_except(const property_arguments& arguments, std::initializer_list<std::string_view> used,
                           std::string_view circumstance) {
  for (const auto& [name, value] : arguments) {
    if (name != timeout_property && std::ranges::count(used, name) == 0) warn_of_unused(name, circumstance);
  }
}

}  // namespace muster::apps
