#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/actor/kernel/type_signature.hpp"

namespace muster {

namespace actor_kernel {

template <typename T>
consteval std::string_view declared_name() {
  if constexpr (requires { std::string_view{T::message_name}; }) {
    return T::message_name;
  } else {
    return {};
  }
}

}  // namespace actor_kernel

/// The name by which the nodes of a cluster recognise type T: a Slice type id or any name you choose. Never change it,
/// because nodes of different builds compare it. Declare it in the type,
///
///     struct api_message { static constexpr std::string_view message_name = "shop.api"; std::string path; };
///
/// or beside a type that cannot be changed:
///
///     template <> inline constexpr std::string_view muster::message_name<api_message> = "::Shop::ApiMessage";
///
/// If a type declares no name, its name is empty and its messages cannot leave the process. The name is never derived
/// from the C++ name or the members, so other nodes still recognise the type after a rolling upgrade adds a field.
template <typename T>
inline constexpr std::string_view message_name = actor_kernel::declared_name<T>();

// Basic types have names so that they can be replies to other nodes. The names are Slice's, plus "uint" and "ulong".
template <>
inline constexpr std::string_view message_name<bool> = "bool";
template <>
inline constexpr std::string_view message_name<std::uint8_t> = "byte";
template <>
inline constexpr std::string_view message_name<std::int16_t> = "short";
template <>
inline constexpr std::string_view message_name<std::int32_t> = "int";
template <>
inline constexpr std::string_view message_name<std::int64_t> = "long";
template <>
inline constexpr std::string_view message_name<std::uint32_t> = "uint";
template <>
inline constexpr std::string_view message_name<std::uint64_t> = "ulong";
template <>
inline constexpr std::string_view message_name<float> = "float";
template <>
inline constexpr std::string_view message_name<double> = "double";
template <>
inline constexpr std::string_view message_name<std::string> = "string";

/// A type that may leave the process.
template <typename T>
concept named_message = !message_name<T>.empty();

namespace actor_kernel {

/// The C++ name of T. It differs between compilers, so it is for logs only.
template <typename T>
consteval std::string_view compiler_name() {
  constexpr std::string_view signature = __PRETTY_FUNCTION__;
  constexpr std::string_view marker = "T = ";
  constexpr auto begin = signature.find(marker) + marker.size();
  constexpr auto end = signature.find_first_of(";]", begin);
  return signature.substr(begin, end - begin);
}

/// True if messages of type T make no dead letter when their receiver has stopped. A type opts in with
/// `static constexpr bool skips_dead_letter = true;`. The member may also be named `dies_with_actor`.
template <typename T>
consteval bool skips_dead_letter() {
  if constexpr (requires { T::skips_dead_letter; }) return T::skips_dead_letter;
  if constexpr (requires { T::dies_with_actor; }) return T::dies_with_actor;
  return false;
}

/// True if a system actor may handle messages of type T on the sender's thread, inside `tell` (see
/// `spawn_options::is_brief`). The handler must run no user code, because the sender may hold locks. A type opts in
/// with `static constexpr bool may_run_inline = true;`. The member may also be named `teller_may_handle`.
template <typename T>
consteval bool may_run_inline() {
  if constexpr (requires { T::may_run_inline; }) return T::may_run_inline;
  if constexpr (requires { T::teller_may_handle; }) return T::teller_may_handle;
  return false;
}

/// Describes a message type at run time. Each type has one instance in each binary; see `is_same_type`.
struct message_type {
  std::string_view log_name;  ///< the `message_name`, or else the C++ name
  std::string_view name;      ///< the `message_name`; may be empty
  bool skips_dead_letter{false};
  bool may_run_inline{false};
  type_signature signature{};
};

[[nodiscard]] bool is_same_type_in_two_binaries(const message_type& a, const message_type& b) noexcept;
/// Records that two binaries define this message with different members, so that `is_same_type` treats them as
/// different types. Any thread may call it.
void keep_types_apart(std::string_view name);

[[nodiscard]] inline bool is_same_type(const message_type& a, const message_type& b) noexcept {
  return &a == &b || (a.signature.binary != b.signature.binary && is_same_type_in_two_binaries(a, b));
}

template <typename T>
inline constexpr message_type type_of{message_name<T>.empty() ? compiler_name<T>() : message_name<T>, message_name<T>,
                                      skips_dead_letter<T>(), may_run_inline<T>(), signature_of<T>()};

template <typename T>
inline constexpr bool is_variant = false;
template <typename... Ts>
inline constexpr bool is_variant<std::variant<Ts...>> = true;

/// Returns the type of `message`. For a variant, returns the type of the alternative that it holds.
template <typename M>
[[nodiscard]] const message_type& held_type(const M& message) noexcept {
  if constexpr (is_variant<M>) {
    if (message.valueless_by_exception()) return type_of<M>;
    return std::visit([]<typename A>(const A&) -> const message_type& { return type_of<A>; }, message);
  } else {
    return type_of<M>;
  }
}

/// True if an actor with message type M accepts an A, that is, if A is M, an alternative of M, or a variant of some of
/// those alternatives.
template <typename M, typename A>
inline constexpr bool accepts_message = std::is_same_v<M, A>;
template <typename... Ms, typename A>
inline constexpr bool accepts_message<std::variant<Ms...>, A> = (std::is_same_v<Ms, A> || ...);
template <typename... Ms, typename... As>
inline constexpr bool accepts_message<std::variant<Ms...>, std::variant<As...>> =
    (accepts_message<std::variant<Ms...>, As> && ...);

/// Converts an M, or one of its alternatives, to M.
template <typename M, typename A>
[[nodiscard]] M widen(A&& message) {
  if constexpr (std::is_same_v<M, std::remove_cvref_t<A>>) {
    return std::forward<A>(message);
  } else {
    return M{std::in_place_type<std::remove_cvref_t<A>>, std::forward<A>(message)};
  }
}

}  // namespace actor_kernel
}  // namespace muster
