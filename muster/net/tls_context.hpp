#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <openssl/ssl.h>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/net/certificate_check.hpp"

namespace muster::net {

/// A node's certificate and key, and the CAs that it trusts.
using tls_context = std::shared_ptr<SSL_CTX>;

enum class tls_use : std::uint8_t {
  cluster,  ///< both sides of a connection verify each other
  guest,    ///< mutual verification, for a node that connects but does not listen
  https,    ///< a server's certificate and key; the CAs are optional, and only serve to check its own chain
};

[[nodiscard]] certificate_needs needs_of(tls_use use) noexcept;

/// The properties that a `tls_context` honours. They mean what Ice's manual says.
inline constexpr std::array<std::string_view, 6> tls_properties{
    "IceSSL.CAs", "IceSSL.CertFile", "IceSSL.DefaultDir", "IceSSL.KeyFile", "IceSSL.Password", "IceSSL.VerifyPeer"};

/// Creates a TLS context from the files that the properties name. Fails with `invalid_argument` and a message that
/// names the property.
[[nodiscard]] result<tls_context> make_tls_context(const config::property_map& properties,
                                                   tls_use use = tls_use::cluster);

/// The name that peers read in this node's certificate. Fails like `make_tls_context`.
[[nodiscard]] result<std::string> own_certificate_name(const config::property_map& properties);

}  // namespace muster::net
