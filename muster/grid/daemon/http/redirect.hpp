#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace muster::grid::daemon {

/// Resolves a redirect's `location` against the URL `base` (RFC 3986, section 5.2), and drops the fragment. Returns
/// nullopt if libcurl cannot parse either of them. The result may have any scheme.
///
/// libcurl normalizes the result. It escapes spaces and non-ASCII bytes, and may respell the host: `127.1` becomes
/// `127.0.0.1`. An empty `location` gives the normalized `base`.
[[nodiscard]] std::optional<std::string> resolve_location(const std::string& base, std::string_view location);

}  // namespace muster::grid::daemon
