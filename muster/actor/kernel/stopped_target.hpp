#pragma once

#include <functional>
#include <memory>

#include "muster/actor/kernel/ref_target.hpp"

namespace muster::actor_kernel {

/// The target of a ref to a local actor that no longer exists. Such a ref arises, for example, when another node sends
/// us the address of an actor that has meanwhile stopped.
class stopped_target : public ref_target {
 public:
  stopped_target(std::shared_ptr<kernel_state> kernel, const actor_address& target_address);
  ~stopped_target() override;

  [[nodiscard]] actor_node node() const final { return node_; }
  [[nodiscard]] const kernel_state& kernel() const noexcept final { return *kernel_; }
  [[nodiscard]] bool is_stopped() const noexcept final { return true; }
  void add_watcher(const ref_target_ptr& watcher) final { watcher->handle_terminated(this); }
  void remove_watcher(const ref_target_ptr&) final {}

 protected:
  tell_outcome refuse(const message_type& type, on_refusal refusal_mode);

 private:
  const std::shared_ptr<kernel_state> kernel_;
  const actor_node node_;
};

/// A `stopped_target` for an `actor_ref<M>`. It refuses every message with `tell_outcome::stopped`.
template <typename M>
class typed_stopped_target final : public stopped_target {
 public:
  using stopped_target::stopped_target;

  /// Rejects the message. The function is named `accept` only because `select_acceptor` requires that name.
  template <typename A>
  static tell_outcome accept(ref_target& to, A&&, send_mode mode) {
    return static_cast<typed_stopped_target&>(to).refuse(type_of<A>, mode.refusal);
  }
  [[nodiscard]] erased_acceptor find_acceptor(const message_type& type) const noexcept override {
    return select_acceptor<M, typed_stopped_target>(type);
  }
};

/// Returns a target for a timer of the `timer_queue` that belongs to no actor. It calls `on_due` on the timers' thread.
[[nodiscard]] ref_target_ptr make_alarm(kernel_state& kernel, std::function<void()> on_due);

}  // namespace muster::actor_kernel
