#pragma once

#include <string>
#include <string_view>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/base/time_text.hpp"
#include "muster/base/url.hpp"

/// The forms in which requests and answers write names and times.
namespace muster::grid::front_end::api {

inline constexpr std::size_t target_bytes_max = 65'536;

using muster::parsed_target;
using muster::percent_decode;
using muster::percent_encode;
using muster::to_time_text;

/// Splits `/a/b?c=d&e=f`, and undoes the escapes. Fails with `invalid_argument`.
[[nodiscard]] result<parsed_target> parse_target(std::string_view target);

/// Whether a change request with this URL may wait for servers, and so take as long as a rollout.
[[nodiscard]] inline bool waits_for_servers(std::string_view target) {
  return target.starts_with("/api/v1/applications/") || target.starts_with("/api/v1/rollouts/") ||
         target.contains("rollout=") || target.contains("delay=") || target.contains("stable=") ||
         target.contains("wait=true");
}

/// The default time for which a server keeps running between its withdrawal from discovery and its restart.
inline constexpr std::string_view restart_delay_default = "1s";
/// Parses a duration such as `30s`. Fails with `invalid_argument` unless the text is a duration of up to a day. Only 0
/// needs no unit.
[[nodiscard]] result<duration> parse_delay(std::string_view text);

}  // namespace muster::grid::front_end::api
