#include "muster/grid/front_end/api/json_text.hpp"

#include "muster/base/utf8.hpp"

namespace muster::api {

boost::json::string to_json_text(std::string_view text) { return boost::json::string_view{escape_invalid_utf8(text)}; }

}  // namespace muster::api
