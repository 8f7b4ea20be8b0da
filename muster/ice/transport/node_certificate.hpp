#pragma once

#include <string>

#include <Ice/Connection.h>

#include "muster/base/result.hpp"

namespace muster::ice {

/// Returns the node name in the peer's certificate, whose chain IceSSL has already verified. The name comes from the
/// first subject alternative name of the form `URI:muster:NAME`, or from the subject's CN if there is none. Fails with
/// `permission_denied` if the connection has no TLS, the peer has no certificate, or the certificate has no name.
[[nodiscard]] result<std::string> node_name_in_certificate(const Ice::ConnectionPtr& connection);

}  // namespace muster::ice
