#pragma once

#include <cstdint>
#include <string>

namespace muster::cluster {

/// What a process knows about its own certificate chain at one moment. `net::check_certificate` computes it.
struct certificate_status {
  enum class verdict : std::uint8_t {
    valid,
    expiring,
    lapsed,      ///< a certificate of the chain has expired, or is not valid yet
    unsuitable,  ///< the chain was not issued for this use
    untrusted,   ///< this process's CAs reject the chain; a peer with other CAs might accept it
  };

  verdict found{verdict::valid};
  std::string message{};      ///< the certificate at fault and the remedy; empty if the chain is valid
  std::int64_t expires_s{0};  ///< the earliest expiry in the chain, in seconds since 1970

  [[nodiscard]] bool is_usable() const noexcept { return found == verdict::valid || found == verdict::expiring; }
};

}  // namespace muster::cluster
