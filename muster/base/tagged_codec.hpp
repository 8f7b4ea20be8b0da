#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>

#include "muster/base/codec.hpp"

/// Functions that read enumerators, booleans and variants. The message codecs share them.
namespace muster {

/// Reads a one-byte enumerator. For a value above `last`, it marks the reader as failed and returns `Enum{}`.
template <typename Enum>
[[nodiscard]] Enum get_enum(byte_reader& in, Enum last) {
  const std::uint8_t value = in.u8();
  if (value > static_cast<std::uint8_t>(last)) {
    in.set_failed();
    return Enum{};
  }
  return static_cast<Enum>(value);
}

/// Reads 0 or 1. Any other byte marks the reader as failed.
[[nodiscard]] inline bool get_bool(byte_reader& in) {
  const std::uint8_t value = in.u8();
  if (value > 1) in.set_failed();
  return value == 1;
}

/// Makes the variant `out` hold the alternative whose index is `kind`. Then calls `get(in, alternative)` to read the
/// alternative's content. Returns false if `kind` is out of range.
template <typename Variant, typename Get, std::size_t Index = 0>
[[nodiscard]] bool get_alternative(byte_reader& in, std::uint8_t kind, Variant& out, const Get& get) {
  if constexpr (Index == std::variant_size_v<Variant>) {
    return false;
  } else {
    if (kind != Index) return get_alternative<Variant, Get, Index + 1>(in, kind, out, get);
    get(in, out.template emplace<Index>());
    return true;
  }
}

}  // namespace muster
