#pragma once

#include <Ice/Communicator.h>
#include <Ice/Connection.h>

#include "muster/base/event.hpp"
#include "muster/grid/daemon/revocation_gate.hpp"
#include "muster/grid/trust/credential.hpp"

namespace muster::grid::ice {

/// Returns the peer's address and certificate. The certificate is empty unless the peer has sent one. The connection
/// may be null or closed.
[[nodiscard]] trust::peer peer_of(const Ice::ConnectionPtr& connection);

/// Installs the check for revoked certificates in the communicator's TLS context. Call this before the communicator has
/// a connection. `log` must outlive the communicator.
[[nodiscard]] daemon::revocation_gate install_revocation_gate(const Ice::CommunicatorPtr& communicator, event_log& log);

}  // namespace muster::grid::ice
