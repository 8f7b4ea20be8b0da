#include "muster/grid/daemon/http/bearer_token.hpp"

#include <array>

#include <fmt/format.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include "muster/base/invariant.hpp"

namespace muster::grid::daemon {

std::string make_bearer_token() {
  std::array<unsigned char, 32> secret{};
  const int status = ::RAND_bytes(secret.data(), static_cast<int>(secret.size()));
  MUSTER_INVARIANT(status == 1, "the system has entropy");
  return fmt::format("muster_{:02x}", fmt::join(secret, ""));
}

std::string hash_of_token(std::string_view token) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(), digest.data());
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

}  // namespace muster::grid::daemon
