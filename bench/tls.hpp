#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>

namespace muster::bench {

/// The cipher suite of every measurement with TLS. It is OpenSSL's first choice, and exists only in TLS 1.3.
inline constexpr std::string_view tls_cipher_suite = "TLS_AES_256_GCM_SHA384";

/// The CA of a measurement with TLS. Its keys are ECDSA P-256, like those of `muster tls`. Each function runs
/// openssl(1), and throws on failure.
class certificate_authority {
 public:
  /// Keeps its files in `directory`, which must exist.
  explicit certificate_authority(const std::filesystem::path& directory);

  /// Returns a directory with ca.pem, and with cert.pem and key.pem for `name`. The certificate has the role `server`.
  [[nodiscard]] std::filesystem::path issue(const std::string& name) const;

  /// Throws unless the server at this port of 127.0.0.1 negotiates `tls_cipher_suite`, has a certificate from this CA,
  /// and rejects a client without a certificate.
  void require_mutual_tls(std::uint16_t port) const;

 private:
  std::filesystem::path directory_;
};

/// The IceSSL properties for mutual authentication, with a directory from `certificate_authority::issue`.
[[nodiscard]] std::map<std::string, std::string> tls_properties(const std::filesystem::path& directory);

/// An Ice endpoint on 127.0.0.1. It uses TLS unless `tls` is null.
[[nodiscard]] std::string loopback_endpoint(std::uint16_t port, const certificate_authority* tls);

}  // namespace muster::bench
