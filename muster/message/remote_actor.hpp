#pragma once

#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "muster/actor/remote_ref.hpp"
#include "muster/message/sendable.hpp"

namespace muster::message {

/// The local stand-in for a remote actor that accepts messages of type M. Refs to it can be compared, printed and
/// watched even if M is not `sendable`. A message that is not `sendable` becomes an `unsendable` dead letter.
template <typename M>
class remote_actor final : public actor_kernel::remote_target {
 public:
  remote_actor(const std::shared_ptr<actor_kernel::kernel_state>& system, const actor_address& target_address)
      : remote_target{system, target_address} {}

  template <typename A>
  static actor_kernel::tell_outcome accept(actor_kernel::ref_target& to, A&& message, actor_kernel::send_mode mode) {
    auto& target = static_cast<remote_actor&>(to);
    if constexpr (actor_kernel::is_variant<A>) {
      return std::visit(
          [&]<typename Alternative>(Alternative&& alternative) {
            return accept<std::remove_cvref_t<Alternative>>(to, std::forward<Alternative>(alternative), mode);
          },
          std::forward<A>(message));
    } else if constexpr (sendable<A>) {
      return target.send(actor_kernel::outbound<A, content_codec<A>>{message, mode.request}, actor_kernel::type_of<A>,
                         mode.refusal);
    } else {
      return target.refuse(actor_kernel::type_of<A>, mode.refusal);
    }
  }
  [[nodiscard]] actor_kernel::erased_acceptor find_acceptor(
      const actor_kernel::message_type& type) const noexcept override {
    return actor_kernel::select_acceptor_with_calls<M, remote_actor>(type);
  }
};

/// Returns a ref to an actor on another node.
template <typename M>
[[nodiscard]] actor_ref<M> remote_ref_of(const std::shared_ptr<actor_kernel::kernel_state>& system,
                                         const actor_address& address) {
  const boost::intrusive_ptr<remote_actor<M>> target{new remote_actor<M>{system, address}};
  // If this ref is the `reply_to` of an `ask`, this call ensures that dropping it unanswered notifies the asker.
  target->handle_ref_received();
  return actor_kernel::refs::typed<M>(target, &remote_actor<M>::template accept<M>);
}

/// While this scope exists, the refs that this thread encodes are collected in `refs` instead of being marked as sent.
/// If the bytes later go to another node, call `handle_ref_sent` on each.
class unsent_refs_scope {
 public:
  explicit unsent_refs_scope(std::vector<actor_kernel::ref_target_ptr>& refs) noexcept;
  unsent_refs_scope(const unsent_refs_scope&) = delete;
  unsent_refs_scope& operator=(const unsent_refs_scope&) = delete;
  ~unsent_refs_scope();

 private:
  std::vector<actor_kernel::ref_target_ptr>* const outer_;
};

/// Reads the address of an actor ref. The address has an empty path if the ref is null or the input is invalid.
[[nodiscard]] actor_address read_address(reader& from);
/// Returns the reader's actor system. If there is none, marks the reader as failed and returns null.
[[nodiscard]] const actor_system* system_of(reader& from) noexcept;

template <typename M>
actor_ref<M> read_ref(reader& from) {
  const actor_address address = read_address(from);
  if (address.path.empty()) return {};
  const actor_system* const system = system_of(from);
  if (system == nullptr) return {};
  if (address.node != system->node()) return remote_ref_of<M>(system->kernel(), address);
  // The ref points to an actor on this node. If that actor does not accept M, reject the message that holds the ref.
  auto resolved = system->resolve<M>(address);
  if (resolved) return *std::move(resolved);
  from.set_failed(resolved.error().message);
  return {};
}

}  // namespace muster::message
