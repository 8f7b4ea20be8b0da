#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace muster {

/// What has become of a message at its receiver.
enum class request_outcome : std::uint8_t {
  handled,
  late,       ///< it was handled, but its caller had given up by the end
  error,      ///< the handler has returned an error
  exception,  ///< the handler has thrown
  cancelled,  ///< a stop, a restart or a move has destroyed the handler's coroutine
  // No handler has seen it. These mean the same as in `dead_letter_reason`.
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
