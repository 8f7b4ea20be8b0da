#pragma once

#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "muster/base/result.hpp"

namespace muster::transfer {

/// Parses JSON, after a byte order mark if there is one. Strings may hold any bytes. `invalid_argument` names the line
/// of a syntax error, or of a name that appears twice in one object.
[[nodiscard]] result<boost::json::value> parse_document(std::string_view text);

/// Writes JSON for people and `diff`: indented, with one line for each element of a list that has no nested parts.
[[nodiscard]] std::string write_document(const boost::json::value& document);

[[nodiscard]] std::size_t line_at(std::string_view text, std::size_t offset);

}  // namespace muster::transfer
