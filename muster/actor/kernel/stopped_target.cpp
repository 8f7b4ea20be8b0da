#include "muster/actor/kernel/stopped_target.hpp"

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::actor_kernel {
namespace {

/// It is a ref target only because timers require one, and accepts no messages.
class alarm_target final : public stopped_target {
 public:
  alarm_target(kernel_state& kernel, std::function<void()> on_due)
      : stopped_target{kernel.share(), {}}, on_due_{std::move(on_due)} {}

  [[nodiscard]] erased_acceptor find_acceptor(const message_type&) const noexcept override { return nullptr; }
  void handle_timer(std::uint64_t) override { on_due_(); }

 private:
  const std::function<void()> on_due_;
};

}  // namespace

stopped_target::stopped_target(std::shared_ptr<kernel_state> kernel, const actor_address& target_address)
    : ref_target{target_address.path, target_address.incarnation, local_hash(target_address.incarnation)},
      kernel_{std::move(kernel)},
      node_{target_address.node} {}

stopped_target::~stopped_target() = default;

tell_outcome stopped_target::refuse(const message_type& type, on_refusal refusal_mode) {
  if (refusal_mode == on_refusal::dead_letter) {
    kernel_->dead_letter_sink().publish(refs::any(this), type, dead_letter_reason::stopped);
  }
  return tell_outcome::stopped;
}

ref_target_ptr make_alarm(kernel_state& kernel, std::function<void()> on_due) {
  return new alarm_target{kernel, std::move(on_due)};
}

}  // namespace muster::actor_kernel
