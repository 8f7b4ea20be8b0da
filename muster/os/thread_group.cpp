#include "muster/os/thread_group.hpp"

#include <memory>
#include <utility>

#include "muster/os/signal_stack.hpp"
#include "muster/os/started_programs.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::os {

struct thread_group::start_args {
  thread_group& group;
  std::function<void()> body;
};

bool thread_group::start(std::function<void()> body) {
  auto args = std::make_unique<start_args>(start_args{*this, std::move(body)});
  {
    const std::lock_guard lock{mutex_};
    ++alive_count_;
  }
  const scoped_signal_block signal_block;
  pthread_t thread{};
  if (pthread_create(&thread, nullptr, &thread_group::thread_main, args.get()) == 0) {
    static_cast<void>(args.release());
    return true;
  }
  const std::lock_guard lock{mutex_};
  if (--alive_count_ == 0) all_ended_.notify_all();
  return false;
}

void* thread_group::thread_main(void* raw_args) noexcept {
  std::unique_ptr<start_args> args{static_cast<start_args*>(raw_args)};
  thread_group& group = args->group;
  set_name(pthread_self(), group.name_);
  unblock_signals_in_started_programs();
  const signal_stack for_crash_handlers;
  args->body();
  args.reset();
  group.on_thread_exit();
  return nullptr;
}

void thread_group::on_thread_exit() noexcept {
  std::optional<pthread_t> previous;
  {
    const std::lock_guard lock{mutex_};
    previous = std::exchange(last_ended_, pthread_self());
    // Notify before unlocking, because the group may be destroyed right after the unlock. If several threads call
    // `join`, only one of them waits for this thread's exit. Another may return and destroy the group.
    if (--alive_count_ == 0) all_ended_.notify_all();
  }
  if (previous) pthread_join(*previous, nullptr);
}

void thread_group::join() {
  std::optional<pthread_t> last;
  {
    std::unique_lock lock{mutex_};
    all_ended_.wait(lock, [&] { return alive_count_ == 0; });
    last = std::exchange(last_ended_, std::nullopt);
  }
  if (last) pthread_join(*last, nullptr);
}

}  // namespace muster::os
