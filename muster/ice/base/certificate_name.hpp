#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <Ice/Communicator.h>
#include <Ice/Connection.h>
#include <IceSSL/IceSSL.h>

#include "muster/base/result.hpp"

namespace muster::ice {

/// The certificate that the peer has sent. Fails with `permission_denied` if the connection does not use TLS, has no
/// certificate, or is closed.
[[nodiscard]] result<IceSSL::CertificatePtr> received_certificate(const Ice::ConnectionPtr& connection);

/// The common name (CN) in the certificate that the peer has sent. Fails with `permission_denied` if
/// `received_certificate` fails, or if the certificate has no CN.
[[nodiscard]] result<std::string> peer_common_name(const Ice::ConnectionPtr& connection);

/// Whether the peer uses TLS and has sent no certificate. Also true once the connection is closed.
[[nodiscard]] bool is_anonymous(const Ice::ConnectionPtr& connection);

/// The certificate that the peer has sent, as PEM. Empty without TLS, without a certificate, and once the connection is
/// closed.
[[nodiscard]] std::string peer_certificate(const Ice::ConnectionPtr& connection);

/// Returns "Master" for "CN=Master,O=Test". The argument has the syntax of RFC 2253, which IceSSL uses. Empty if
/// there is no CN. Honours escapes and quotes, so "CN=" inside the value of another attribute is not taken for the CN.
[[nodiscard]] std::string common_name_of(const std::string& distinguished_name);

/// All values of one attribute of a distinguished name. `type` is in lower case, such as "ou".
[[nodiscard]] std::vector<std::string> attribute_values_of(const std::string& distinguished_name,
                                                           std::string_view type);

/// Whether `Muster.Tls.RequireRoles` is set.
[[nodiscard]] bool requires_roles(const Ice::Communicator& communicator);

/// The kind of peer whose certificate is checked. A replica needs the role (OU) `server`, and a node needs `server` or
/// `agent`.
enum class peer_kind : std::uint8_t { node, replica };

/// Checks that the peer's certificate is verified, has a role for that kind of peer, and has `claimed_name` as its CN.
/// Fails with `permission_denied` and a sentence for the log.
[[nodiscard]] result<void> check_role(const Ice::ConnectionPtr& connection, peer_kind kind,
                                      std::optional<std::string_view> claimed_name);

}  // namespace muster::ice
