#pragma once

// Compilers hide warnings that arise in a system header, and an installed Muster's headers are system headers. A line
// marker without the flag 3 makes the rest of this file ordinary code ("Preprocessor Output" in the manual of GNU cpp).
// The pragma only keeps -Wpedantic quiet about the marker, whose number is that of the line after it.
// clang-format off
#pragma GCC system_header
# 9 __FILE__
// clang-format on

namespace muster::message::required_detail {

template <typename Reply>
[[deprecated(
    "the type of this request's reply_to has no message_name, so no answer can come from another node: give that type "
    "a message_name, or wrap it in a struct that has one")]] constexpr void
reply_without_a_name() noexcept {}

template <typename Reply>
[[deprecated(
    "this request's reply cannot be sent to another node, for example because it is a pointer: give its type a "
    "muster::codec; see docs/reference/messages.md")]] constexpr void
reply_cannot_be_sent() noexcept {}

template <typename Variant>
[[deprecated(
    "other nodes cannot find the actors of this key, because its std::variant has no name: before the key, write "
    "template <> inline constexpr std::string_view muster::message_name<YOUR_VARIANT> = \"a.name\";")]] constexpr void
variant_without_a_name() noexcept {}

template <typename Type>
[[deprecated(
    "this type, or a type in it, would arrive changed because the default encoding loses data, so it is not sent to "
    "other nodes: before its first use, write "
    "template <> struct muster::codec<THE_TYPE> with the functions write and read; see "
    "docs/reference/messages.md")]] constexpr void
type_needs_a_codec() noexcept {}

template <typename Type>
constexpr void warn_of_lossy_type() noexcept {
  type_needs_a_codec<Type>();
}

template <typename Variant>
constexpr void warn_of_unnamed_variant() noexcept {
  variant_without_a_name<Variant>();
}

template <typename Request, typename Reply>
constexpr void warn_of_unsendable_reply() noexcept {
  reply_cannot_be_sent<Reply>();
}

/// Instantiating this warns that `Reply` has no `message_name`. The warning shows `Request`, `Reply`, and the line of
/// the program that uses them.
template <typename Request, typename Reply>
constexpr void warn_of_unnamed_reply() noexcept {
  reply_without_a_name<Reply>();
}

}  // namespace muster::message::required_detail
