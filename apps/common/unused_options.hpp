#pragma once

#include <initializer_list>
#include <string_view>

#include "apps/common/configuration.hpp"

/// Warnings of what a command accepts on its command line, but does not use. A configuration file gets none of them,
/// because other programs may share it. A command may connect many times, so each option gets only one warning.
namespace muster::apps {

/// Whether the command line has this property or parameter.
[[nodiscard]] bool has_argument(const property_arguments& arguments, std::string_view name);

/// Prints the message unless there has been a warning about this option or property.
void print_warning_once(std::string_view name, const std::string& message);
/// `name` is an option or a property. `circumstance` continues the sentence "NAME has no effect".
void warn_of_unused(std::string_view name, std::string_view circumstance);
/// Likewise for each argument whose name begins with one of the prefixes.
void warn_of_unused_among(const property_arguments& arguments, std::initializer_list<std::string_view> prefixes,
                          std::string_view circumstance);
/// Likewise for each argument but those with these names.
void warn_of_unused_except(const property_arguments& arguments, std::initializer_list<std::string_view> used,
                           std::string_view circumstance);

}  // namespace muster::apps
