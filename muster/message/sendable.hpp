#pragma once

#include <concepts>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/actor/request.hpp"
#include "muster/base/codec.hpp"
#include "muster/message/kinds.hpp"
#include "muster/message/shape_of.hpp"
#include "muster/message/values.hpp"

namespace muster {

namespace message {
void write_request_time(writer& into, const actor_kernel::request_time& time);
[[nodiscard]] actor_kernel::request_time read_request_time(reader& from);
void write_queued_time(writer& into, duration time);
[[nodiscard]] duration read_queued_time(reader& from);
}  // namespace message

/// Encodes the message of an ask: the request, its `reply_to`, and its timeout.
template <message::serialisable Request>
struct codec<actor_kernel::call<Request>> {
  using call = actor_kernel::call<Request>;
  static void write(const call& value, message::writer& into) {
    message::write(into, value.content);
    message::write(into, value.reply_to);
    message::write_request_time(into, value.time);
  }
  static call read(message::reader& from) {
    return {message::read<Request>(from), message::read<decltype(call::reply_to)>(from),
            message::read_request_time(from)};
  }
};

/// Encodes a reply as its value (nothing for `void`), followed by `queued_time` unless that is negligible.
template <typename Request>
  requires std::is_void_v<typename Request::reply> || message::serialisable<typename Request::reply>
struct codec<actor_kernel::call_reply<Request>> {
  using reply = typename Request::reply;
  static void write(const actor_kernel::call_reply<Request>& answer, message::writer& into) {
    if constexpr (!std::is_void_v<reply>) message::write(into, answer.value);
    message::write_queued_time(into, answer.queued_time);
  }
  static actor_kernel::call_reply<Request> read(message::reader& from) {
    if constexpr (std::is_void_v<reply>) {
      return {{}, message::read_queued_time(from)};
    } else {
      return {message::read<reply>(from), message::read_queued_time(from)};
    }
  }
};

namespace message {

template <typename Request>
struct written_by_codec<actor_kernel::call<Request>> : std::type_identity<std::tuple<Request, any_ref>> {};
template <typename Request>
struct written_by_codec<actor_kernel::call_reply<Request>>
    : std::conditional<std::is_void_v<typename Request::reply>, std::tuple<>,
                       std::tuple<decltype(actor_kernel::call_reply<Request>::value)>> {};

/// True if T has a `message_name` and can be serialised. A concept short-circuits, so the members of an unnamed type
/// are not examined.
template <typename T>
concept named_and_serialisable = named_message<T> && is_serialisable<T>();

template <typename T>
inline constexpr bool is_sendable = named_and_serialisable<T>;
template <typename... Alternatives>
inline constexpr bool is_sendable<std::variant<Alternatives...>> = (is_sendable<Alternatives> && ...);

}  // namespace message

/// True if T can be sent to other nodes. T needs a `message_name`, and either serialisable members or a `codec`. A
/// variant is sendable if all its alternatives are. Put `static_assert(muster::sendable<T>)` beside your type.
/// Otherwise you notice a mistake only at run time, when the message becomes a dead letter.
template <typename T>
concept sendable = message::is_sendable<T>;

namespace message {

/// Writes and reads messages of type T, and provides their name. It can be the `Codec` argument of `remote_ref` and of
/// `cluster::inbound_codecs::add`. A variant is sent as the alternative that it holds.
template <sendable T>
struct content_codec {
  [[nodiscard]] static std::string_view name(const T&) { return message_name<T>; }
  static void write(const T& message, byte_writer& into) {
    write_content(into, &message,
                  [](writer& out, const void* value) { put<encoding::message>(out, *static_cast<const T*>(value)); });
  }
  /// Returns nullopt if the bytes are not a valid T.
  [[nodiscard]] static std::optional<T> read(const actor_system& system, byte_reader& from) {
    reader in{from.rest(), &system};
    return read(in);
  }
  [[nodiscard]] static std::optional<T> read(reader& from) {
    std::optional<T> out;
    const bool is_valid = read_content(from, &out, [](reader& in, void* value) {
      static_cast<std::optional<T>*>(value)->emplace(read_value<encoding::message, T>(in));
    });
    if (!is_valid) out.reset();
    return out;
  }
};

template <sendable... Alternatives>
struct content_codec<std::variant<Alternatives...>> {
  using variant = std::variant<Alternatives...>;
  [[nodiscard]] static std::string_view name(const variant& message) {
    return std::visit([]<typename A>(const A& alternative) { return content_codec<A>::name(alternative); }, message);
  }
  static void write(const variant& message, byte_writer& into) {
    std::visit([&]<typename A>(const A& alternative) { content_codec<A>::write(alternative, into); }, message);
  }
};

}  // namespace message
}  // namespace muster
