#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "muster/base/executor.hpp"
#include "sim/whole_grid/run_state.hpp"

namespace muster::sim::whole_grid {

/// A thread of a daemon, in virtual time. A task may block by running further events of the simulation; the strand
/// begins no other turn meanwhile. It must not be destroyed while it `is_in_turn`.
class strand final : public executor {
 public:
  /// The strand's clock begins at `booted_at`, as a machine's steady clock does.
  strand(run_state& run, instant booted_at) : run_{run}, booted_at_{booted_at} {}
  ~strand() override { stop(); }

  [[nodiscard]] result<void> try_post(task function) override;
  bool post(task function) override;
  void at_turn_end(task hook) override { hook_ = std::move(hook); }
  void wake_at(instant deadline) override;
  [[nodiscard]] instant now() const override { return instant{run_.now() - booted_at_}; }

  /// `observer` runs after each turn, before any other machine can hear of it.
  void observe_turns(task observer) { observer_ = std::move(observer); }
  /// Calls `function` outside the strand, as another thread of the same process would, unless the strand has stopped.
  void after(duration delay, task function);
  /// Returns a callback that does nothing once the strand has stopped.
  template <typename Function>
  [[nodiscard]] auto guarded(Function function) const {
    return [is_alive = is_alive_, function = std::move(function)](auto&&... arguments) {
      if (*is_alive) function(std::forward<decltype(arguments)>(arguments)...);
    };
  }

  void stop() noexcept { *is_alive_ = false; }
  [[nodiscard]] bool has_stopped() const noexcept { return !*is_alive_; }
  [[nodiscard]] bool is_in_turn() const noexcept { return is_in_turn_; }

 private:
  void schedule();
  void turn();

  run_state& run_;
  const instant booted_at_;
  const std::shared_ptr<bool> is_alive_{std::make_shared<bool>(true)};
  std::vector<task> queue_;
  task hook_{[] {}};
  task observer_{[] {}};
  // By the simulation's clock.
  instant deadline_{instant_never};
  instant next_turn_{instant_never};
  bool is_in_turn_{false};
};

}  // namespace muster::sim::whole_grid
