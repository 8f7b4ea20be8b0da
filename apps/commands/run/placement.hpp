#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/commands/run/run_command_line.hpp"

namespace muster::apps {

struct known_node {
  std::string name{};
  std::string obstacle{};  ///< why it takes no new copy, such as "is down"; empty if it does
  std::uint64_t servers{0};
};

/// Returns the node of each copy. `placed` has the nodes of the copies that are deployed already. Such a copy stays,
/// unless `--on` leaves out its node. Each other copy goes to the node that has the fewest.
[[nodiscard]] result<std::vector<std::string>> place_copies(const config::deploy_program& wanted, bool has_fixed_port,
                                                            const std::vector<known_node>& nodes,
                                                            const std::vector<std::string>& placed);

}  // namespace muster::apps
