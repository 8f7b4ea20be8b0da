#include "muster/actor/room.hpp"

#include <atomic>
#include <memory>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/wait_cycles.hpp"

namespace muster::actor_kernel {
namespace {

/// One sender's wait for room.
class room_wait {
 public:
  /// `sender` may be null.
  room_wait(kernel_state& kernel, const cell* sender, room_target target, duration timeout)
      : deadline{deadline_after(kernel.executor().now(), timeout)},
        kernel_{kernel},
        sender_{sender},
        target_{std::move(target)} {}

  /// Returns the outcome of the wait, or nothing if the sender must keep waiting.
  [[nodiscard]] std::optional<result<void>> outcome() const {
    if (!target_.backpressure()) return result<void>{};
    if (auto allowed = check_may_wait(sender_, target_.receiver); !allowed) return allowed;
    if (kernel_.executor().now() < deadline) return std::nullopt;
    return fail(errc::timed_out,
                "timed out waiting for room in the receiver's queue; send more slowly, or wait longer");
  }
  /// Has `wake_up` called when there may be an outcome other than the timeout.
  void sleep(const wait_table::waker& wake_up) {
    const auto blocker = [this] {
      return check_may_wait(sender_, target_.receiver) ? target_.backpressure() : std::nullopt;
    };
    for_room_.sleep(kernel_, blocker, wake_up);
    if (target_.listing) {
      for_listing_.sleep(kernel_, [&] { return blocker() ? target_.listing : std::nullopt; }, wake_up);
    }
  }

  const instant deadline;

 private:
  kernel_state& kernel_;
  const cell* const sender_;
  const room_target target_;  // keeps the tickets' table alive
  wait_ticket for_room_;
  wait_ticket for_listing_;
};

/// Checks for room after `delay`. The timer owns the wait, so a stop or restart of the sender ends it.
timer_id check_room_after(duration delay, cell& sender, std::shared_ptr<room_wait> wait,
                          std::function<void(result<void>)> done) {
  std::function<void()> check = [&sender, wait = std::move(wait), done = std::move(done)] {
    if (auto outcome = wait->outcome()) return done(*std::move(outcome));
    wait->sleep(sender.actor_object().trigger_of(check_room_after(wait->deadline - sender.now(), sender, wait, done)));
  };
  return sender.actor_object().set_timer(
      delay, /*period=*/duration{0},
      make_envelope<call_envelope<std::function<void()>>>(sender.actor_object().expect_callback(), std::move(check)));
}

}  // namespace

result<void> wait_for_room(kernel_state& kernel, const room_target& target, duration timeout) {
  for (room_wait wait{kernel, actor_here(), target, timeout};;) {
    if (auto outcome = wait.outcome()) return *outcome;
    const auto is_woken = std::make_shared<std::atomic<bool>>(false);
    wait.sleep([is_woken, waiting_system = kernel.share()] {
      *is_woken = true;
      waiting_system->executor().notify();
    });
    (void)kernel.executor().wait(*is_woken, wait.deadline);
  }
}

void when_room(cell& sender, room_target target, duration timeout, std::function<void(result<void>)> done) {
  auto wait = std::make_shared<room_wait>(*sender.shared_kernel(), &sender, std::move(target), timeout);
  check_room_after(duration{0}, sender, std::move(wait), std::move(done));
}

}  // namespace muster::actor_kernel
