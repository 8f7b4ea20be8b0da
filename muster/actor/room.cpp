#include "muster/actor/room.hpp"

#include <atomic>

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::actor_kernel {
namespace {

/// How often a sender under backpressure polls for free space in the queue. The interval is too short for a send queue,
/// which holds megabytes, to run empty. Polling is used because notifications would add a cost to each message.
constexpr duration room_check_interval = std::chrono::milliseconds{1};

result<void> no_room() {
  return fail(errc::timed_out, "timed out waiting for room in the receiver's queue; send more slowly, or wait longer");
}

void check_room_after(duration delay, cell& sender, std::function<bool()> has_room, instant deadline,
                      std::function<void(result<void>)> done) {
  std::function<void()> check = [&sender, has_room = std::move(has_room), deadline, done = std::move(done)] {
    if (has_room()) return done({});
    if (sender.now() >= deadline) return done(no_room());
    check_room_after(room_check_interval, sender, has_room, deadline, done);
  };
  sender.instance().set_timer(
      delay, /*period=*/duration{0},
      make_envelope<call_envelope<std::function<void()>>>(sender.work().for_later(), std::move(check)));
}

}  // namespace

result<void> wait_for_room(kernel_state& kernel, const std::function<bool()>& has_room, duration timeout) {
  if (has_room()) return {};
  const std::atomic<bool> never_set{false};
  for (const instant deadline = deadline_after(kernel.executor().now(), timeout); !has_room();) {
    if (kernel.executor().now() >= deadline) return no_room();
    (void)kernel.executor().wait(never_set, kernel.executor().now() + room_check_interval);
  }
  return {};
}

void when_room(cell& sender, std::function<bool()> has_room, duration timeout, std::function<void(result<void>)> done) {
  check_room_after(duration{0}, sender, std::move(has_room), deadline_after(sender.now(), timeout), std::move(done));
}

}  // namespace muster::actor_kernel
