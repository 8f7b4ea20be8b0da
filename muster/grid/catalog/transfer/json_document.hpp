#pragma once

#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "muster/base/result.hpp"

namespace muster::grid::catalog::transfer {

/// Parses JSON, and skips a leading byte order mark. Strings may hold any bytes. Fails with `invalid_argument` on a
/// syntax error, or if an object has two members with the same name. The message gives the line number.
[[nodiscard]] result<boost::json::value> parse_document(std::string_view text);

/// Writes indented JSON that is easy to read and to compare with `diff`. In a list, an object that holds only scalars
/// is written on one line.
[[nodiscard]] std::string write_document(const boost::json::value& document);

[[nodiscard]] std::size_t line_number_at(std::string_view text, std::size_t offset);

}  // namespace muster::grid::catalog::transfer
