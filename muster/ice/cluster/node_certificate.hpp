#pragma once

#include <string>

#include <Ice/Connection.h>

#include "muster/base/result.hpp"

namespace muster::ice {

/// The name of the node that the peer's certificate belongs to: the first subject alternative name that is a URI
/// `muster:NAME`, else the subject's CN. IceSSL has already verified the chain. Fails with `permission_denied` without
/// TLS, without a certificate, or without a name in it.
[[nodiscard]] result<std::string> node_name_in_certificate(const Ice::ConnectionPtr& connection);

}  // namespace muster::ice
