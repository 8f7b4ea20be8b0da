#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "muster/base/result.hpp"
#include "muster/base/streamed.hpp"
#include "muster/base/strong.hpp"

namespace muster {

using node_incarnation = strong<struct node_incarnation_tag, std::uint64_t>;
using actor_incarnation = strong<struct actor_incarnation_tag, std::uint64_t>;
/// A wildcard. An address with this incarnation refers to whichever actor has the address's path when a message or a
/// watch request arrives. No actor has this incarnation.
inline constexpr actor_incarnation any_incarnation{0};

/// A process in a cluster. A process that restarts under the same name has a new incarnation and is a different node.
struct actor_node {
  std::string name;
  node_incarnation incarnation;

  friend bool operator==(const actor_node&, const actor_node&) = default;
  friend auto operator<=>(const actor_node&, const actor_node&) = default;
};

/// Identifies an actor for all time. A later actor at the same path has a different incarnation; a node never reuses an
/// actor incarnation. Addresses sort by node, then by path, then by incarnation.
struct actor_address {
  actor_node node;
  std::string path;  ///< "/user/api", "/system/cluster/receptionist"
  actor_incarnation incarnation;

  friend bool operator==(const actor_address&, const actor_address&) = default;
  friend auto operator<=>(const actor_address&, const actor_address&) = default;
  friend std::ostream& operator<<(std::ostream& out, printing::streamed<actor_address> address);
};

/// Formats an address for display, as in "shop/user/api#17".
[[nodiscard]] std::string to_string(const actor_address& address);

namespace actor_kernel {

/// True for the characters that a name may contain: A-Z a-z 0-9 _ - . : @.
[[nodiscard]] bool is_name_letter(char c) noexcept;
/// Checks the name of an actor, actor system or node: 1 to `length_max` characters that `is_name_letter` accepts. Fails
/// with `invalid_argument` and a message that begins with `subject`.
[[nodiscard]] result<void> check_name(std::string_view subject, std::string_view name, std::size_t length_max = 255);

/// Builds a path such as "/user/$17" by concatenating the arguments. It avoids `fmt::format`, which is several times
/// slower, because each spawn and ask needs such a path.
[[nodiscard]] std::string numbered_path(std::string_view parent, std::string_view prefix, std::uint64_t number);

/// Hashes a path. For a generated name, such as "/user/$17", the hash is the number. Actors that are spawned in
/// sequence then get adjacent buckets, which avoids most cache misses in a large table.
struct path_hash {
  // Deliberately not `noexcept`: libstdc++'s tables then cache each hash, and do not reread the paths when they grow.
  [[nodiscard]] std::size_t operator()(std::string_view path) const;
};

}  // namespace actor_kernel
}  // namespace muster

template <>
struct std::hash<muster::actor_address> {
  std::size_t operator()(const muster::actor_address& address) const noexcept {
    // Usually the node's and the actor's incarnations suffice for the hash. But all addresses with `any_incarnation` on
    // one node would collide, so hash their path instead.
    if (address.incarnation == muster::any_incarnation) {
      return std::hash<std::string>{}(address.path) ^ address.node.incarnation.value();
    }
    return std::hash<std::uint64_t>{}(address.incarnation.value() * 0x9e3779b97f4a7c15U ^
                                      address.node.incarnation.value());
  }
};

template <>
struct fmt::formatter<muster::actor_address> : fmt::formatter<std::string> {
  template <typename Context>
  auto format(const muster::actor_address& address, Context& context) const {
    return fmt::formatter<std::string>::format(muster::to_string(address), context);
  }
};
