#pragma once

#include "apps/commands/run/survey.hpp"

namespace muster::apps {

/// For `--keep`: the line, with the deployed value of each option that it does not name. Fails with `invalid_argument`
/// if that would change more than the line names.
[[nodiscard]] result<config::deploy_program> with_kept_options(config::deploy_program line, const grid_survey& found);

/// The strategy of this deployment. With `--keep`, what the line does not name comes from the stored one.
[[nodiscard]] catalog::update_strategy strategy_for(const config::deploy_program& line, const grid_survey& found);

/// Whether `--keep` runs a program in a working directory that probably belongs to an earlier release. `typed` is what
/// the line would deploy without `--keep`.
[[nodiscard]] bool keeps_other_directory(const config::deploy_program& line, const program_template& typed,
                                         const program_template& deployed);

}  // namespace muster::apps
