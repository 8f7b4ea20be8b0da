#include "muster/grid/front_end/api/json_text.hpp"

#include <algorithm>

#include <boost/json/parser.hpp>

#include "muster/base/utf8.hpp"

namespace muster::grid::front_end::api {
namespace {

constexpr std::size_t values_max = 200'000;

/// Returns an upper bound for the number of values in arrays and objects.
std::size_t count_values(std::string_view text) {
  std::size_t count = 0;
  bool is_in_string = false;
  for (std::size_t i = 0; i < text.size(); i += is_in_string && text[i] == '\\' ? 2U : 1U) {
    is_in_string ^= text[i] == '"';
    if (!is_in_string && (text[i] == ',' || text[i] == '[' || text[i] == '{')) ++count;
  }
  return count;
}

}  // namespace

boost::json::string to_json_text(std::string_view text) { return boost::json::string_view{escape_invalid_utf8(text)}; }

result<boost::json::value> parse_json_body(std::string_view body, std::size_t depth_max) {
  if (count_values(body) > values_max) {
    return fail(errc::invalid_argument, "the body has more than {} JSON values", values_max);
  }
  boost::json::parse_options limits;
  limits.max_depth = depth_max;
  boost::json::parser parser{{}, limits};
  boost::json::error_code failure;
  const auto read = body.substr(0, parser.write(body, failure));
  if (!failure) return parser.release();
  const auto column = read.size() - (read.rfind('\n') + 1) + 1;
  return fail(errc::invalid_argument, "the body is not JSON in UTF-8 with at most {} levels: {} at line {}, column {}",
              depth_max, failure.message(), std::ranges::count(read, '\n') + 1, column);
}

}  // namespace muster::grid::front_end::api
