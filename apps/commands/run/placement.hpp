#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "apps/commands/run/run_command_line.hpp"

namespace muster::apps {

struct known_node {
  std::string name{};
  std::string blocker{};  ///< why the node cannot take a new copy, such as "is down"; empty if it can
  std::uint64_t servers{0};
  bool is_away{false};  ///< the node is down or drained
};

/// Maps each copy's number to its node. The numbers begin at 1, and may have gaps.
using placed_copies = std::map<int, std::string>;

/// Assigns each copy to a node. A copy in `placed` stays there, unless `--on` excludes its node, there are too many
/// copies, or the port is fixed and another copy stays on that node. Scaling down first removes the copies that are not
/// `serving`. A new copy goes to the node with the fewest copies.
[[nodiscard]] result<placed_copies> place_copies(const deploy_program& wanted, bool has_fixed_port,
                                                 const std::vector<known_node>& nodes, const placed_copies& placed,
                                                 const std::set<int>& serving);

}  // namespace muster::apps
