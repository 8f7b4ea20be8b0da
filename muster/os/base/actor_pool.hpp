#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <thread>  // unused here, but programs get std::jthread through this header

#include "muster/actor/executor.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::os {

/// The threads that run actor systems. One thread always stays free for timers and for system actors that never block
/// (`spawn_options::is_brief`), so user actors cannot delay them. A blocked actor delays other user actors by about 10
/// ms. Then the pool adds a thread, up to 256 extra threads. So an actor can safely block until another actor answers.
/// A *turn* is one call of `runnable::run`, in which an actor handles queued messages.
///
/// One more thread, the monitor, queues the turns that were passed to `wake_at` when they are due, detects blocked
/// threads and starts new ones.
///
/// Signals are masked in all these threads (signals.hpp). The destructor runs the queued turns and joins the threads.
/// It must run after the systems have stopped, and not on one of the pool's threads.
class actor_pool final : public actor_executor {
 public:
  struct options {
    /// The number of user turns that run in parallel, not counting blocked turns. 0 means one per processor.
    std::size_t threads{0};
    std::string name{"actors"};
    /// If a thread sends only occasionally, its call of `tell` may run a short turn of the receiving system actor. A
    /// single message then need not wait for a pool thread to wake.
    bool tellers_help{true};
    /// The number of `actor_threads::blocking` turns that run in parallel. Their threads start on demand.
    std::size_t blocking_threads{64};
    /// How long a thread keeps checking for the next turn before it sleeps. A turn that comes within this time starts
    /// sooner, but the thread uses a whole processor meanwhile.
    duration spin{0};
  };

  /// Fails with `invalid_argument` if `threads` or `blocking_threads` exceeds 1024, if `blocking_threads` is 0, or if
  /// `spin` is negative or longer than a second.
  [[nodiscard]] static result<std::shared_ptr<actor_pool>> make(options settings);
  ~actor_pool() override;

  [[nodiscard]] result<void> admit(runnable& turn) override;
  void dismiss(runnable& turn) override;
  void execute(runnable& turn) override;
  void execute_here(runnable& turn) override;
  [[nodiscard]] bool is_at_teller() const noexcept override;
  void hand_over() override;
  [[nodiscard]] instant now() const override;
  void wake_at(instant deadline, std::shared_ptr<runnable> turn) override;
  [[nodiscard]] bool wait(const std::atomic<bool>& flag, instant deadline) override;
  void notify() override;

  [[nodiscard]] std::size_t threads() const noexcept { return shared_threads_; }

 private:
  struct parts;

  actor_pool(const options& settings, std::size_t threads);
  /// Queues a turn for the pool's threads.
  void submit(runnable& turn);

  const std::size_t shared_threads_;
  const bool tellers_help_;
  const std::unique_ptr<parts> parts_;
};

}  // namespace muster::os
