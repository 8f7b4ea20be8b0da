#pragma once

#include <concepts>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "muster/actor/actor_system.hpp"
#include "muster/base/codec.hpp"
#include "muster/cluster/wire/actor_messages.hpp"

namespace muster::cluster {

/// A codec that reads messages of type A. `Codec::read(system, reader)` returns the message, or nothing for invalid
/// bytes. The codec needs `system` to convert addresses to refs.
template <typename Codec, typename A>
concept message_reader = requires(const actor_system& system, byte_reader& reader) {
  { Codec::read(system, reader) } -> std::convertible_to<std::optional<A>>;
};

/// The decoders for messages from other nodes, by message name. Add all decoders before the node joins.
class inbound_codecs {
 public:
  /// Decodes and delivers a message. Returns nothing on success, and otherwise why the message was not delivered.
  /// It runs in the receiver's turn, so several threads may call it at once.
  using decoder = std::function<std::optional<delivery_failure>(const actor_system&, const actor_address&, byte_view)>;

  /// Registers type A under its `message_name`.
  template <named_message A, message_reader<A> Codec>
  void add() {
    add(message_name<A>, [](const actor_system& system, const actor_address& to, byte_view content) {
      return read_and_tell<A, Codec>(system, to, content);
    });
  }
  /// Registers a decoder for a message name, and replaces any earlier decoder for that name.
  void add(std::string_view name, decoder handler) {
    decoders_.insert_or_assign(std::string{name}, std::move(handler));
  }

  /// Sets a fallback for names that were not added. Several threads may call it at once, and it must not block. It
  /// returns an empty function for an unknown name.
  void set_fallback(std::function<decoder(std::string_view name)> callback) { fallback_ = std::move(callback); }

  /// Sets the function that returns the shapes (byte layouts) of the message types that the fallback decodes. Several
  /// threads may call it at once, and it must not block.
  void set_shapes(std::function<std::string(std::string_view name)> callback) { shapes_ = std::move(callback); }
  /// Returns the shape (the byte layout) of a message type, or an empty string if the shape is unknown.
  [[nodiscard]] std::string shape_of(std::string_view name) const;

  /// Returns the decoder for a message name, or an empty function if the name is unknown.
  [[nodiscard]] decoder find(std::string_view name) const;
  [[nodiscard]] std::optional<delivery_failure> deliver(const actor_system& system, const actor_address& to,
                                                        std::string_view name, byte_view content) const;

 private:
  template <typename A, typename Codec>
  static std::optional<delivery_failure> read_and_tell(const actor_system& system, const actor_address& to,
                                                       byte_view content) {
    const auto target = system.resolve<A>(to);
    if (!target) {
      return target.error().code == errc::incompatible ? delivery_failure::unhandled : delivery_failure::stopped;
    }
    if (target->is_stopped()) return delivery_failure::stopped;
    byte_reader reader{content};
    std::optional<A> message = Codec::read(system, reader);
    if (!message || reader.failed() || !reader.at_end()) return delivery_failure::undecodable;
    if (const auto sent = target->try_tell(*std::move(message)); !sent) {
      return sent.error().code == errc::limit_exceeded ? delivery_failure::full : delivery_failure::stopped;
    }
    return std::nullopt;
  }

  std::map<std::string, decoder, std::less<>> decoders_;
  std::function<decoder(std::string_view)> fallback_;
  std::function<std::string(std::string_view)> shapes_;
};

/// Encodes an actor's address as part of a message. An empty address stands for a null ref.
void write_address(byte_writer& writer, const actor_address& address);
[[nodiscard]] actor_address read_address(byte_reader& reader);

}  // namespace muster::cluster
