#pragma once

#include <string_view>

#include <boost/json/string.hpp>

namespace muster::api {

/// Writes each byte that is not valid UTF-8 as `\xNN` (see `escape_invalid_utf8`), because JSON allows only UTF-8.
[[nodiscard]] boost::json::string to_json_text(std::string_view text);

}  // namespace muster::api
