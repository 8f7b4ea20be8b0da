#pragma once

#include <cstdint>
#include <memory>

#include "muster/actor/kernel/request_record.hpp"
#include "muster/base/error.hpp"

namespace muster::actor_kernel {

class handler_history;

/// Identifies the request on whose behalf a handler makes an ask. Any thread may use it.
struct ask_origin {
  /// Returns the origin for an ask that this thread makes now. It is empty outside an actor's turn.
  [[nodiscard]] static ask_origin here();

  // These functions report the handler's asks, and how long they waited in other actors' mailboxes, for load shedding.
  // Only requests that declare a `reply` type are reported.
  void handle_call_sent() const noexcept;
  void handle_call_ended(duration queued_time) const noexcept;
  void handle_call_failed(const error& cause) const noexcept;

  std::uint8_t depth{0};
  request_ptr request{};  ///< the request being handled; null unless it is subject to load shedding
  std::shared_ptr<handler_history> history{};
};

}  // namespace muster::actor_kernel
