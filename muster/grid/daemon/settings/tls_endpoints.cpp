#include "muster/grid/daemon/settings/tls_endpoints.hpp"

#include <algorithm>
#include <array>

#include "muster/config/number_text.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {
namespace {

/// If these properties make every TLS handshake fail, returns the reason. Otherwise returns an empty string.
std::string_view handshake_failure_reason(const config::property_map& properties) {
  const std::string ciphers = config::value_of(properties, "IceSSL.Ciphers");
  // An anonymous cipher needs no certificate. In IceSSL.Ciphers, a ! or - before a name disables that cipher.
  for (const char* anonymous_cipher : {"ADH", "AECDH", "aNULL"}) {
    const auto offset = ciphers.find(anonymous_cipher);
    if (offset != std::string::npos && (offset == 0 || (ciphers[offset - 1] != '!' && ciphers[offset - 1] != '-'))) {
      return {};
    }
  }
  const auto is_set = [&](const char* name) {
    const std::string value = config::value_of(properties, name);
    return !value.empty() && value != "0";
  };
  if (!is_set("IceSSL.CertFile")) return "this replica has no certificate; set IceSSL.CertFile";
  constexpr std::array authorities{"IceSSL.CAs", "IceSSL.CertAuthFile", "IceSSL.CertAuthDir", "IceSSL.UsePlatformCAs"};
  // With VerifyPeer=2, the default, each client must present a certificate, so a trusted CA is required.
  if (config::parse_integer(config::value_of(properties, "IceSSL.VerifyPeer")).value_or(2) == 2 &&
      std::ranges::none_of(authorities, is_set)) {
    return "clients need a certificate and no certificate authority is trusted; set IceSSL.CAs, or lower "
           "IceSSL.VerifyPeer";
  }
  return {};
}

}  // namespace

bool has_only_tls(const config::property_map& properties, std::string_view endpoints) {
  const auto resolved = resolved_endpoints(properties, endpoints);
  return !resolved.empty() && std::ranges::all_of(resolved, &config::endpoint_text::is_encrypted);
}

result<std::string> check_tls_endpoints(const config::property_map& properties) {
  std::string warning;
  const auto reason = handshake_failure_reason(properties);
  if (reason.empty()) return warning;
  for (const std::string_view adapter : registry_adapters()) {
    const std::string name = fmt::format("{}.Endpoints", adapter);
    const std::string endpoints = config::value_of(properties, name);
    if (std::ranges::none_of(resolved_endpoints(properties, endpoints), &config::endpoint_text::is_encrypted)) continue;
    warning = fmt::format("{}={}: no TLS handshake can succeed, because {}", name, endpoints, reason);
    if (has_only_tls(properties, endpoints)) return fail(errc::invalid_argument, "{}", warning);
  }
  return warning;
}

}  // namespace muster::grid::daemon
