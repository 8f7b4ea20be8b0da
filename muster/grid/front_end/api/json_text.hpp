#pragma once

#include <string_view>

#include <boost/json/value.hpp>

#include "muster/base/result.hpp"

namespace muster::grid::front_end::api {

/// Writes each byte that is not valid UTF-8 as `\xNN` (see `escape_invalid_utf8`), because JSON allows only UTF-8.
[[nodiscard]] boost::json::string to_json_text(std::string_view text);

/// Parses a request's body. The error names the position of a syntax error. A body with too many values is rejected
/// before it is parsed, because a parsed value takes many times the memory of its text.
[[nodiscard]] result<boost::json::value> parse_json_body(std::string_view body, std::size_t depth_max = 32);

}  // namespace muster::grid::front_end::api
