#pragma once

#include "apps/commands/run/survey.hpp"

namespace muster::apps {

/// Implements `--keep`: fills in each omitted option with its deployed value. Fails with `invalid_argument` if the
/// result would change a setting that the user has not named.
[[nodiscard]] result<deploy_program> with_kept_options(deploy_program line, const grid_survey& found);

/// Fails with `conflict` if deploying `wanted` would drop settings of the deployed program that `line` does not
/// mention, unless it has `--keep` or `--replace`. The message lists those settings, without any value that could be a
/// secret.
[[nodiscard]] result<void> check_drops_nothing(const deploy_program& line, const program_application& wanted,
                                               const grid_survey& found);

/// The update strategy of this deployment. With `--keep`, omitted options come from the stored strategy.
[[nodiscard]] grid::catalog::update_strategy strategy_for(const deploy_program& line, const grid_survey& found);

/// Whether `--keep` runs a program in a working directory that probably belongs to an earlier release. `typed` is what
/// the line would deploy without `--keep`.
[[nodiscard]] bool keeps_other_directory(const deploy_program& line, const program_template& typed,
                                         const program_template& deployed);

}  // namespace muster::apps
