#include "muster/grid/ice/trust/peer.hpp"

#include <IceSSL/OpenSSL.h>

#include "muster/grid/daemon/certificates.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/remote_address.hpp"
#include "muster/ice/base/tls_plugin.hpp"

namespace muster::grid::ice {

trust::peer peer_of(const Ice::ConnectionPtr& connection) {
  trust::peer out{muster::ice::remote_address(connection)};
  if (!connection) return out;
  if (const auto certificate = muster::ice::received_certificate(connection)) {
    out.certificate =
        daemon::credential_of(*dynamic_cast<const IceSSL::OpenSSL::Certificate&>(**certificate).getCert());
  }
  return out;
}

daemon::revocation_gate install_revocation_gate(const Ice::CommunicatorPtr& communicator, event_log& log) {
  return {muster::ice::tls_context_of(communicator), log};
}

}  // namespace muster::grid::ice
