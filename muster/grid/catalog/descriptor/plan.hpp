#pragma once

#include <memory>
#include <string>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/descriptor/server_plan.hpp"

namespace muster::grid::catalog::descriptor {

/// Returns the server's descriptor with the `${node.*}` variables filled in and escapes removed. A non-empty
/// `session` replaces `${session.id}`. `Admin::getServerInfo` returns this descriptor while the server's node runs.
/// Fails with `invalid_argument` if `entry.problem` is set, or if the substituted values make the descriptor too large.
[[nodiscard]] result<std::shared_ptr<IceGrid::ServerDescriptor>> resolved_descriptor(const server_entry& entry,
                                                                                     const node_facts& facts,
                                                                                     const std::string& session = {});

/// Returns the plan for running the server on the node that `facts` describes. The plan lacks what the node adds later:
/// the node's locator, the node's property overrides, the redirection of output and the server's `--Ice.Config`
/// argument. `owner` is the client session that has allocated the server. Fails like `resolved_descriptor`.
[[nodiscard]] result<server_plan> make_plan(const server_entry& entry, const node_facts& facts,
                                            const server_owner& owner = {});

/// Whether the server has `activation="session"`. For any other server, the `owner` argument of `make_plan` has no
/// effect.
[[nodiscard]] bool has_session_activation(const server_entry& entry);

}  // namespace muster::grid::catalog::descriptor
