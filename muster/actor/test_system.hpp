#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/event.hpp"
#include "muster/base/invariant.hpp"
#include "muster/base/prng.hpp"

namespace muster::testing {

/// An executor for tests. A *turn* is one call of `runnable::run`, in which an actor handles messages. The executor
/// runs turns on the calling thread, only on request, in virtual time. Given a seed, it picks the next turn at random,
/// so a test can try many orders of turns and reproduce each order.
class manual_executor final : public actor_executor {
 public:
  explicit manual_executor(std::optional<std::uint64_t> seed = std::nullopt) {
    if (seed) random_.emplace(*seed);
  }

  void execute(runnable& work) override { ready_.push_back(&work); }
  [[nodiscard]] instant now() const override { return now_; }
  void wake_at(instant wake_time, std::shared_ptr<runnable> work) override {
    std::erase_if(alarms_, [&](const auto& alarm) { return alarm.second == work; });
    if (wake_time != instant_never) alarms_.emplace(wake_time, std::move(work));
  }
  /// Does not block, but runs turns and advances the time until `flag` is set or `deadline` is reached.
  [[nodiscard]] bool wait(const std::atomic<bool>& flag, instant deadline) override {
    return run_until([&] { return flag.load(); }, deadline);
  }
  void notify() override {}

  /// Runs one turn. Returns false if none is scheduled.
  bool step() {
    if (ready_.empty()) return false;
    const std::size_t index = random_ ? random_->below(ready_.size()) : 0;
    runnable* next = ready_[index];
    ready_.erase(ready_.begin() + static_cast<std::ptrdiff_t>(index));
    next->run();
    return true;
  }
  /// Runs turns until none is left, without advancing the time, and returns their number. Throws `refused` if the
  /// actors never become idle.
  std::size_t run() {
    constexpr std::size_t turns_max = 10'000'000;
    std::size_t turns = 0;
    while (step()) {
      if (++turns == turns_max) throw refused{{errc::timed_out, "the actors of this test never become idle"}};
    }
    return turns;
  }
  /// Runs turns until `done` returns true or `deadline` is reached. Whenever no turn is ready, the time jumps to the
  /// next *alarm*, which is work that `wake_at` has scheduled.
  bool run_until(const std::function<bool()>& done, instant deadline) {
    while (!done()) {
      // An actor that simulates slow work may have advanced the time past the deadline.
      if (now_ > deadline) return false;
      if (step()) continue;
      if (alarms_.empty() || alarms_.begin()->first > deadline) {
        if (deadline != instant_never) now_ = std::max(now_, deadline);
        return false;
      }
      now_ = std::max(now_, alarms_.begin()->first);
      const auto work = std::move(alarms_.begin()->second);
      alarms_.erase(alarms_.begin());
      work->run();
    }
    return true;
  }

 private:
  instant now_{};
  std::deque<runnable*> ready_;
  std::multimap<instant, std::shared_ptr<runnable>> alarms_;
  std::optional<prng> random_;
};

/// Records all log events.
class recording_log final : public event_log {
 public:
  [[nodiscard]] bool wants(severity) const noexcept override { return true; }
  void write(const event& entry) override { events.push_back(entry); }

  /// The values of the field `key` in all events called `name`, oldest first.
  [[nodiscard]] std::vector<std::string> values(std::string_view name, std::string_view key) const {
    std::vector<std::string> out;
    for (const auto& entry : events) {
      for (const auto& field : entry.fields) {
        if (entry.name == name && field.key == key) out.push_back(field.value);
      }
    }
    return out;
  }

  std::vector<event> events;
};

/// A single-threaded actor system in virtual time. `tell` only queues a message; the actors run when the test calls
/// `run`, `advance` or `run_until`.
///
///     test_system env;
///     auto api = env.system.spawn<api_actor>("api");
///     env.run();
class test_system {
 public:
  explicit test_system(std::string name = "test", std::optional<std::uint64_t> seed = std::nullopt,
                       actor_system_options options = {})
      : executor{std::make_shared<manual_executor>(seed)},
        system{std::move(name), with_test_defaults(std::move(options))} {}

  std::size_t run() { return executor->run(); }
  /// Advances the time, and runs all turns and timers that fall into that period.
  void advance(any_duration period) {
    (void)executor->run_until([] { return false; }, actor_kernel::deadline_after(executor->now(), period));
  }
  bool run_until(const std::function<bool()>& done, any_duration timeout) {
    return executor->run_until(done, actor_kernel::deadline_after(executor->now(), timeout));
  }

  recording_log log;
  const std::shared_ptr<manual_executor> executor;
  actor_system system;

 private:
  actor_system_options with_test_defaults(actor_system_options options) {
    options.runs_on = executor;
    options.log = &log;
    return options;
  }
};

/// An actor that records its messages for a test.
template <typename M>
class probe {
 public:
  explicit probe(actor_system& owner, const spawn_options& options = {})
      : ref_{owner.spawn<M>(options, [received = received_](M message) { received->push_back(std::move(message)); })} {}

  [[nodiscard]] const actor_ref<M>& ref() const noexcept { return ref_; }
  [[nodiscard]] const std::vector<M>& messages() const noexcept { return *received_; }
  [[nodiscard]] std::vector<M> take() { return std::exchange(*received_, {}); }

 private:
  std::shared_ptr<std::vector<M>> received_{std::make_shared<std::vector<M>>()};
  actor_ref<M> ref_;
};

}  // namespace muster::testing
