#include "muster/actor/room.hpp"

#include <atomic>
#include <optional>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/wait_cycles.hpp"

namespace muster::actor_kernel {
namespace {

/// How often a sender under backpressure polls for free space in the queue. The interval is too short for a send queue,
/// which holds megabytes, to run empty. Polling is used because notifications would add a cost to each message.
constexpr duration room_check_interval = std::chrono::milliseconds{1};

/// Returns the outcome of a wait for room, or nothing if the sender must keep waiting. `sender` may be null.
std::optional<result<void>> outcome_of_wait(const cell* sender, const room_target& target, bool has_timed_out) {
  if (target.has_room()) return result<void>{};
  if (auto allowed = check_may_wait(sender, target.receiver); !allowed) return allowed;
  if (!has_timed_out) return std::nullopt;
  return fail(errc::timed_out, "timed out waiting for room in the receiver's queue; send more slowly, or wait longer");
}

void check_room_after(duration delay, cell& sender, room_target target, instant deadline,
                      std::function<void(result<void>)> done) {
  std::function<void()> check = [&sender, target = std::move(target), deadline, done = std::move(done)] {
    if (auto outcome = outcome_of_wait(&sender, target, sender.now() >= deadline)) return done(*std::move(outcome));
    check_room_after(room_check_interval, sender, target, deadline, done);
  };
  sender.instance().set_timer(
      delay, /*period=*/duration{0},
      make_envelope<call_envelope<std::function<void()>>>(sender.instance().expect_callback(), std::move(check)));
}

}  // namespace

result<void> wait_for_room(kernel_state& kernel, const room_target& target, duration timeout) {
  const std::atomic<bool> never_set{false};
  for (const instant deadline = deadline_after(kernel.executor().now(), timeout);;) {
    if (auto outcome = outcome_of_wait(actor_here(), target, kernel.executor().now() >= deadline)) return *outcome;
    (void)kernel.executor().wait(never_set, kernel.executor().now() + room_check_interval);
  }
}

void when_room(cell& sender, room_target target, duration timeout, std::function<void(result<void>)> done) {
  check_room_after(duration{0}, sender, std::move(target), deadline_after(sender.now(), timeout), std::move(done));
}

}  // namespace muster::actor_kernel
