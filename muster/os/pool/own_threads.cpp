#include "muster/os/pool/own_threads.hpp"

#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/os/pool/next_slot.hpp"

namespace muster::os {

result<void> own_threads::admit(const runnable& owner) {
  const auto state = std::make_shared<thread_state>();
  {
    const mutex_guard lock{mutex_};
    states_.emplace(&owner, state);
  }
  const auto started = threads_.start([this, state] { work(*state); });
  if (started) return {};
  const mutex_guard lock{mutex_};
  states_.erase(&owner);
  return fail(errc::limit_exceeded, "{}; or use actor_threads::own for fewer actors", started.error().message);
}

void own_threads::dismiss(const runnable& owner) {
  const mutex_guard lock{mutex_};
  const auto found = states_.find(&owner);
  if (found == states_.end()) return;
  found->second->is_dismissed = true;
  found->second->changed.notify_one();
  // Erase the entry now, because a new runnable may reuse the address of `owner`.
  states_.erase(found);
}

void own_threads::execute(runnable& owner) {
  const mutex_guard lock{mutex_};
  const auto found = states_.find(&owner);
  MUSTER_INVARIANT(found != states_.end(), "a runnable with its own thread is admitted before its first turn");
  found->second->scheduled = &owner;
  found->second->changed.notify_one();
}

void own_threads::work(thread_state& state) noexcept {
  actor_kernel::turn_watch::watched_thread watched{watch_};
  mutex_lock lock{mutex_};
  while (true) {
    state.changed.wait(lock, [&] { return state.scheduled != nullptr || state.is_dismissed; });
    if (state.scheduled == nullptr) return;
    runnable& turn = *std::exchange(state.scheduled, nullptr);
    lock.unlock();
    // Ignore the result: on a dedicated thread, `run` never returns a further turn to schedule.
    static_cast<void>(next_slot::run(pool_, turn, next_slot::thread_kind::user));
    lock.lock();
  }
}

void own_threads::join() {
  {
    const mutex_guard lock{mutex_};
    for (const auto& [owner, state] : std::exchange(states_, {})) {
      state->is_dismissed = true;
      state->changed.notify_one();
    }
  }
  threads_.join();
}

}  // namespace muster::os
