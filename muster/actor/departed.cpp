#include "muster/actor/departed.hpp"

#include "muster/actor/kernel_state.hpp"

namespace muster::actor_kernel {

tell_outcome departed_target::refuse(const message_type& type, on_refusal otherwise) {
  if (otherwise == on_refusal::dead_letter) {
    kernel_->letters().publish(refs::any(this), type, dead_letter_reason::stopped);
  }
  return tell_outcome::stopped;
}

}  // namespace muster::actor_kernel
