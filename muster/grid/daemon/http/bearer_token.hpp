#pragma once

#include <string>
#include <string_view>

namespace muster::os {

/// 256 random bits behind the prefix `muster_`, by which scanners of secrets can find it.
[[nodiscard]] std::string make_bearer_token();
/// SHA-256, as `sha256sum` prints it. A token cannot be guessed, so its hash needs no salt.
[[nodiscard]] std::string hash_of_token(std::string_view token);

}  // namespace muster::os
