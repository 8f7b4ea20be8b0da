#include "muster/grid/front_end/api/texts.hpp"

#include <chrono>
#include <utility>

#include "muster/base/duration_text.hpp"

namespace muster::grid::front_end::api {

result<parsed_target> parse_target(std::string_view target) {
  if (target.size() > target_bytes_max) {
    return fail(errc::invalid_argument, "the URL is too long: a path and its query may have at most {} bytes",
                target_bytes_max);
  }
  if (auto parsed = decode_target(target)) return *std::move(parsed);
  return fail(errc::invalid_argument,
              "the URL is malformed: a path must begin with /, and two hexadecimal digits must follow each %");
}

result<duration> parse_delay(std::string_view text) {
  const auto delay = parse_duration(text);
  const bool has_unit = text.find_first_not_of("0123456789. ") != std::string_view::npos;
  if (delay && *delay <= std::chrono::hours{24} && (has_unit || *delay == duration{})) return *delay;
  return fail(errc::invalid_argument, "the delay must be a time of up to 24h, such as 30s");
}

}  // namespace muster::grid::front_end::api
