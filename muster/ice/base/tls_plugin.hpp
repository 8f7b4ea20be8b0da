#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "muster/config/property_map.hpp"

struct ssl_ctx_st;

namespace Ice {      // NOLINT(readability-identifier-naming): Ice names it
class Communicator;  // NOLINT(readability-identifier-naming)
}

namespace muster::ice {

/// Whether one of the endpoints uses TLS. `endpoints` may also be a whole proxy string.
[[nodiscard]] bool has_secure_endpoint(std::string_view endpoints);

/// Sets `Ice.Plugin.IceSSL` so that Ice loads the TLS plug-in, if `is_needed` is true or an `IceSSL.` property is set.
/// An existing value is kept, except "1", which works only in Ice for scripting languages. "1" is replaced with the
/// plug-in's C++ entry point, even if `is_needed` is false and no `IceSSL.` property is set. If the plug-in is loaded,
/// `IceSSL.VerifyDepthMax` gets Muster's default.
void configure_tls_plugin(config::property_map& properties, bool is_needed);

/// Returns the OpenSSL context that holds this process's certificate, or null if the IceSSL plug-in is not loaded.
[[nodiscard]] ssl_ctx_st* tls_context_of(const std::shared_ptr<Ice::Communicator>& communicator);

/// Lets an object adapter accept only those TLS connections whose certificate is verified and has a role. Unlike
/// `IceSSL.TrustOnly`, which requires every OU of a subject to match, it accepts a subject with further OUs.
void require_role_at(const std::shared_ptr<Ice::Communicator>& communicator, std::string adapter);

}  // namespace muster::ice
