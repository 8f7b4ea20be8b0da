#pragma once

#include <concepts>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/actor/message_name.hpp"
#include "muster/base/codec.hpp"
#include "muster/message/kinds.hpp"
#include "muster/message/values.hpp"

namespace muster {
namespace message {

template <typename T>
inline constexpr bool is_sendable = named_message<T>&& is_serialisable<T>();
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
