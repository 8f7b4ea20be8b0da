#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "muster/actor/request_outcome.hpp"
#include "muster/actor/trace.hpp"
#include "muster/base/instant.hpp"

namespace muster {

/// A span that covers one handler of a traced message, or one call of `run_blocking`. The string views are valid until
/// `on_end` returns.
struct handler_span {
  /// Initially the sender's context. `on_start` may change it, and the result becomes the handler's `current_trace`.
  trace_context context;
  std::uint64_t parent_span_id{0};  ///< the sender's span
  std::string_view actor;           ///< the actor's path
  std::string_view key;             ///< the name of the actor's service, singleton or kind of entities; may be empty
  std::string_view message;         ///< the name of the message type, or "run_blocking"
  duration wait_time{0};            ///< how long the message was queued on this node
  std::shared_ptr<void> data{};     ///< for the program's use, for example to hold its tracing library's span

  // The next two members are valid only in `on_end`.
  duration handler_time{0};
  request_outcome outcome{request_outcome::handled};
};

/// Callbacks that connect a tracing library. They run in the turns of the actors below /user, so calls may be
/// concurrent. Each `on_start` is followed by one `on_end`: when the handler answers, or else when it and its
/// coroutines have ended. Messages that a hook sends carry no trace. If a hook throws, the exception is logged.
struct trace_hooks {
  std::function<void(handler_span&)> on_start{};
  std::function<void(const handler_span&)> on_end{};
};

}  // namespace muster
