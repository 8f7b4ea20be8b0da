#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "apps/commands/run/run_command_line.hpp"

namespace muster::apps {

struct known_node {
  std::string name{};
  std::string obstacle{};  ///< why it takes no new copy, such as "is down"; empty if it does
  std::uint64_t servers{0};
};

/// The id of a copy's server. The first copy is number 1.
[[nodiscard]] std::string server_of_copy(const std::string& service, std::size_t number);

/// Returns the node of each copy. `placed` has the nodes of the servers that are deployed already, by their ids. Such a
/// copy stays, unless `--on` leaves out its node. Each other copy goes to the node that has the fewest.
[[nodiscard]] result<std::vector<std::string>> place_copies(const config::deploy_program& wanted,
                                                            const std::vector<known_node>& nodes,
                                                            const std::map<std::string, std::string>& placed);

}  // namespace muster::apps
