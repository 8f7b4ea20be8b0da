#pragma once

#include <boost/json/array.hpp>

#include "apps/commands/run/program_descriptor.hpp"

namespace muster::apps {

/// What differs, in the form of `api::changes_between`. The values of variables may be secrets, so unless
/// `shows_values` is set, they are `(hidden)`.
[[nodiscard]] boost::json::array changes_of_program(const program_application& before, const program_application& after,
                                                    bool shows_values);

}  // namespace muster::apps
