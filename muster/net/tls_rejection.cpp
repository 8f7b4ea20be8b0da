#include "muster/net/tls_rejection.hpp"

#include <openssl/ssl.h>

namespace muster::net {

bool is_certificate_alert(int alert) noexcept {
  switch (alert) {
    case SSL_AD_BAD_CERTIFICATE:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
    case SSL_AD_CERTIFICATE_REVOKED:
    case SSL_AD_CERTIFICATE_EXPIRED:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_CERTIFICATE_REQUIRED:
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_DECRYPT_ERROR: return true;  // a bad signature, as from another CA with the same name
    default: return false;
  }
}

}  // namespace muster::net
