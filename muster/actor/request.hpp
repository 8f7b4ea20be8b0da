#pragma once

#include <chrono>
#include <concepts>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/request_record.hpp"
#include "muster/base/deletion_reason.hpp"
#include "muster/base/instant.hpp"

/// There are two kinds of request. One carries a member `reply_to`. The other only *names its reply*, by declaring a
/// `reply` type, and is wrapped in a `call` when it is asked:
///
///     struct greet { using reply = std::string; std::string who; };
namespace muster {

inline constexpr duration default_ask_timeout = std::chrono::seconds{5};

/// The type of the answer to a request with a `reply_to`.
template <typename Request>
using reply_of = typename decltype(Request::reply_to)::message_type;

/// A message with a member `actor_ref<Reply> reply_to`.
template <typename T>
concept request_message = std::same_as<decltype(T::reply_to), actor_ref<reply_of<T>>>;

namespace actor_kernel {

template <typename T>
concept reply_type = std::is_void_v<T> || (sizeof(T) != 0 && std::is_move_constructible_v<T>);

/// A message with a member type `reply`, and without a `reply_to`. The last condition is for g++, where `T::reply` also
/// matches if T or one of its bases is itself called `reply`.
template <typename T>
concept names_reply =
    !requires { &T::reply_to; } && reply_type<typename T::reply> && !std::is_base_of_v<typename T::reply, T>;

template <typename T>
concept askable = request_message<T> || names_reply<T>;

/// A message type that an actor with message type M accepts, but that cannot be asked because it has no reply.
template <typename T, typename M>
concept one_way_message = accepts_message<M, T> && !askable<T>;
inline constexpr deletion_reason no_reply{
    "this message has no reply, so it cannot be asked: add `using reply = YOUR_TYPE;` to it, or use tell"};

template <typename Request>
struct answer_to : std::type_identity<reply_of<Request>> {};
template <names_reply Request>
struct answer_to<Request> : std::type_identity<typename Request::reply> {};
/// The type of a request's answer, taken from its `reply` type or from its `reply_to` member.
template <askable Request>
using answer_type = typename answer_to<Request>::type;

/// The request's `message_name` with a suffix, or an empty name if it has none.
template <typename Request, char... Suffix>
struct derived_name {
  static constexpr std::size_t stem = message_name<Request>.size();
  struct letters {
    char
        text[stem + sizeof...(Suffix)];  // NOLINT(modernize-avoid-c-arrays): a std::array for each name compiles slowly
  };
  static constexpr letters stored = [] {
    letters out{};
    std::size_t size = 0;
    for (const char letter : message_name<Request>) out.text[size++] = letter;
    ((out.text[size++] = Suffix), ...);
    return out;
  }();
  static constexpr std::string_view value{stored.text, stem == 0 ? 0 : sizeof stored.text};
};

/// Wraps the answer to a request that declares a `reply` type. The wrapper supplies the `message_name`, so any
/// serialisable type can be a reply.
template <typename Request>
struct call_reply {
  static constexpr std::string_view message_name = derived_name<Request, '#', 'r'>::value;
  std::conditional_t<std::is_void_v<typename Request::reply>, std::monostate, typename Request::reply> value;
  duration queued_time{0};  ///< the time that the request and its nested asks spent in mailboxes
};

template <typename Request>
struct call {
  static constexpr std::string_view message_name = derived_name<Request, '#', 'c'>::value;
  Request content;
  actor_ref<call_reply<Request>> reply_to;
  /// The request's start and deadline. They apply if the message arrives without its `request_record`.
  request_time time{};
};

template <typename T>
inline constexpr bool is_call_reply = false;
template <typename Request>
inline constexpr bool is_call_reply<call_reply<Request>> = true;

template <typename T>
inline constexpr bool is_call = false;
template <typename Request>
inline constexpr bool is_call<call<Request>> = true;

/// Appends the wrapper `call<A>` to the variant for each A that declares a `reply` type.
template <typename Variant, typename... As>
struct add_calls : std::type_identity<Variant> {};
template <typename... Ms, typename A, typename... As>
struct add_calls<std::variant<Ms...>, A, As...>
    : add_calls<std::conditional_t<names_reply<A> && !(std::is_same_v<Ms, call<A>> || ...),
                                   std::variant<Ms..., call<A>>, std::variant<Ms...>>,
                As...> {};

template <typename M>
struct calls_added : std::conditional<names_reply<M>, std::variant<M, call<M>>, M> {};
template <typename... Ms>
struct calls_added<std::variant<Ms...>> : add_calls<std::variant<Ms...>, Ms...> {};
/// The message type M, plus the wrapper `call<A>` for each alternative A that declares a `reply` type.
template <typename M>
using with_calls = typename calls_added<M>::type;

/// Like `select_acceptor`, but also accepts `call<Request>`, the wrapper in which an ask sends a request. It is for
/// ref targets that only forward messages, and so cannot know whether the final actor accepts that wrapper.
template <typename M, typename Target>
[[nodiscard]] erased_acceptor select_acceptor_with_calls(const message_type& type) noexcept {
  const auto found = select_acceptor<M, Target>(type);
  if constexpr (std::is_same_v<M, with_calls<M>>) {
    return found;
  } else {
    return found != nullptr ? found : select_acceptor<with_calls<M>, Target>(type);
  }
}

/// Returns the error for an ask whose target accepts the request's type only through `tell`, and has no way to answer.
[[nodiscard]] error unanswerable(const ref_target& target, const message_type& request);

/// Returns a `make_request` function for `ask`, which sets `request.reply_to`. It may be called only once.
template <request_message Request>
[[nodiscard]] auto with_reply_to(Request request) {
  return [request = std::move(request)](const actor_ref<reply_of<Request>>& reply_to) mutable {
    request.reply_to = reply_to;
    return std::move(request);
  };
}

}  // namespace actor_kernel
}  // namespace muster
