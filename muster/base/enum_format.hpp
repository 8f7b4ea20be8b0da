#pragma once

#include "muster/base/error.hpp"
#include "muster/base/format.hpp"

namespace muster {

/// Specialise this as true to make fmt print an enum with its `to_string`.
template <typename Enum>
inline constexpr bool formats_by_name = false;
template <>
inline constexpr bool formats_by_name<errc> = true;

template <typename Enum>
concept formatted_by_name = formats_by_name<Enum> && !requires(Enum value) { format_as(value); };

}  // namespace muster

/// Prints an enum by name. All template parameters stay generic, so that a program's own formatter for the enum takes
/// precedence.
template <muster::formatted_by_name Enum, typename Char, typename Enable>
struct fmt::formatter<Enum, Char, Enable> : fmt::formatter<fmt::string_view> {
  template <typename Context>
  auto format(Enum value, Context& context) const {
    return fmt::formatter<fmt::string_view>::format(to_string(value), context);
  }
};
