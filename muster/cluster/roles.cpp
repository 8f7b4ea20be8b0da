#include "muster/cluster/roles.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>

#include "muster/actor/actor_address.hpp"
#include "muster/membership/bounds.hpp"

namespace muster::cluster {
namespace {

constexpr std::size_t role_bytes_max = 64;
constexpr std::array<std::uint8_t, 6> roles_tag{0xff, 'r', 'o', 'l', 'e', 's'};

bool ends_with_roles_tag(byte_view packed) {
  return packed.size() > roles_tag.size() && std::ranges::equal(packed.last(roles_tag.size()), roles_tag);
}

}  // namespace

result<void> check_role(std::string_view role) { return actor_kernel::check_name("the role", role, role_bytes_max); }

result<void> check_roles(const meta_and_roles& unpacked) {
  for (const std::string& role : unpacked.roles) {
    if (auto valid = check_role(role); !valid) {
      return fail(errc::invalid_argument, "cluster.roles: {}", valid.error().message);
    }
  }
  if (const std::size_t size = pack_roles(unpacked).size();
      !unpacked.roles.empty() && size > membership::meta_bytes_max) {
    return fail(errc::invalid_argument, "cluster.roles and the node's meta take {} bytes together; the limit is {}",
                size, membership::meta_bytes_max);
  }
  return {};
}

/// The layout: the meta, each role with a comma after it, one byte for the size of that list, and `roles_tag`.
bytes pack_roles(const meta_and_roles& unpacked) {
  bytes packed = unpacked.meta;
  // If the user's `meta` happens to end with `roles_tag`, an empty list of roles is appended. Otherwise `unpack_roles`
  // would read the end of `meta` as roles.
  if (unpacked.roles.empty() && !ends_with_roles_tag(packed)) return packed;
  for (const std::string& role : unpacked.roles) {
    std::ranges::copy(role, std::back_inserter(packed));
    packed.push_back(',');
  }
  packed.push_back(static_cast<std::uint8_t>(packed.size() - unpacked.meta.size()));
  std::ranges::copy(roles_tag, std::back_inserter(packed));
  return packed;
}

meta_and_roles unpack_roles(byte_view packed) {
  meta_and_roles unpacked{.meta = {packed.begin(), packed.end()}, .roles = {}};
  if (!ends_with_roles_tag(packed)) return unpacked;
  const std::size_t list_end = packed.size() - roles_tag.size() - 1;
  const std::size_t list_bytes = packed[list_end];
  if (list_bytes > list_end) return unpacked;
  unpacked.meta.resize(list_end - list_bytes);
  std::string role;
  for (const std::uint8_t character : packed.subspan(unpacked.meta.size(), list_bytes)) {
    if (character == ',') {
      unpacked.roles.push_back(std::exchange(role, {}));
    } else {
      role.push_back(static_cast<char>(character));
    }
  }
  return unpacked;
}

}  // namespace muster::cluster
