#pragma once

#include <string>
#include <string_view>

namespace muster::grid::daemon {

/// Makes a token of 256 random bits. Its prefix `muster_` lets secret scanners recognise it.
[[nodiscard]] std::string make_bearer_token();
/// Returns the token's SHA-256 hash, as `sha256sum` prints it. A token cannot be guessed, so its hash needs no salt.
[[nodiscard]] std::string hash_of_token(std::string_view token);

}  // namespace muster::grid::daemon
