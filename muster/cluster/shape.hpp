#pragma once

#include <cstddef>
#include <string>
#include <string_view>

/// A *shape* is a string that describes the byte layout of a message type, without the names of types or fields.
/// message/shape_of.hpp generates it, and docs/internals/protocols/messages.md has its grammar. A letter may be
/// followed by *notes* of the form "#subject=value;", which give the unit of a duration or the values of enumerators.
namespace muster::cluster {

/// The maximum size of a shape without its notes. A longer shape is truncated, and the remainder is not compared.
inline constexpr std::size_t shape_bytes_max = 4096;
/// Once a shape's notes have this size, it gets no further ones. That keeps its notice below `links::full_batch_bytes`,
/// so that no message overtakes the notice.
inline constexpr std::size_t shape_note_bytes_max = 7000;

/// Whether a message of either shape can be decoded as the other. Corresponding aggregates and variants may differ only
/// in that one is a prefix of the other. Notes must agree only if both shapes have one on the same subject. The
/// arguments need not be valid shapes.
[[nodiscard]] bool shapes_fit(std::string_view left, std::string_view right);
[[nodiscard]] std::string without_notes(std::string_view shape);

}  // namespace muster::cluster
