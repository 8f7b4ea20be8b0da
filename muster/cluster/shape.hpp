#pragma once

#include <cstddef>
#include <string>
#include <string_view>

/// A *shape* is a string that describes the byte layout of a message type, without the names of types or fields.
/// message/shape_of.hpp generates it. These are its letters:
///
///     1 2 4 8        an integer of that size: also a bool, an enum, a duration or a time point
///     f d r          a float, a double, a ref
///     e p            an enum and a proxy inside a Slice struct
///     [...]          a count and such items: a container, a string or an optional
///     <(...)(...)>   a variant and its alternatives
///     {...}          a block and its members; arrays, tuples and `strong` add only their items
///     {?}            a block that fits any other: of a codec, of Ice, or of a type inside itself
///
/// The letter of an enum, a duration or a time point is followed by *notes* of the form "#subject=value;":
///
///     #0=1/1000;      the subject 0 is the unit, in seconds, as a whole number or a fraction
///     #e40c292d=97;   an enumerator: the 32-bit FNV-1a hash of its unqualified name with bit 0 set, and the low byte
///                     of its value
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
