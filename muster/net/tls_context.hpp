#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include <openssl/ssl.h>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::net {

/// A node's certificate and key, and the authorities that it trusts. Internal to this folder.
using tls_context = std::shared_ptr<SSL_CTX>;

/// The properties that a `tls_context` honours. They mean what Ice's manual says.
inline constexpr std::array<std::string_view, 6> tls_properties{
    "IceSSL.CAs", "IceSSL.CertFile", "IceSSL.DefaultDir", "IceSSL.KeyFile", "IceSSL.Password", "IceSSL.VerifyPeer"};

/// Reads the files. Both sides of a connection will verify each other. Fails with `invalid_argument` and a message that
/// names the property.
[[nodiscard]] result<tls_context> make_tls_context(const config::property_map& properties);

/// Returns the first reason in this thread's queue of OpenSSL errors, and clears the queue.
[[nodiscard]] std::string take_tls_error();

}  // namespace muster::net
