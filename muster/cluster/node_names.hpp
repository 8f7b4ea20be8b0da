#pragma once

#include <cstddef>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster::cluster {

/// A node's name is a *stem*, optionally followed by one of these marks and a random suffix. The suffix gives different
/// names to processes that share a certificate. Names chosen by users cannot contain a mark, so a generated name never
/// equals the name in another certificate.

inline constexpr char derived_mark = '+';  ///< marks a member's name derived from its certificate: "till+3fa9c1"
inline constexpr char guest_mark = '~';    ///< marks a guest's name
/// Marks a certificate that only guests may use. For example, "guest/tools" allows guests with the stem "tools".
inline constexpr std::string_view guest_certificate_prefix = "guest/";

[[nodiscard]] constexpr bool is_derived_name(std::string_view name) noexcept { return name.contains(derived_mark); }
[[nodiscard]] constexpr bool is_guest_name(std::string_view name) noexcept { return name.contains(guest_mark); }
[[nodiscard]] std::string_view stem_of(std::string_view name) noexcept;

/// Whether the holder of a certificate may use the node name `name`. Without TLS, `certificate_name` is empty, and
/// every name is allowed.
[[nodiscard]] bool allows_name(std::string_view certificate_name, std::string_view name) noexcept;

/// Like `actor_kernel::check_name`, but allows a mark and a suffix.
[[nodiscard]] result<void> check_node_name(std::string_view subject, std::string_view name, std::size_t length_max);

}  // namespace muster::cluster
