#pragma once

#include <boost/json/array.hpp>

#include "apps/commands/run/program_descriptor.hpp"
#include "muster/grid/catalog/update_strategy.hpp"

namespace muster::apps {

/// What differs, in the form of `api::changes_between`. The values of variables may be secrets, so unless
/// `shows_values` is set, they are `(hidden)`.
[[nodiscard]] boost::json::array changes_of_program(const program_application& before, const program_application& after,
                                                    bool shows_values);
[[nodiscard]] boost::json::array changes_of_strategy(const catalog::update_strategy& before,
                                                     const catalog::update_strategy& after);

}  // namespace muster::apps
