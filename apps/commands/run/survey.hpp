#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/commands/operate/api_client.hpp"
#include "apps/commands/operate/rollout_follower.hpp"
#include "apps/commands/run/program_descriptor.hpp"
#include "muster/grid/catalog/update_strategy.hpp"

namespace muster::apps {

/// What `muster run` has found in the grid before it changes anything.
struct grid_survey {
  std::vector<known_node> nodes{};
  std::optional<program_application> deployed{};
  /// The copies that nodes still have although the master lacks the application. Their program is unknown.
  program_application kept{};
  std::set<int> serving{};  ///< the numbers of the copies that are healthy, or idle and on-demand
  /// Identifies the deployed version. It is sent as `if-tag`, so that the update fails after a concurrent change.
  std::string tag{};
  grid::catalog::update_strategy strategy{};
  std::optional<operate::rollout_target> running_update{};
};

[[nodiscard]] result<grid_survey> survey_grid(const operate::api_client& grid, const std::string& name);

/// Computes the application to deploy. `program` is empty if the command changes only the number of copies.
[[nodiscard]] result<program_application> plan_application(deploy_program command, const program_template& program,
                                                           const grid_survey& found);

struct copies_tally {
  std::set<int> passing{};
  std::set<int> asleep{};
  std::map<int, std::string> failure_reasons{};  ///< for each of the other copies, why it is not passing
};

[[nodiscard]] result<copies_tally> count_copies(const operate::api_client& grid,
                                                const program_application& application);

}  // namespace muster::apps
