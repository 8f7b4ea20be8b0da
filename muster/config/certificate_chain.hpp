#pragma once

#include <cstdint>
#include <string>

#include "muster/config/number_text.hpp"
#include "muster/config/property_map.hpp"

namespace muster::config {

/// The default limit for the length of a certificate chain, including the peer's own certificate and the root. IceSSL's
/// default of 3 allows only one intermediate CA.
inline constexpr int default_chain_length_max = 10;

/// How many certificates a peer's chain may have. 0 or less means any number.
[[nodiscard]] inline std::int64_t chain_length_max(const property_map& properties) {
  return parse_integer(value_of(properties, "IceSSL.VerifyDepthMax")).value_or(default_chain_length_max);
}

/// Sets IceSSL.VerifyDepthMax to `default_chain_length_max`, unless the user has set it.
inline void allow_long_chains(property_map& properties) {
  auto& limit = properties["IceSSL.VerifyDepthMax"];
  if (limit.empty()) limit = std::to_string(default_chain_length_max);
}

}  // namespace muster::config
