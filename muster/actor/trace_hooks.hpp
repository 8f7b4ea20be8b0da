#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "muster/actor/request_outcome.hpp"
#include "muster/actor/trace.hpp"
#include "muster/base/instant.hpp"

namespace muster {

/// The work of one handler for a message that has a trace, or of one function in `run_blocking`. The texts are valid
/// until `on_end` returns.
struct handler_span {
  /// It begins as the sender's context. What `on_start` leaves here is the handler's `current_trace`.
  trace_context context;
  std::uint64_t parent_span_id{0};  ///< the sender's
  std::string_view actor;           ///< its path
  std::string_view key;             ///< of its service, or the name of its singleton or entities; may be empty
  std::string_view message;         ///< the name of the type, or "run_blocking"
  duration wait_time{0};            ///< on this node, before the handler
  std::shared_ptr<void> data{};     ///< the program's own, such as a span of its tracing library

  // Only for `on_end`.
  duration handler_time{0};
  request_outcome outcome{request_outcome::handled};
};

/// Called in the turns of the actors below /user, so several calls may run at once. Each `on_start` is followed by one
/// `on_end`: at the answer, or else when the handler and its coroutines have ended. What a hook sends has no trace.
/// Its exception is logged.
struct trace_hooks {
  std::function<void(handler_span&)> on_start{};
  std::function<void(const handler_span&)> on_end{};
};

}  // namespace muster
