#pragma once

#include <boost/json/array.hpp>

#include "apps/commands/run/program_descriptor.hpp"
#include "muster/grid/catalog/update_strategy.hpp"

namespace muster::apps {

/// Lists the settings that differ between two deployments of a program, as `{path, before, after}` objects. The values
/// of environment variables may be secrets, so they appear as `(hidden)` unless `shows_values` is set.
[[nodiscard]] boost::json::array changes_of_program(const program_application& before, const program_application& after,
                                                    bool shows_values);
[[nodiscard]] boost::json::array changes_of_strategy(const grid::catalog::update_strategy& before,
                                                     const grid::catalog::update_strategy& after);

}  // namespace muster::apps
