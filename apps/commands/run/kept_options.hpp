#pragma once

#include "apps/commands/run/survey.hpp"

namespace muster::apps {

/// For `--keep`: the line, with the deployed value of each option that it does not name. Fails with `invalid_argument`
/// if that would change more than the line names.
[[nodiscard]] result<config::deploy_program> with_kept_options(config::deploy_program line, const grid_survey& found);

}  // namespace muster::apps
