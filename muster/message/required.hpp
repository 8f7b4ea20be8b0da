#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/actor/request.hpp"
#include "muster/message/sendable.hpp"
#include "muster/message/unnamed_reply.hpp"

/// Compile-time errors that explain why a type cannot be sent between nodes.
namespace muster::message {

namespace required_detail {

template <typename T>
struct holder {
  const T value;
};
/// This variable is never defined, because only the addresses of its members are needed. When such an address is a
/// template argument, the compiler's error shows the member's name.
template <typename T>
extern const holder<T> undefined_holder;

template <typename T, std::size_t Index>
inline constexpr auto label =
    &boost::pfr::detail::sequence_tuple::get<Index>(members_of(undefined_holder<std::remove_const_t<T>>.value));

/// Instantiating this always fails. The error shows the template arguments: the message type, the member and its type.
template <typename Message, auto Member, typename Type>
struct member_that_cannot_be_sent {
  static_assert(false,
                "this member cannot be sent to another node, for example because it is a pointer: give its type a "
                "muster::codec, or leave it out; docs/reference/messages.md says what can be sent");
};

template <typename T>
constexpr void check_members() {
  [&]<std::size_t... Indices>(std::index_sequence<Indices...>) {
    [[maybe_unused]] const auto check = []<std::size_t Index>(std::integral_constant<std::size_t, Index>) {
      using type = member_type<Index, T>;
      constexpr support level = support_in_place<type, T>();
      if constexpr (level == support::none) (void)sizeof(member_that_cannot_be_sent<T, label<T, Index>, type>);
      if constexpr (level == support::lossy) warn_of_lossy_type<type>();
    };
    (check(std::integral_constant<std::size_t, Indices>{}), ...);
  }(std::make_index_sequence<member_count<T>>{});
}

/// True if the reply type has a `message_name`. For a variant, one named alternative is enough, because the others may
/// be local messages, such as the asker's timers.
template <typename Reply>
inline constexpr bool has_named_answer = named_message<Reply>;
template <typename... Alternatives>
inline constexpr bool has_named_answer<std::variant<Alternatives...>> = (has_named_answer<Alternatives> || ...);

template <typename Reply>
concept named_and_lossy =
    named_message<Reply> && requires { sizeof(Reply); } && (support_of<Reply>() == support::lossy);
template <typename Reply>
inline constexpr bool is_lossy_answer = named_and_lossy<Reply>;
template <typename... Alternatives>
inline constexpr bool is_lossy_answer<std::variant<Alternatives...>> = (is_lossy_answer<Alternatives> || ...);

}  // namespace required_detail

/// Does not compile unless messages of type T can be sent to other nodes. The error says what is wrong with T. Two
/// cases get only a warning, because they work within one node: a type that would lose data in transit, and a request
/// whose reply cannot be sent, for example because the type of its `reply_to` has no `message_name`.
template <typename T>
constexpr void require_sendable() {
  if constexpr (actor_kernel::is_variant<T>) {
    []<typename... Alternatives>(std::type_identity<std::variant<Alternatives...>>) {
      (require_sendable<Alternatives>(), ...);
    }(std::type_identity<T>{});
  } else {
    static_assert(
        named_message<T>,
        "a message to other nodes needs a name: static constexpr std::string_view message_name = \"shop.api\";");
    if constexpr (request_message<T>) {
      if constexpr (!required_detail::has_named_answer<reply_of<T>>) {
        required_detail::warn_of_unnamed_reply<T, reply_of<T>>();
      } else if constexpr (required_detail::is_lossy_answer<reply_of<T>>) {
        required_detail::warn_of_lossy_type<reply_of<T>>();
      }
    } else if constexpr (actor_kernel::names_reply<T>) {
      if constexpr (!has_codec<actor_kernel::call_reply<T>>) {
        required_detail::warn_of_unsendable_reply<T, typename T::reply>();
      }
    }
    if constexpr (kind_of<T>() == kind::aggregate) {
      required_detail::check_members<T>();
    } else if constexpr (support_of<T>() == support::lossy) {
      required_detail::warn_of_lossy_type<T>();
    } else {
      static_assert(is_serialisable<T>(),
                    "this type cannot be sent to another node: make it an aggregate without C arrays, or give it a "
                    "muster::codec");
    }
  }
}

}  // namespace muster::message
