#pragma once

#include <exception>
#include <string>

#include "muster/config/property_map.hpp"

namespace muster::ice {

/// Explains in one line why Ice did not start with these properties. `exception` comes from `Ice::initialize`.
/// The line names the properties at fault with their values, except passwords. For TLS properties it also says which
/// values are allowed.
[[nodiscard]] std::string explain_start_failure(const config::property_map& properties,
                                                const std::exception_ptr& exception);

}  // namespace muster::ice
