#pragma once

#include <cstddef>
#include <string_view>

/// A *shape* is a string that describes the byte layout of a message type, without the names of types or fields.
/// message/shape_of.hpp generates it, and docs/internals/protocols/messages.md has its grammar.
namespace muster::cluster {

/// The maximum size of a shape. A longer shape is truncated, and the remainder is not compared.
inline constexpr std::size_t shape_bytes_max = 4096;

/// Whether a message of either shape can be decoded as the other. Corresponding aggregates and variants may differ only
/// in that one is a prefix of the other. The arguments need not be valid shapes.
[[nodiscard]] bool shapes_fit(std::string_view left, std::string_view right) noexcept;

}  // namespace muster::cluster
