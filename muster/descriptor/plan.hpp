#pragma once

#include <memory>
#include <string>

#include "muster/base/result.hpp"
#include "muster/descriptor/contents.hpp"
#include "muster/descriptor/server_plan.hpp"

namespace muster::descriptor {

/// The server's descriptor with the facts of its node filled in and escapes removed. `Admin::getServerInfo` answers
/// with it while the node runs, and with `entry.server` otherwise. `invalid_argument` if the entry has a problem, or if
/// the facts make it too large.
[[nodiscard]] result<std::shared_ptr<IceGrid::ServerDescriptor>> resolved_descriptor(const server_entry& entry,
                                                                                     const node_facts& facts,
                                                                                     const std::string& session = {});

/// The plan by which that node runs the server. The node adds its locator, its overrides, the redirection of output and
/// the server's `--Ice.Config` argument. Fails like `resolved_descriptor`.
[[nodiscard]] result<server_plan> plan_of(const server_entry& entry, const node_facts& facts,
                                          const server_owner& owner = {});

/// Whether the server has `activation="session"`. Only then does its owner matter to its plan.
[[nodiscard]] bool runs_for_sessions(const server_entry& entry);

}  // namespace muster::descriptor
