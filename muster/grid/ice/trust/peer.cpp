#include "muster/grid/ice/trust/peer.hpp"

#include <IceSSL/OpenSSL.h>

#include "muster/grid/daemon/certificates.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/remote_address.hpp"
#include "muster/ice/base/tls_plugin.hpp"

namespace muster::ice {

trust::peer peer_of(const Ice::ConnectionPtr& connection) {
  trust::peer out{remote_address(connection)};
  if (!connection) return out;
  if (const auto certificate = received_certificate(connection)) {
    out.certificate = os::credential_of(*dynamic_cast<const IceSSL::OpenSSL::Certificate&>(**certificate).getCert());
  }
  return out;
}

os::revocation_gate install_revocation_gate(const Ice::CommunicatorPtr& communicator, event_log& log) {
  return {tls_context_of(communicator), log};
}

}  // namespace muster::ice
