#include "muster/grid/api/json_text.hpp"

#include "muster/base/utf8.hpp"

namespace muster::api {

boost::json::string to_json_text(std::string_view text) {
  boost::json::string out;
  while (!text.empty()) {
    const std::size_t valid_bytes = utf8_prefix_length(text);
    out.append(boost::json::string_view{text.data(), valid_bytes});
    text.remove_prefix(valid_bytes);
    if (text.empty()) break;
    out.append(boost::json::string_view{"\xef\xbf\xbd"});
    text.remove_prefix(1);
  }
  return out;
}

}  // namespace muster::api
