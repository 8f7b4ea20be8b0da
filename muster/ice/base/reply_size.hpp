#pragma once

#include <cstddef>
#include <string_view>

#include <Ice/Ice.h>

#include "muster/base/event.hpp"

namespace muster::ice {

/// Whether the reply for a result of this size may exceed the default `Ice.MessageSizeMax`. A client with that default
/// closes its connection when it gets such a reply.
[[nodiscard]] constexpr bool is_large_reply(std::size_t result_bytes) noexcept {
  constexpr std::size_t header_bytes = 64;
  return result_bytes + header_bytes > std::size_t{1024} * 1024;
}

/// Makes `log_if_large_reply` write to `log`, which must outlive the communicator.
void set_large_reply_log(Ice::Communicator& communicator, event_log& log);

/// Logs a warning for the first large reply of each operation. After that it logs only a reply that is at least twice
/// as large as the last one logged, so that clients cannot fill the log. Thread-safe.
void log_if_large_reply(const Ice::CommunicatorPtr& communicator, std::string_view operation, std::size_t result_bytes);

}  // namespace muster::ice
