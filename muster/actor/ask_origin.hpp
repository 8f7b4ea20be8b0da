#pragma once

#include <cstdint>
#include <memory>

#include "muster/actor/request_record.hpp"
#include "muster/base/error.hpp"

namespace muster::actor_kernel {

class handler_history;

/// Identifies the request on whose behalf a handler makes an ask. Any thread may use it.
struct ask_origin {
  /// The work of the actor that runs on this thread, if any.
  [[nodiscard]] static ask_origin here();

  // These three let the handler's history learn how long its calls wait in the mailboxes of other actors.
  void handle_call_sent() const noexcept;
  void handle_call_ended(duration queued_time) const noexcept;
  void handle_call_failed(const error& cause) const noexcept;

  std::uint8_t depth{0};
  request_ptr request{};  ///< null unless a handler asks for a request that may be refused
  std::shared_ptr<handler_history> history{};
};

}  // namespace muster::actor_kernel
