#pragma once

#include <initializer_list>
#include <string_view>

#include "apps/common/configuration.hpp"

/// Warnings about command-line options that a command accepts but does not use. Configuration files cause no such
/// warnings, because other programs may share them. Each option gets one warning, even if the command reconnects.
namespace muster::apps {

/// Whether the command line has this property or parameter.
[[nodiscard]] bool has_argument(const property_arguments& arguments, std::string_view name);

/// Prints the message unless there has been a warning about this option or property.
void print_warning_once(std::string_view name, const std::string& message);
/// Prints the warning "NAME has no effect CIRCUMSTANCE", once per name. `name` is an option or a property.
void warn_of_unused(std::string_view name, std::string_view circumstance);
/// Warns that an argument has no effect, for each argument whose name begins with one of the prefixes.
void warn_of_unused_among(const property_arguments& arguments, std::initializer_list<std::string_view> prefixes,
                          std::string_view circumstance);
/// Warns that an argument has no effect, for each argument whose name is not in `used`.
void warn_of_unused_except(const property_arguments& arguments, std::initializer_list<std::string_view> used,
                           std::string_view circumstance);

}  // namespace muster::apps
