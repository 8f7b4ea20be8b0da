#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

/// Each member of a cluster has a *meta*: opaque bytes that the membership protocol sends to all other members. The
/// member's roles are appended to its meta. That way even a node whose version knows no roles passes them on.
namespace muster::cluster {

struct meta_and_roles {
  bytes meta;
  std::vector<std::string> roles;

  friend bool operator==(const meta_and_roles&, const meta_and_roles&) = default;
};

/// Fails with `invalid_argument` unless the role consists of 1 to 64 ASCII letters, digits or any of `_-.:@`.
[[nodiscard]] result<void> check_role(std::string_view role);
/// Checks each role, and checks that the roles and the meta together fit in `membership::meta_bytes_max`.
[[nodiscard]] result<void> check_roles(const meta_and_roles& unpacked);

[[nodiscard]] bytes pack_roles(const meta_and_roles& unpacked);
/// Splits the result of `pack_roles` into meta and roles. If `packed` does not end with a list of roles, all of it is
/// returned as meta.
[[nodiscard]] meta_and_roles unpack_roles(byte_view packed);

}  // namespace muster::cluster
