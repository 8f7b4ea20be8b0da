#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "muster/config/property_map.hpp"

namespace IceSSL {  // NOLINT(readability-identifier-naming): Ice names it
class Certificate;
}

namespace muster::ice {

/// Whether one of the endpoints uses TLS. The text may also be a whole proxy.
[[nodiscard]] bool has_secure_endpoint(std::string_view endpoints);

/// Makes Ice load the plug-in for TLS if `is_needed` is true or an `IceSSL.` property is set. If `Ice.Plugin.IceSSL` is
/// "1", as Ice's scripting languages allow, replaces that value with the entry point that C++ needs.
void configure_tls_plugin(config::property_map& properties, bool is_needed);

/// The certificate of IceSSL.CertFile, as it was when this object was made. Any thread may use it.
class own_certificate {
 public:
  own_certificate() = default;
  explicit own_certificate(const config::property_map& properties);

  /// A warning if the certificate has expired or is not valid yet. Peers refuse such a certificate without telling its
  /// owner why. Nothing if the certificate is valid, or cannot be read here (PKCS12).
  [[nodiscard]] std::optional<std::string> warning() const;

 private:
  std::string file_;
  std::shared_ptr<IceSSL::Certificate> certificate_;
};

}  // namespace muster::ice
