#pragma once

#include <string_view>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::grid::daemon {

/// Reads properties from a list such as `A.B=1, --C.D='two words' E.F`. Spaces and commas outside quotes separate the
/// entries. A name without `=` gets the value 1. A property with an empty value is left out. A malformed list fails
/// with `invalid_argument`.
[[nodiscard]] result<config::property_map> parse_property_list(std::string_view list);

}  // namespace muster::grid::daemon
