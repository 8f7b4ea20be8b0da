#pragma once

#include <exception>
#include <string>
#include <string_view>

#include "muster/config/property_map.hpp"

namespace muster::ice {

inline constexpr std::string_view plugin_rebuild_advice =
    "build it for the C++11 mapping of Ice 3.7: compile with -DICE_CPP11_MAPPING, link -lIce++11 (and -lIceGrid++11 "
    "for "
    "filters), and name the file lib<name>++11.so.37";

/// Explains in one line why Ice did not start with these properties. `exception` comes from `Ice::initialize`.
/// The line names the properties at fault with their values, except passwords. For TLS properties it also says which
/// values are allowed.
[[nodiscard]] std::string explain_start_failure(const config::property_map& properties,
                                                const std::exception_ptr& exception);

}  // namespace muster::ice
