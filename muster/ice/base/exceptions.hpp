#pragma once

#include <exception>
#include <string>

#include "muster/base/error.hpp"

namespace muster::ice {

/// Converts the exception of an outgoing call to an error with one of these codes:
/// - `timed_out`: no answer came within the timeout.
/// - `unavailable`: the peer cannot be reached or has no such object.
/// - `outcome_unknown`: the connection broke after the request was sent.
/// - `incompatible`: the peer has no such operation or uses another encoding.
/// - `permission_denied`: TLS refused the peer.
/// - `io_error`: any other exception.
[[nodiscard]] error to_error(const std::exception_ptr& exception);

/// The exception as Ice prints it, in one line.
[[nodiscard]] std::string to_text(const std::exception_ptr& exception);

/// Replaces line feeds by spaces, and removes trailing spaces. Ice's error texts often have several lines.
[[nodiscard]] std::string to_one_line(std::string text);

}  // namespace muster::ice
