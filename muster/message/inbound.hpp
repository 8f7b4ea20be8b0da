#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/kernel/undecoded_message.hpp"
#include "muster/base/bytes.hpp"
#include "muster/cluster/delivery_failure.hpp"
#include "muster/message/ice_streams.hpp"
#include "muster/message/remote_actor.hpp"
#include "muster/message/sendable.hpp"

namespace muster::cluster {
class inbound_codecs;
}

/// The process-wide table of message types that can be decoded. It is filled before `main`. It contains the T of every
/// `service_key<T>` in the program, and the M of every `actor_ref<M>` that a serialised message can contain.
namespace muster::message {

/// An entry in the table of decodable message types. `decode_and_deliver` returns nullopt on success, or else why it
/// failed.
struct inbound_type {
  std::string_view name;
  std::string_view cpp_name;
  std::optional<cluster::delivery_failure> (*decode_and_deliver)(const actor_system&, const actor_address&,
                                                                 byte_view content, const ice_streams* streams);
  std::string (*shape)(){nullptr};
};

/// Registers a message type for decoding. Any thread may call it. Adding a type twice is harmless. If two different
/// types have the same name, neither is decoded any more, because one could be taken for the other.
void add_inbound(const inbound_type& entry);
/// Fails with `conflict` if two different types have the same name. A node checks this before it joins.
[[nodiscard]] result<void> check_message_names();
/// Returns the registered message type with this name, or null if there is none or the name is ambiguous.
[[nodiscard]] const inbound_type* find_inbound(std::string_view name);

/// Returns the decoders that a cluster node needs. They decode every registered message type, including types that are
/// registered later. If `streams` is null, messages that hold an Ice proxy or a Slice class instance cannot be decoded.
[[nodiscard]] std::shared_ptr<const cluster::inbound_codecs> inbound_messages(
    std::shared_ptr<const ice_streams> streams = {});

template <sendable A>
[[nodiscard]] std::optional<cluster::delivery_failure> decode_and_deliver(const actor_system& system,
                                                                          const actor_address& to, byte_view content,
                                                                          const ice_streams* streams) {
  const auto target = system.resolve<A>(to);
  if (!target) {
    return target.error().code == errc::incompatible ? cluster::delivery_failure::unhandled
                                                     : cluster::delivery_failure::stopped;
  }
  reader from{content, &system, streams};
  // Decode even for a stopped actor, because the message may hold the `reply_to` ref of an `ask`. When that ref is
  // destroyed unanswered, it tells the asker that no answer will come.
  std::optional<A> message = content_codec<A>::read(from);
  if (target->is_stopped()) return cluster::delivery_failure::stopped;
  if (!message) {
    actor_kernel::decoding_scope::set_failure(from.failure());
    return cluster::delivery_failure::undecodable;
  }
  if (const auto outcome = target->try_tell(*std::move(message)); !outcome) {
    return outcome.error().code == errc::limit_exceeded ? cluster::delivery_failure::full
                                                        : cluster::delivery_failure::stopped;
  }
  return std::nullopt;
}

/// Decodes a message of type A and delivers it to `to`. It cannot decode Ice proxies or Slice class instances. It has
/// the signature that `cluster::inbound_codecs::add` expects.
template <sendable A>
[[nodiscard]] std::optional<cluster::delivery_failure> deliver(const actor_system& system, const actor_address& to,
                                                               byte_view content) {
  return decode_and_deliver<A>(system, to, content, nullptr);
}

/// Registers the message type A for decoding during static initialisation, provided that the program refers to
/// `is_registered` anywhere.
template <sendable A>
struct inbound_registration {
  static inline const bool is_registered =
      (add_inbound({message_name<A>, actor_kernel::compiler_name<A>(), &decode_and_deliver<A>, &shape_of<A>}), true);
};

/// Registers M for decoding if it is sendable. For a variant, it registers each sendable alternative. For a request
/// with a `reply` type, it also registers the wrapper `call<Request>`. Instantiating this function is enough; it need
/// not run.
template <typename M>
void make_decodable() noexcept {
  const auto add_type = []<typename A>(std::type_identity<A>) {
    if constexpr (sendable<A>) {
      // Take the variable's address to instantiate it. Its initialiser then registers the type.
      static_cast<void>(&inbound_registration<A>::is_registered);
    }
  };
  using accepted = actor_kernel::with_calls<M>;
  if constexpr (actor_kernel::is_variant<accepted>) {
    [&]<typename... Alternatives>(std::type_identity<std::variant<Alternatives...>>) {
      (add_type(std::type_identity<Alternatives>{}), ...);
    }(std::type_identity<accepted>{});
  } else {
    add_type(std::type_identity<M>{});
  }
}

}  // namespace muster::message
