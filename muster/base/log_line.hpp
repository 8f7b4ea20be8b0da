#pragma once

#include <string>

#include "muster/base/event.hpp"

namespace muster {

/// Formats an event as a single line, `event=name key=value …`. A value that is empty or has a blank, quote,
/// backslash, equals sign or control character is put in double quotes and escaped with \n, \r, \t, \", \\ and \xNN. A
/// value above 4,096 bytes is truncated and followed by its full length, so a peer cannot fill the log with one long
/// name.
[[nodiscard]] std::string to_log_line(const event& entry);

}  // namespace muster
