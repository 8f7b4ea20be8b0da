#pragma once

#include <Ice/Communicator.h>
#include <Ice/Connection.h>
#include <Ice/Current.h>

#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/tokens.hpp"

/// A grid without TLS on a single machine identifies its replicas and nodes by the users who own their sockets. The
/// checks in this file pass unless `Muster.Peers.RequireOwnUser` is set. They always accept root and this process's
/// user, and fail with `permission_denied` and a sentence for the peer's operator. Any thread may call them.
namespace muster::grid::ice {

[[nodiscard]] bool requires_own_user(const Ice::Communicator& communicator);

/// Whether this request comes from neither root nor this process's user, in a grid that checks its peers' users.
[[nodiscard]] bool is_from_other_user(const Ice::Current& request);

/// Checks the peer that has sent this request, unless this process has opened the connection. Another user's peer
/// needs an administrator's token in the request's context. Logs a refusal.
[[nodiscard]] result<void> check_caller(const Ice::Current& request, const catalog::token_map& tokens, event_log& log);

/// Checks the replica to which this process has connected, because any user can listen on the port of a replica that is
/// down. Another user's replica passes if `check_caller` has accepted a token from that user, or if this process is a
/// server agent that was given MUSTER_TOKEN to join a grid.
[[nodiscard]] result<void> check_callee(const Ice::Communicator& communicator, const Ice::ConnectionPtr& connection);

/// The context with which this process passes the peer's `check_caller`. It has MUSTER_TOKEN only if that is needed:
/// this process is not root, and has connected without TLS to another user of this machine.
[[nodiscard]] Ice::Context credentials_for(const Ice::ConnectionPtr& connection);

}  // namespace muster::grid::ice
