#pragma once

#include <string_view>

#include <boost/json/string.hpp>

namespace muster::apps {

/// JSON holds only UTF-8, so U+FFFD replaces each other byte.
[[nodiscard]] boost::json::string to_json_text(std::string_view text);

}  // namespace muster::apps
