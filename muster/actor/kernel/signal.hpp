#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "muster/actor/kernel/mailbox.hpp"

namespace muster::actor_kernel {

/// Which waiting messages an internal signal skips.
enum class lane : std::uint8_t {
  with_messages,  ///< none
  in_order,       ///< those that wait for the actor's next instance
  overtakes,      ///< also those that wait for the actor's coroutines to end
};

/// Creates a signal (an internal mailbox item) that calls `function(cell&)` in the actor's turn.
template <typename Function>
[[nodiscard]] std::unique_ptr<envelope> make_signal(lane taken, Function function) {
  class signal final : public envelope {
   public:
    signal(lane own_lane, Function&& action) noexcept : lane_{own_lane}, function_{std::move(action)} {}
    void deliver(cell& to) override { function_(to); }
    [[nodiscard]] bool waits_with_messages() const noexcept override { return lane_ == lane::with_messages; }
    [[nodiscard]] bool overtakes(const cell&) const noexcept override { return lane_ == lane::overtakes; }

   private:
    const lane lane_;
    Function function_;
  };
  return std::unique_ptr<envelope>{new signal{taken, std::move(function)}};
}

}  // namespace muster::actor_kernel
