#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>

namespace muster::message {

/// An enum with a fixed underlying type, such as `enum E : int`. `E{0}` compiles only for such enums.
template <typename E>
concept has_fixed_type = std::is_enum_v<E> && requires { E{0}; };
/// An enum of flags, recognised by its `operator|`. A combination of flags need not be an enumerator.
template <typename E>
concept bit_set = std::is_enum_v<E> && requires(E a, E b) {
  { a | b } -> std::same_as<E>;
};

/// Finds the enumerators of E at compile time, by scanning the 256 values that start at `first`. It passes them as
/// template arguments to a function and parses that function's `__PRETTY_FUNCTION__`. There the compiler prints an
/// enumerator as a name, and any other value as a number with a cast.
template <typename E>
class enumerators {
 public:
  using number = std::underlying_type_t<E>;
  static constexpr std::size_t count = 256;
  static constexpr std::int64_t first = std::is_signed_v<number> ? (sizeof(number) == 1 ? -128 : -16) : 0;

  [[nodiscard]] static constexpr bool is_scanned(std::int64_t value) noexcept {
    return value >= first && value < first + static_cast<std::int64_t>(count);
  }

  /// True if `value` is an enumerator of E, or if E is a `bit_set`. An enum with a fixed underlying type also accepts
  /// all values outside the scanned range. If the scan finds no enumerator, such an enum accepts every value.
  [[nodiscard]] static constexpr bool contains(std::int64_t value) noexcept {
    if constexpr (bit_set<E>) {
      return true;
    } else {
      if (!is_scanned(value)) return has_fixed_type<E>;
      return (has_fixed_type<E> && !scanned.has_any) || name_hash_of(value) != 0;
    }
  }
  /// Returns a hash of the unqualified name of the enumerator with this value, or 0 if there is none. The hash is part
  /// of the wire format, and does not depend on the compiler. `is_scanned(value)` must be true.
  [[nodiscard]] static constexpr std::uint32_t name_hash_of(std::int64_t value) noexcept {
    return scanned.name_hashes[static_cast<std::size_t>(value - first)];
  }

 private:
  struct table {
    std::array<std::uint32_t, count> name_hashes{};
    bool has_any{false};
  };

  template <E... Values>
  static constexpr std::string_view signature_with() {
    return __PRETTY_FUNCTION__;
  }

  // Suppress GCC's warning for the casts below, which may exceed the range of an enum without a fixed underlying type.
  // That is harmless, because the results are only printed. Clang rejects such a cast, so 0 is used there instead.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
  template <std::int64_t Value>
  static constexpr bool can_cast =
      requires { typename std::integral_constant<E, static_cast<E>(static_cast<number>(Value))>; };

  template <std::int64_t... Offsets>
  static constexpr table scan_range(std::integer_sequence<std::int64_t, Offsets...>) {
    return scan(
        signature_with<static_cast<E>(static_cast<number>(can_cast<first + Offsets> ? first + Offsets : 0))...>(),
        {can_cast<first + Offsets>...});
  }
#pragma GCC diagnostic pop

  /// True if the compiler printed an enumerator, as in "scope::color::red", and not a cast such as "(scope::color)7".
  static constexpr bool is_name(std::string_view text) {
    const auto cast_end = text.rfind(')');
    if (cast_end == text.npos || cast_end + 1 == text.size()) return true;
    for (const char c : text.substr(cast_end + 1)) {
      if ((c < '0' || c > '9') && c != '-') return true;
    }
    return false;
  }

  /// The hash function FNV-1a (Fowler, Noll and Vo), with the lowest bit set so that the result is never 0.
  static constexpr std::uint32_t hash_of(std::string_view name) {
    std::uint32_t hash = 0x811c9dc5U;
    for (const char c : name) hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x01000193U;
    return hash | 1U;
  }

  static constexpr table scan(std::string_view rest, const std::array<bool, count>& was_cast) {
    table out;
    constexpr std::string_view marker = "Values = ";
    rest.remove_prefix(rest.find(marker) + marker.size() + 1);  // + 1: the opening bracket
    // `rest` now begins like "color::red, (color)1, ...". Split it at commas. A comma inside brackets belongs to a
    // qualified name, as in "box<int, int>::red", so it does not count.
    std::size_t index = 0;
    std::size_t begin = 0;
    int depth = 0;
    for (std::size_t i = 0; index != count; ++i) {
      const char c = rest[i];
      const bool ends_list = depth == 0 && (c == '}' || c == '>');
      if (ends_list || (depth == 0 && c == ',')) {
        const std::string_view text = rest.substr(begin, i - begin);
        if (was_cast[index] && is_name(text)) out.name_hashes[index] = hash_of(text.substr(text.rfind(':') + 1));
        out.has_any = out.has_any || out.name_hashes[index] != 0;
        ++index;
        begin = i + 2;  // skips ", "
      } else if (c == '<' || c == '(' || c == '{') {
        ++depth;
      } else if (c == '>' || c == ')' || c == '}') {
        --depth;
      }
    }
    return out;
  }

  static constexpr table scanned = scan_range(std::make_integer_sequence<std::int64_t, count>{});
};

}  // namespace muster::message
