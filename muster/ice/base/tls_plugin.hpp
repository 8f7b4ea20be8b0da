#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "muster/config/property_map.hpp"

namespace IceSSL {  // NOLINT(readability-identifier-naming): Ice names it
class Certificate;  // NOLINT(readability-identifier-naming)
}

namespace muster::ice {

/// Whether one of the endpoints uses TLS. `endpoints` may also be a whole proxy string.
[[nodiscard]] bool has_secure_endpoint(std::string_view endpoints);

/// Sets `Ice.Plugin.IceSSL` so that Ice loads the TLS plug-in, if `is_needed` is true or an `IceSSL.` property is set.
/// An existing value is kept, except "1", which works only in Ice for scripting languages. "1" is replaced with the
/// plug-in's C++ entry point, even if `is_needed` is false and no `IceSSL.` property is set.
void configure_tls_plugin(config::property_map& properties, bool is_needed);

/// This process's certificate, which the constructor reads from the file that IceSSL.CertFile names. Thread-safe.
class own_certificate {
 public:
  own_certificate() = default;
  explicit own_certificate(const config::property_map& properties);

  /// Says that the process now shows this certificate. That also holds for the copies of this object.
  void replace(const std::string& pem);

  /// A warning if the certificate has expired or is not valid yet. Peers refuse such a certificate without telling its
  /// owner why. Returns nothing if the certificate is valid, or if this class cannot read the file (such as PKCS12).
  [[nodiscard]] std::optional<std::string> warning() const;
  /// Like `warning`, and also in the last 14 days before the certificate expires. Otherwise empty.
  [[nodiscard]] std::string early_warning(std::int64_t wall_clock_ms) const;

 private:
  struct shared_state;

  [[nodiscard]] std::shared_ptr<IceSSL::Certificate> current() const;

  std::string file_;
  std::shared_ptr<shared_state> state_;  ///< null if no file is set
};

}  // namespace muster::ice
