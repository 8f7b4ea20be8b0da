#pragma once

#include <cstddef>
#include <string_view>

/// A *shape* is a text that describes the bytes of a message type, without any name. message/shape_of.hpp makes it, and
/// docs/internals/protocols/messages.md has its grammar.
namespace muster::cluster {

/// A longer shape is cut off, and what follows is not compared.
inline constexpr std::size_t shape_bytes_max = 4096;

/// Whether a message of either shape can be read as the other: each aggregate and variant of one is a prefix of its
/// counterpart. Any text is safe to pass.
[[nodiscard]] bool shapes_fit(std::string_view left, std::string_view right) noexcept;

}  // namespace muster::cluster
