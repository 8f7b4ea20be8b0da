#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace muster::config {

/// Properties by name, as returned by `Ice::Properties::getPropertiesForPrefix("")` after Ice has read the
/// configuration files and the command line. As in Ice, an empty value means that the property is not set.
using property_map = std::map<std::string, std::string, std::less<>>;

/// The value of a property; empty if it is not set.
[[nodiscard]] std::string value_of(const property_map& properties, std::string_view name);

}  // namespace muster::config
