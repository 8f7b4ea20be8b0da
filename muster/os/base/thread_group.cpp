#include "muster/os/base/thread_group.hpp"

#include <memory>
#include <utility>

#include "muster/os/base/thread_start.hpp"

namespace muster::os {

struct thread_group::start_args {
  thread_group& of;
  std::function<void()> body;
};

bool thread_group::start(std::function<void()> body) {
  auto with = std::make_unique<start_args>(start_args{*this, std::move(body)});
  {
    const std::lock_guard lock{mutex_};
    ++alive_;
  }
  const scoped_signal_block while_thread_starts;
  pthread_t made{};
  if (pthread_create(&made, nullptr, &thread_group::enter, with.get()) == 0) {
    static_cast<void>(with.release());
    return true;
  }
  const std::lock_guard lock{mutex_};
  if (--alive_ == 0) ended_.notify_all();
  return false;
}

void* thread_group::enter(void* raw_args) noexcept {
  std::unique_ptr<start_args> args{static_cast<start_args*>(raw_args)};
  thread_group& group = args->of;
  set_name(pthread_self(), group.name_);
  args->body();
  args.reset();
  group.leave();
  return nullptr;
}

void thread_group::leave() noexcept {
  std::optional<pthread_t> before;
  {
    const std::lock_guard lock{mutex_};
    before = std::exchange(last_ended_, pthread_self());
    // Notify under the lock: of several waiters only one joins this thread, and another may destroy the group at once.
    if (--alive_ == 0) ended_.notify_all();
  }
  if (before) pthread_join(*before, nullptr);
}

void thread_group::join() {
  std::optional<pthread_t> last;
  {
    std::unique_lock lock{mutex_};
    ended_.wait(lock, [&] { return alive_ == 0; });
    last = std::exchange(last_ended_, std::nullopt);
  }
  if (last) pthread_join(*last, nullptr);
}

}  // namespace muster::os
