#pragma once

#include <map>
#include <set>
#include <string>

namespace muster::apps {

/// What a node has reached when it greets its operator.
struct first_contact {
  std::set<std::string> replicas{};               ///< the names of those with which it has a session
  std::map<std::string, std::string> failures{};  ///< by the endpoint of a replica
  std::string local_locator{};                    ///< its proxy, or empty
  std::string trouble{};                          ///< of the replica in its own process, or empty
  bool awaits_bootstrap{false};                   ///< that replica does
};

}  // namespace muster::apps
