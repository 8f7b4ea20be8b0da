#pragma once

#include <string_view>

#include <boost/json/string.hpp>

namespace muster::api {

/// Replaces each byte that is not valid UTF-8 with U+FFFD, because JSON allows only UTF-8.
[[nodiscard]] boost::json::string to_json_text(std::string_view text);

}  // namespace muster::api
