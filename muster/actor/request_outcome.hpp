#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace muster {

/// The outcome of a message at its receiver, for metrics and traces.
enum class request_outcome : std::uint8_t {
  handled,
  late,       ///< handled, but the handler finished after the deadline
  error,      ///< the handler has returned an error
  exception,  ///< the handler has thrown
  cancelled,  ///< a stop, a restart or a handoff has destroyed the handler's coroutine
  // In the remaining cases, no handler has seen the message. They mean the same as in `dead_letter_reason`.
  expired,
  overloaded,
  mailbox_full,
  stopped,
};

inline constexpr std::array<std::string_view, 9> request_outcome_names{
    "handled", "late", "error", "exception", "cancelled", "expired", "overloaded", "mailbox_full", "stopped"};

[[nodiscard]] constexpr std::string_view to_string(request_outcome outcome) {
  return request_outcome_names.at(static_cast<std::size_t>(outcome));
}

}  // namespace muster
