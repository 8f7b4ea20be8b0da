#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/message_name.hpp"
#include "muster/actor/remote.hpp"
#include "muster/base/codec.hpp"

namespace muster {

/// A codec that provides the type name and the bytes of a message of type M.
template <typename Codec, typename M>
concept message_writer = requires(const M& message, byte_writer& out) {
  { Codec::name(message) } -> std::convertible_to<std::string_view>;
  Codec::write(message, out);
};

namespace actor_kernel {

/// True if messages of type M must not overtake earlier messages to the same node; see `outbound_message::is_barrier`.
template <typename M>
inline constexpr bool is_barrier_message = false;

template <typename M, typename Codec>
class outbound final : public outbound_message {  // NOLINT(cppcoreguidelines-virtual-class-destructor): is final
 public:
  explicit outbound(const M& message, const request_record* record = nullptr) noexcept
      : message_(message), record_{record} {}
  [[nodiscard]] std::string_view name() const override { return Codec::name(message_); }
  void write(byte_writer& out) const override { Codec::write(message_, out); }
  [[nodiscard]] bool is_barrier() const override { return is_barrier_message<M>; }
  [[nodiscard]] const request_record* request() const override { return record_; }

 private:
  const M& message_;
  const request_record* const record_;
};

/// The target of a ref to an actor on another node. The actor takes messages of type M.
template <typename M, typename Codec>
class typed_remote_target final : public remote_target {
 public:
  typed_remote_target(std::shared_ptr<kernel_state> kernel, const actor_address& target_address)
      : remote_target{std::move(kernel), target_address} {}

  template <typename A>
  static tell_outcome accept(ref_target& to, A&& message, send_mode mode) {
    const M converted = widen<M>(std::forward<A>(message));
    return static_cast<typed_remote_target&>(to).send(outbound<M, Codec>{converted, mode.request}, type_of<A>,
                                                      mode.refusal);
  }
  [[nodiscard]] erased_acceptor find_acceptor(const message_type& type) const noexcept override {
    return select_acceptor<M, typed_remote_target>(type);
  }
};

}  // namespace actor_kernel

/// Returns the ref for an address that was received from another node. If the actor is on this node, the function calls
/// `actor_system::resolve`, which fails with `incompatible` if the actor does not accept M. Otherwise the ref
/// serialises each message with `Codec::write`, and sends `Codec::name(message)` as the type name. If M is a variant,
/// the type name is that of the alternative that the message holds.
template <typename M, typename Codec>
  requires message_writer<Codec, M>
[[nodiscard]] result<actor_ref<M>> remote_ref(const actor_system& system, const actor_address& address) {
  if (address.node == system.node()) return system.template resolve<M>(address);
  using target_type = actor_kernel::typed_remote_target<M, Codec>;
  return actor_kernel::refs::typed<M>(actor_kernel::ref_target_ptr{new target_type{system.kernel(), address}},
                                      &target_type::template accept<M>);
}

}  // namespace muster
