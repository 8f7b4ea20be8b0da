#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
// tidy: allow, because a stop token starts no thread and blocks none
#include <stop_token>

#include "muster/actor/kernel/life_cycle.hpp"

namespace muster::actor_kernel {

class cell;

/// The sources behind `actor_context::get_stop_token`, for one actor. It allocates nothing until a handler asks for a
/// token. A stop is requested from outside the actor's turns, because the handler may be blocking its thread.
class cancellation {
 public:
  cancellation() = default;
  cancellation(const cancellation&) = delete;
  cancellation& operator=(const cancellation&) = delete;
  ~cancellation();

  /// Returns the token for the code that is running in the owner's turn.
  [[nodiscard]] std::stop_token token_of(cell& owner);
  /// Records that the actor has been asked to stop. A graceful stop spares the requests that have a deadline. Any
  /// thread may call this.
  void handle_order(stop_order order) noexcept;
  [[nodiscard]] bool has_order() const noexcept { return order_ != stop_order::none; }
  /// Stops the tokens of the instance with this generation number, or of all instances. Call it in a turn.
  void handle_instance_ended(std::optional<std::uint64_t> generation) noexcept;

 private:
  struct table;

  std::atomic<table*> table_{nullptr};  // owned
  std::atomic<stop_order> order_{stop_order::none};
};

}  // namespace muster::actor_kernel
