#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "muster/cluster/certificate_status.hpp"
#include "muster/config/property_map.hpp"

struct ssl_ctx_st;

namespace muster::net {

/// What a process's role requires of its certificate, besides valid dates.
struct certificate_needs {
  bool as_server{false};
  bool as_client{false};
  bool trusted_by_own_cas{false};  ///< the peers use the same `IceSSL.CAs` as this process
};

/// Verifies the context's own certificate chain as a peer would at `now_s`, in seconds since 1970. The context was made
/// from these properties, by `make_tls_context` or by IceSSL. A context without a certificate counts as valid.
///
/// Only the chain that OpenSSL builds counts, not every certificate in the files. A certificate is expiring in the last
/// 14 days or in the last quarter of its lifetime, whichever is shorter.
[[nodiscard]] cluster::certificate_status check_certificate(ssl_ctx_st& context, const config::property_map& properties,
                                                            certificate_needs needs, std::int64_t now_s);

/// The context's certificate and its intermediate CAs, in PEM. Empty if it has none.
[[nodiscard]] std::string chain_of(ssl_ctx_st& context);
/// Whether the context's CAs accept a result of `chain_of`, apart from its dates and its purpose.
[[nodiscard]] bool trusts_chain(ssl_ctx_st& context, std::string_view pem);

}  // namespace muster::net
