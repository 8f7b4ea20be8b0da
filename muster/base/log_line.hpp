#pragma once

#include <string>

#include "muster/base/event.hpp"

namespace muster {

/// Formats an event as a single line, `event=name key=value …`. A value that is empty or has a blank, quote,
/// backslash, equals sign or control character is put in double quotes and escaped with \n, \r, \t, \", \\ and \xNN. A
/// value above 4,096 bytes is truncated, so that a peer cannot fill the log by sending one huge string. The line then
/// also gives the value's original length.
[[nodiscard]] std::string to_log_line(const event& entry);

}  // namespace muster
