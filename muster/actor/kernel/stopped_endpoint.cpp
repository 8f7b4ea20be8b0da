#include "muster/actor/kernel/stopped_endpoint.hpp"

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::actor_kernel {

stopped_target::stopped_target(std::shared_ptr<kernel_state> kernel, const actor_address& target_address)
    : endpoint{target_address.path, target_address.incarnation, local_hash(target_address.incarnation)},
      kernel_{std::move(kernel)},
      node_{target_address.node} {}

stopped_target::~stopped_target() = default;

tell_outcome stopped_target::refuse(const message_type& type, on_refusal refusal_mode) {
  if (refusal_mode == on_refusal::dead_letter) {
    kernel_->dead_letter_sink().publish(refs::any(this), type, dead_letter_reason::stopped);
  }
  return tell_outcome::stopped;
}

}  // namespace muster::actor_kernel
