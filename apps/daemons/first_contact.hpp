#pragma once

#include <map>
#include <set>
#include <string>

namespace muster::apps {

/// The state of a node's connections at startup, for the message that an agent prints.
struct first_contact {
  std::set<std::string> replicas{};               ///< the replicas with which the node has a session
  std::map<std::string, std::string> failures{};  ///< the connection error for each replica endpoint
  std::string local_locator{};                    ///< the local locator's proxy, or empty
  std::string status_message{};                   ///< the collocated replica's problem, or empty
  bool awaits_bootstrap{false};                   ///< the collocated replica waits for `muster bootstrap`
};

}  // namespace muster::apps
