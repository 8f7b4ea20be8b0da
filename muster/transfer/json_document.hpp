#pragma once

#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "muster/base/result.hpp"

namespace muster::transfer {

/// Parses JSON, and skips a leading byte order mark. Strings may hold any bytes. `invalid_argument` names the line of a
/// syntax error, or of a name that appears twice in one object.
[[nodiscard]] result<boost::json::value> parse_document(std::string_view text);

/// Writes indented JSON that is easy to read and to compare with `diff`. A list element without nested parts is written
/// on one line.
[[nodiscard]] std::string write_document(const boost::json::value& document);

[[nodiscard]] std::size_t line_at(std::string_view text, std::size_t offset);

}  // namespace muster::transfer
