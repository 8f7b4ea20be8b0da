#pragma once

#include <concepts>

#include "muster/base/error.hpp"
#include "muster/message/reader.hpp"
#include "muster/message/writer.hpp"

namespace muster {

/// Specialise this to serialise a type that cannot be written member by member, such as a type with invariants, a
/// handle, or a type of another library. Put the specialisation beside T, before any code serialises T:
///
///     template <>
///     struct muster::codec<money> {
///       static void write(const money& value, muster::message::writer& into) { into.u64(value.cents()); }
///       static money read(muster::message::reader& from) { return money{from.u64()}; }
///     };
///
/// To reject invalid input, `read` calls `from.set_failed(why)` and returns any value. Bytes that `read` leaves unread
/// are skipped, so a later version of your program can append fields. That version checks `from.at_end()` before it
/// reads a new field, because older senders omit the field. For members that are already serialisable, use
/// `message::write(into, member)` and `message::read<Member>(from)`.
template <typename T>
struct codec;

/// Encodes an error as its code and its message. The flag for `is_safe_to_repeat` is not sent.
template <>
struct codec<error> {
  static void write(const error& value, message::writer& into);
  static error read(message::reader& from);
};

namespace message {

/// True if `codec` is specialised for T.
template <typename T>
concept has_codec = requires { sizeof(codec<T>); };

/// True if `codec<T>` has the required functions `write` and `read`.
template <typename T>
concept valid_codec = requires(const T& value, writer& into, reader& from) {
  codec<T>::write(value, into);
  { codec<T>::read(from) } -> std::convertible_to<T>;
};

}  // namespace message
}  // namespace muster
