#pragma once

#include <expected>
#include <string>

#include "muster/config/text_cursor.hpp"

namespace muster::config {

struct syntax_error {
  text_position position;
  std::string message;
};

/// Reads a text in double quotes, with the escapes of JSON, and appends it to `out`. The cursor must be at the opening
/// quote. On success the cursor is after the closing quote.
[[nodiscard]] std::expected<void, syntax_error> read_hocon_string(text_cursor& cursor, std::string& out);

}  // namespace muster::config
