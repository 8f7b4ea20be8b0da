#pragma once

#include <string>
#include <variant>
#include <vector>

#include "muster/grid/replication/protocol/contacts.hpp"

namespace muster::grid::replication {

/// The inputs of `replica::handle_command`.
namespace operator_commands {

/// Makes `successor` the master, and completes once it serves. On a master this is a switchover, so `successor` must be
/// an active slave. A slave without a master can promote only itself, and first runs the same checks as a starting
/// master. `force` overrides these checks, like `options::force`.
struct promote {
  std::string successor;
  bool force{false};
};
/// Makes this empty replica the master of a new grid. Fails with `already_exists` if this or another replica has data.
/// If two replicas bootstrap at once, the one whose name sorts later fails with `conflict`. Without `force`, the
/// command also fails with `conflict` if one of `options::locators` does not answer.
struct bootstrap {
  bool force{false};
};
/// Pauses or resumes automatic failover, and completes once the arbiter has recorded that.
struct pause_failover {
  bool pauses{true};
};
/// Makes the replica `name` back up its data and copy the master's, and completes once that replica follows the master.
/// Only a master accepts the name of another replica.
struct rejoin {
  std::string name;
};

}  // namespace operator_commands

using operator_command = std::variant<operator_commands::promote, operator_commands::bootstrap,
                                      operator_commands::pause_failover, operator_commands::rejoin>;

/// The inputs of `replica::handle_search`, besides `contact`.
namespace search_events {

/// The addresses to which `options::locators` have resolved.
struct locators {
  std::vector<std::string> addresses;
};
/// The search lacks the addresses of a host name, whose first lookup is still pending. A replica that is about to
/// create a grid, or to become master without a switchover or a failover, then repeats the search.
struct slow_lookup {};
/// Each replica has answered or is unreachable.
struct complete {};

}  // namespace search_events

/// One step of a search for replicas. Report a `contact` with `reach::answered` only after passing the peer's answer to
/// `replica::handle_message`, or if the peer is this replica itself.
using search_event =
    std::variant<search_events::locators, contact, search_events::slow_lookup, search_events::complete>;

}  // namespace muster::grid::replication
