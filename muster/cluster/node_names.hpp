#pragma once

#include <cstddef>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster::cluster {

/// A node's name is a *stem*, which a mark and a random suffix may follow. No name that a user gives has such a mark.
/// So the processes that share one certificate have different names, and none has a name of another certificate.

inline constexpr char derived_mark = '+';  ///< a member, as in "till+3fa9c1"
inline constexpr char guest_mark = '~';    ///< a guest
/// A certificate with the name "guest/tools" is only for guests, whose stem is "tools".
inline constexpr std::string_view guest_certificate_prefix = "guest/";

[[nodiscard]] constexpr bool is_derived_name(std::string_view name) noexcept {
  return name.find(derived_mark) != std::string_view::npos;
}
[[nodiscard]] constexpr bool is_guest_name(std::string_view name) noexcept {
  return name.find(guest_mark) != std::string_view::npos;
}
[[nodiscard]] std::string_view stem_of(std::string_view name) noexcept;

/// Whether the holder of a certificate may be the node `name`. Without TLS, `certificate_name` is empty and allows all.
[[nodiscard]] bool allows_name(std::string_view certificate_name, std::string_view name) noexcept;

/// Like `actor_kernel::check_name`, but allows a mark and a suffix.
[[nodiscard]] result<void> check_node_name(std::string_view subject, std::string_view name, std::size_t length_max);

}  // namespace muster::cluster
